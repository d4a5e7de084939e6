"""A run's data in two parts, one to validate on and one to learn from, which share no frame.

Held-out frames are known by their pixels as well as by their places. So they stay out of training where a video is
given twice, where an unreadable pair is replaced by the next, and after clips were added to a stopped run.
"""

import io
import zipfile
import zlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate, chain, islice
from pathlib import Path
from typing import Any

import numpy as np
from torch.utils.data import get_worker_info

from mdflow.data.batches import cut
from mdflow.data.held_out import LONGEST, split, split_by_shots
from mdflow.data.large_frames import WIDE_WINDOW, binned, windowed
from mdflow.data.order import runs_of
from mdflow.data.previous import WithPrevious, before
from mdflow.data.repeats import Changes, is_repeat, neighbours
from mdflow.data.sample import Dataset, PairList, Sample, evenly, spread_order
from mdflow.data.screening import has_flow
from mdflow.data.shots import shots_of
from mdflow.errors import InputError
from mdflow.system import ranks
from mdflow.system.settings import warn_once
from mdflow.system.storage import write_whole

SOURCES = 8  # at most so many give held-out stretches, all of whose frames are read
LARGEST = 1088 * 1920  # pixels that are labelled or validated at once
DAMAGE = OSError, EOFError, ValueError, KeyError, TypeError, zipfile.BadZipFile  # of reading a stored division
TRIES = 64  # pairs that are looked at for one that can be used
JUDGED = 8  # held-out pairs that are kept at their own size until the binning is chosen
REPEATS = "the video repeats frames, as when a slow camera is recorded at a higher rate; training passes over them."

Binning = int | Callable[[Sequence[Sample]], int]  # or what chooses it by held-out pairs


@dataclass(frozen=True)
class Division:
    """The `pairs` that validate, checksums of all held-out `frames`, and the places for `training` out of `length`.

    `screened`: whether blank frames and cuts can be told from the rest, which they cannot in very faint video.
    `binning`: of the pairs of both parts; checksums are of the frames as they are.
    """

    pairs: PairList
    frames: frozenset[int]
    training: Sequence[int]
    length: int
    screened: bool = True
    binning: int = 1

    def within(self, pixels: int) -> Division:
        """The division with a part of each validating pair, if that is needed to have so many pixels in all."""
        each = pixels // len(self.pairs)
        return replace(self, pairs=PairList(bounded(pair, each) for pair in self.pairs))

    def save(self, path: Path) -> None:
        """Write it as one file of arrays."""
        parts = (
            (f"{number}_{name}", part) for number, one in enumerate(self.pairs) for name, part in vars(one).items()
        )
        arrays = {name: np.asarray(part) for name, part in parts if part is not None}
        arrays |= {"frames": np.array(sorted(self.frames))}
        arrays |= {name: np.array(getattr(self, name)) for name in ("training", "length", "screened", "binning")}
        np.savez(content := io.BytesIO(), **arrays)  # type: ignore[arg-type]
        write_whole(path, content.getvalue())


def read_division(path: Path, video: Dataset) -> Division:
    """The stored division, for the video as it is now."""
    try:
        with np.load(path) as file:
            parts: dict[str, dict[str, Any]] = {}
            for number, name in (key.split("_") for key in file if "_" in key):
                parts.setdefault(number, {})[name] = file[f"{number}_{name}"]
            pairs = PairList(Sample(str(one.pop("name")), **one) for one in parts.values())
            training = file["training"].tolist() if file["length"] == len(video) else range(len(video))
            frames, binning = frozenset(file["frames"].tolist()), int(file.get("binning", 1))
            return Division(pairs, frames, training, len(video), bool(file["screened"]), binning)
    except DAMAGE as error:
        raise InputError(f"'{path}' is damaged; remove it, and resume again.") from error


