"""Which of the images in a folder are frames of a film, of which, and in which order."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import accumulate, pairwise
from os.path import commonpath
from pathlib import Path

from mdflow.data.sequences.beside import copies_among, labels_among, looks_beside
from mdflow.data.sequences.names import Name, films_of, goes_on, in_order, numbered_first, places_of, read_name, signed

BETWEEN_FILMS = 1000  # places: more than frames that are missing
LISTED = 3


@dataclass(frozen=True)
class Film:
    """Frames in order, with the place of each: where one is missing, its place is free."""

    images: list[Path]
    places: list[int]

    def pairs(self, step: int = 1) -> list[tuple[Path, Path]]:
        """Each frame with the one `step` places later, where there is one."""
        at = dict(zip(self.places, self.images, strict=True))
        return [(image, at[place + step]) for place, image in at.items() if place + step in at]


@dataclass(frozen=True)
class Films:
    """The films that images are of, and the images that are no frames.

    pairs: how many of the films, from the first on, are a first frame with its counterparts, as 1_a with 1_b.
    """

    films: list[Film]
    left_out: list[Path]
    pairs: int = 0

    @property
    def images(self) -> list[Path]:
        """The frames of all, one film after the other."""
        return [image for film in self.films for image in film.images]

    @property
    def places(self) -> list[int]:
        """The places of all frames, with a pause between the films."""
        found: list[int] = []
        for film in self.films:
            start = found[-1] + BETWEEN_FILMS if found else 0
            found += [start + place for place in film.places]
        return found

    @property
    def numbers(self) -> list[int]:
        """The number of each frame, from 0. A missing frame keeps its number; another film goes on with the next."""
        steps = (after - before for before, after in pairwise(self.places))
        return list(accumulate((step if step < BETWEEN_FILMS else 1 for step in steps), initial=0))

    @property
    def starts(self) -> set[int]:
        """The numbers of the frames, among `images`, that do not follow the one before, and the first."""
        places = self.places
        return {0} | {number for number in range(1, len(places)) if places[number] > places[number - 1] + 1}

    @property
    def notes(self) -> list[str]:
        """A sentence for whatever a person would want to know: what is left out, several films, missing frames."""
        notes = [f"Left out {listed(self.left_out)}: does not look like a frame of the video."] if self.left_out else []
        if self.pairs:
            one, other = self.films[0].images[:2]
            names = [image.relative_to(commonpath([one, other])).as_posix() for image in (one, other)]
            notes.append(f"The images are pairs, not videos: {' and '.join(names)} are read as one, and so on.")
        elif len(self.films) > 1:
            ends = [f"{film.images[0].stem} to {film.images[-1].stem}" for film in self.films]
            notes.append(
                f"Judging by their names, the frames belong to {len(self.films)} videos, kept apart: {listed(ends)}."
            )
        gaps = [
            f"{before.stem} to {after.stem}"
            for film in self.films
            for (before, after), (place, following) in zip(pairwise(film.images), pairwise(film.places), strict=True)
            if following > place + 1
        ]
        return (
            [*notes, f"Frames are missing, and no flow is computed across the gap: {listed(gaps)}."] if gaps else notes
        )


def arrange(images: Iterable[Path]) -> Films:
    """The films that the images are frames of, judged by their names.

    Frames of one film have names of one text around a number that counts them: left_1 and right_1 are of two films.
    What only lies beside frames is left out, and said.
    """
    images = sorted(images)
    left_out = set(copies_among(images))
    left_out |= set(labels_among([image for image in images if image not in left_out]))
    kept = [image for image in images if image not in left_out]
    folders = {image.parent for image in kept}
    below = Path(commonpath(folders)) if len(folders) > 1 else None
    films = without_masks(by_film(signed(numbered_first([read_name(image, below) for image in kept]))))
    taken = {name.path for film in films for name in film}
    return Films(
        [Film([name.path for name in film], places_of(film)) for film in films],
        [image for image in images if image not in taken],
    )


def by_film(names: list[Name]) -> list[list[Name]]:
    """The names by film, each in order; one that stands alone beside films is of none.

    Where most names have a text of their own nothing but their order is known: they are taken for one film.
    """
    names = sorted(names, key=in_order)
    alike: dict[tuple[str, ...], list[Name]] = defaultdict(list)
    for name in names:
        alike[name.texts].append(name)
    if 2 * sum(len(same) for same in alike.values() if len(same) > 1) < len(names) or len(alike) == len(names):
        return [names] if names else []
    films: list[list[Name]] = []
    for film in sorted((film for same in alike.values() for film in films_of(same)), key=len, reverse=True):
        whole = next((one for one in films if goes_on(one, film)), None)
        if whole is not None:
            whole[:] = sorted(whole + film, key=lambda name: name.values)
        elif len(film) > 1:
            films.append(film)
    return sorted(films, key=lambda film: in_order(film[0]))


def without_masks(films: list[list[Name]]) -> list[list[Name]]:
    """The films without those that look like the masks of another one."""
    firsts = {film[0].texts: film[0].path for film in films}
    if len(firsts) < 2:
        return films
    masks = {texts for texts, image in firsts.items() if looks_beside(image, list(firsts.values()))}
    return [film for film in films if film[0].texts not in masks]


def listed(things: Sequence[Path | str]) -> str:
    """The first few by name, and how many more there are."""
    names = [thing.name if isinstance(thing, Path) else thing for thing in things]
    return ", ".join(names[:LISTED]) + (f" and {len(names) - LISTED} more" if len(names) > LISTED else "")
