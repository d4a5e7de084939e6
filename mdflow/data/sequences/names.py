"""What the names of frames say: a text, and numbers in it, of which one counts the frames."""

import datetime
import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from mdflow.data.sequences.pauses import places_at, seconds_of

COUNTERS = {"f", "fr", "frame", "frames", "img", "image", "im", "t", "time", "pic", "picture", "photo", "page"}
"""Words before the number that counts frames: img_t003_c01 is the fourth image of a channel."""

KINDS = {
    *("cam", "camera", "c", "ch", "channel", "kamera", "view", "lens", "eye", "sensor", "z", "slice", "layer", "p"),
    *("pos", "position", "well", "field", "scene", "shot", "clip", "seq", "sequence", "video", "take", "run", "track"),
}
"""Words before a number that says which of several films a frame is of."""

SERIES = (
    *(("before", "after"), ("previous", "current", "next"), ("prev", "curr", "next"), ("old", "new"), ("start", "end")),
    *(("first", "second", "third", "fourth", "last"), ("one", "two", "three", "four"), ("source", "target")),
)
IN_WORDS = {word: place for series in SERIES for place, word in enumerate(series)}
"""Words that count, where no number does."""


@dataclass(frozen=True)
class Name:
    """The name of an image without its ending: texts around numbers, one text more than numbers."""

    path: Path
    texts: tuple[str, ...]
    numbers: tuple[str, ...]

    @property
    def values(self) -> tuple[int, ...]:
        """The numbers as such."""
        return tuple(int(number) for number in self.numbers)


def read_name(path: Path, below: Path | None = None) -> Name:
    """The name of an image, with those of the folders that it lies in `below` one that several share."""
    text = path.stem if below is None else path.relative_to(below).with_suffix("").as_posix()
    parts = re.split(r"(\d+)", text.casefold())
    return Name(path, tuple(parts[::2]), tuple(parts[1::2]))


def in_order(name: Name) -> tuple:
    """Sort key: by text and value, so that 9 comes before 10; "before" comes before "after"."""
    mixed = [part for pair in zip(name.texts, name.values, strict=False) for part in pair]
    if not name.numbers:
        word = next((word for word in re.findall(r"[^\W_]+", name.texts[0]) if word in IN_WORDS), None)
        mixed = [name.texts[0].replace(word, ""), IN_WORDS[word]] if word else mixed
    return [*mixed, name.texts[-1]], str(name.path)


def numbered_first(names: Sequence[Name]) -> list[Name]:
    """The names, with a number for the first of a series that has none: Image, Image (2) or Image.001, Image.002."""
    series = {name.texts[0]: name for name in names if len(name.texts) == 2 and int(name.numbers[0]) in (1, 2)}
    found = []
    for name in names:
        following = [series[name.texts[0] + mark] for mark in (" (", ".", " ") if name.texts[0] + mark in series]
        first = following and not name.numbers
        found.append(Name(name.path, following[0].texts, ("0",)) if first else name)
    return found


def signed(names: Sequence[Name]) -> list[Name]:
    """The names, with frames before a zeroth one counted down: -2, -1, 0, 1."""
    zeros = {name.texts for name in names if name.numbers and name.values[-1] == 0}
    found = []
    for name in names:
        texts = (*name.texts[:-2], name.texts[-2].removesuffix("-"), name.texts[-1]) if name.numbers else name.texts
        below = texts != name.texts and texts in zeros
        found.append(Name(name.path, texts, (*name.numbers[:-1], f"-{name.numbers[-1]}")) if below else name)
    return found


def goes_on(film: Sequence[Name], other: Sequence[Name]) -> bool:
    """Whether the frames of another text go on where a film ends, end where it begins, or fill a gap of one frame."""
    if any(len(name.numbers) != 1 for name in (film[0], other[0])) or len(film) < 2:
        return False
    numbers, others = [name.values[0] for name in film], [name.values[0] for name in other]
    if set(numbers) & set(others) or (len(others) > 1 and numbers[0] < others[0] < numbers[-1]):
        return False
    usual = Counter(after - before for before, after in pairwise(numbers)).most_common(1)[0][0]
    return others[0] - usual in numbers or others[-1] + usual in numbers


def films_of(names: list[Name]) -> list[list[Name]]:
    """Names of one text, in order, by the film that they are of: one number counts frames, others tell films apart.

    000001_10 and 000001_11 are frames of a film, 000002_10 begins the next. Where a number never repeats, or a date
    is written out, all are one film, but for what is said to be of another camera or shot.
    """
    names = sorted(names, key=in_order)
    columns = list(zip(*(name.values for name in names), strict=True))
    varying = [place for place, column in enumerate(columns) if len(set(column)) > 1]
    words_before = {place: re.findall(r"[^\W\d_]+", names[0].texts[place])[-1:] for place in varying}
    telling = [place for place in varying if KINDS.intersection(words_before[place])]
    rest = [place for place in varying if place not in telling] or telling[-1:]
    date = date_at(names[0].numbers)
    if date is not None:
        rest = [place for place in rest if place >= date]
    elif not any(len(set(columns[place])) == len(names) for place in rest):
        rest = [place for place in rest if COUNTERS.intersection(words_before[place])][-1:] or rest[-1:]
    films: dict[tuple[int, ...], list[Name]] = {}
    for name in names:
        films.setdefault(tuple(name.values[place] for place in varying if place not in rest), []).append(name)
    return list(films.values()) if len(films) < len(names) else [names]


def date_at(numbers: Sequence[str]) -> int | None:
    """The place where a date begins, 2024 01 31 or 20240131; None without one."""
    for place in range(len(numbers)):
        digits = "".join(numbers[place:])
        whole = len(numbers[place]) >= 8 or [len(number) for number in numbers[place : place + 3]] == [4, 2, 2]
        if whole and is_date(digits[:8]):
            return place
    return None


def is_date(digits: str) -> bool:
    """Whether eight digits are a day since photography: 20240131."""
    try:
        return 1900 <= datetime.datetime.strptime(digits, "%Y%m%d").year < 2100
    except ValueError:
        return False


def places_of(names: Sequence[Name]) -> list[int]:
    """Where each frame of a film stands, counted from 0: a frame that is missing leaves its place free.

    The usual distance of the numbers is one place, 1, or 5 where each fifth frame was kept. Dates count by
    the time between them; of uneven numbers, such as a clock's ticks, only a long pause is known.
    """
    one_after_another = list(range(len(names)))
    if len({len(name.numbers) for name in names}) > 1:
        return one_after_another
    columns = list(zip(*(name.values for name in names), strict=True))
    counting = [column for column in columns if all(one < other for one, other in pairwise(column))]
    date = date_at(names[0].numbers)
    if date is not None and (seconds := seconds_of([name.numbers[date:] for name in names])):
        return places_at(seconds, in_seconds=True)
    for column in reversed(counting):
        distances = [other - one for one, other in pairwise(column)]
        usual, count = Counter(distances).most_common(1)[0] if distances else (1, 0)
        if 2 * count > len(distances) and not any(distance % usual for distance in distances):
            return [(number - column[0]) // usual for number in column]
    if len(names) < 4 or not columns or len({name.texts for name in names}) > 1:
        return one_after_another
    # Without a number that counts, seconds and their fraction, or a day and its time, are read as one.
    ticks = counting[0] if counting else [int("".join(name.numbers).replace("-", "")) for name in names]
    return places_at(ticks, in_seconds=False) if list(ticks) == sorted(ticks) else one_after_another