def divide(
    video: Dataset,
    count: int,
    other: Dataset | None = None,
    binning: Binning = 1,
    previous: bool = False,
    by_shots: bool = False,
) -> Division:
    """Hold out stretches of each source, and take `count` of their pairs, binned.

    With `other` video that validates instead. If all sources are too short to be split, their pairs serve both ends.
    With `previous` the pairs have the frame before. `by_shots`: whole shots are held out where there are several.
    """
    training, held_out = split_sources(video, by_shots) if other is None else (range(len(video)), [])
    source = video if other is None else other
    places, frames, read = held_out or range(len(source)), set[int](), dict[int, Sample]()
    wanted = evenly(len(places), count)
    for index, place in enumerate(held_out):
        frames |= checksums(pair := video[place])
        read |= {index: pair} if index in wanted[:JUDGED] else {}  # to reach it again could take seconds

    def with_motion() -> Iterator[tuple[int, Sample]]:
        for index in dict.fromkeys([*wanted, *spread_order(len(places), TRIES)]):
            if has_flow(pair := read.pop(index, None) or source[places[index]], moving=True):
                frames.update(() if other is None else checksums(pair))
                yield index, WithPrevious(source)[places[index]] if previous else pair

    found = islice(without_repeats(with_motion(), source, places), count)
    first = dict(islice(found, JUDGED))
    if callable(binning):
        binning = binning(list(first.values())) if first else 1
    chosen = chain(first.items(), found) if first else ((index, source[places[index]]) for index in wanted)
    pairs = {index: windowed(binned(pair, binning), WIDE_WINDOW) for index, pair in chosen}
    return Division(
        PairList(map(pairs.__getitem__, sorted(pairs))), frozenset(frames), training, len(video), bool(first), binning
    )


def without_repeats(
    pairs: Iterator[tuple[int, Sample]], video: Dataset, places: Sequence[int]
) -> Iterator[tuple[int, Sample]]:
    """Those of the pairs, each with its index in `places`, that are no repeats; the first one if all of them are."""
    changes, first, has_other = Changes(), None, False
    for index, pair in pairs:
        first = first or (index, pair)
        if not is_repeat(pair, video, places[index], changes):
            has_other = True
            yield index, pair
    if first and not has_other:
        yield first


def bounded(pair: Sample, most: int = LARGEST) -> Sample:
    """The pair, or a part of it if it has more than `most` pixels, at a place that its frames decide."""
    height, width = pair.image1.shape[:2]
    if (share := (most / (height * width)) ** 0.5) >= 1:
        return pair
    return cut(pair, (int(share * height), int(share * width)), False, np.random.default_rng(min(checksums(pair))))


def sources_of(video: Dataset) -> list[tuple[Dataset, range]]:
    """Each source of a mixture with its places there, in which its pairs may repeat."""
    whole = video
    while hasattr(video, "dataset") and len(video.dataset) == len(whole):
        video = video.dataset
    sources, shares = getattr(video, "datasets", [video]), getattr(video, "shares", [len(video)])
    return [(one, range(end - share, end)) for one, share, end in zip(sources, shares, accumulate(shares), strict=True)]


def filmed_sources(video: Dataset) -> list[tuple[Dataset, range]]:
    """The sources that are not synthetic scenes, or else all."""
    sources = sources_of(video)
    return [one for one in sources if not has_synthetic_scenes(one[0])] or sources


def has_synthetic_scenes(source: Dataset) -> bool:
    """Whether a source is the synthetic set. A program may give a plain list of pairs, which has no name."""
    return getattr(source, "name", None) == "synthetic"


def split_sources(video: Dataset, by_shots: bool = False) -> tuple[list[int], list[int]]:
    """The places to learn from and the held-out ones. Synthetic scenes beside a video are only learned from."""
    longest = sorted(filmed_sources(video), key=lambda one: -len(one[0]))[:SOURCES]
    training, held_out = np.ones(len(video), bool), []
    for source, places in longest:

        def is_fit(own: int, first: int = places.start) -> bool:
            return has_flow(video[first + own], moving=True)

        most = LONGEST // len(longest)
        shots = shots_of(source) if by_shots and not has_synthetic_scenes(source) else []
        found = split_by_shots(source, shots, most) or split(source, is_fit, most)
        if len(found.held_out) < len(source):
            training[places] = np.isin(np.arange(len(places)) % len(source), found.training)
            held_out += [places[own] for own in found.held_out]
    return np.flatnonzero(training).tolist(), sorted(held_out)


def checksums(pair: Sample) -> set[int]:
    """Of its two frames."""
    return {zlib.crc32(np.ascontiguousarray(image).data) for image in (pair.image1, pair.image2)}


class ForTraining:
    """A video, binned, that gives another pair in place of one with a held-out, blank or repeated frame, or a cut."""

    def __init__(self, video: Dataset, division: Division) -> None:
        self.name, self.video, self.places = video.name, video, division.training
        self.frames, self.screened = division.frames, division.screened
        self.usable: dict[int, bool] = {}
        self.binning, self.changes, self.repeats = division.binning, Changes(), set[int]()

    @classmethod
    def whole(cls, video: Dataset) -> ForTraining:
        """The video without a held-out part or a binning."""
        return cls(video, Division(PairList(), frozenset(), range(len(video)), len(video)))

    def __len__(self) -> int:
        return len(self.video)

    def __getitem__(self, index: int) -> Sample:
        return binned(self.unbinned(index), self.binning)

    def unbinned(self, index: int) -> Sample:
        """The pair at a place, or the one that replaces it, at its own size."""
        for place in self.candidates(index):
            if pair := self.own(place) or self.beside_repeat(place):
                return pair
        pairs = map(self.video.__getitem__, self.candidates(index))
        return next((pair for pair in pairs if self.frames.isdisjoint(checksums(pair))), self.video[index])

    def candidates(self, index: int) -> Iterator[int]:
        """A place, and then others that depend on it alone."""
        yield index
        drawn = np.random.default_rng(index).integers(len(self.places), size=TRIES)
        yield from (self.places[one] for one in drawn.tolist())

    def beside_repeat(self, place: int) -> Sample | None:
        """The next usable pair, if that at a place was found to be a repeat: a far one may take seconds to decode."""
        return None if (other := self.instead_of_repeat(place)) is None else self.own(other)

    def instead_of_repeat(self, place: int) -> int | None:
        """The place of that pair."""
        others = chain(neighbours(self.video, place, 1), neighbours(self.video, place, -1))
        return next(filter(self.own, others), None) if place in self.repeats else None

    def own(self, place: int) -> Sample | None:
        """The pair at a place, if it may be learned from."""
        if not self.usable.get(place, True):
            return None
        pair = self.video[place]
        if place not in self.usable:
            is_apart = self.frames.isdisjoint(checksums(pair))
            is_fit = is_apart and (not self.screened or has_flow(pair))
            if is_fit and is_repeat(pair, self.video, place, self.changes):
                self.repeats.add(place)
                if ranks.number() == 0 and not getattr(get_worker_info(), "id", 0):
                    warn_once(REPEATS)
            self.usable[place] = is_fit and place not in self.repeats
        return pair if self.usable[place] else None

    def around(self, place: int) -> tuple[np.ndarray | None, np.ndarray | None]:
        """The binned frames before and behind the pair at a place, past repeats, as far as they may be learned from."""
        if (own := place if self.own(place) else self.instead_of_repeat(place)) is None:  # a far pair replaces it
            return None, None
        step = 1 if (earlier := before(self.video, own)) is None else own - earlier
        first, last = (self.next_to(own, way * step) for way in (-1, 1))
        image0 = binned(first, self.binning).image1 if first else None
        return image0, binned(last, self.binning).image2 if last else None

    def next_to(self, place: int, step: int) -> Sample | None:
        """The usable pair that shares a frame with that at a place, `step` places away or behind repeats."""
        while 0 <= (other := place + step) < len(self) and before(self.video, max(place, other)) == min(place, other):
            if (pair := self.own(other)) or other not in self.repeats:
                return pair
            place = other
        return None

    def before(self, index: int) -> int | None:
        """The pair whose second frame is the first of this pair, unless one of them was replaced."""
        found = before(self.video, index)
        return found if found is not None and self.usable.get(index, True) and self.usable.get(found, True) else None

    def runs(self) -> list[range]:
        """The stretches of indices that lie near one another in a file."""
        return runs_of(self.video)
