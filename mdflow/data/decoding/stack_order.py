"""Which pictures of a TIFF stack are its frames: programs save channels and depths among them."""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise, product
from math import isfinite, prod

from mdflow.data.decoding.ome import Series, first_series
from mdflow.data.decoding.times import SECONDS_IN

NAMES = {"C": "channels", "Z": "depths", "P": "positions"}
_CHANNELS_ALONE = "The stack has one time and depth: its channels are taken as frames."
Axes = list[tuple[str, int]]
"""What the pictures differ in, T for time, with how many there are of each; the slowest first."""


@dataclass(frozen=True)
class Order:
    """The places of the frames in the file, how many seconds lie between them, and what to say of the others.

    times: the second of each frame, where the file has more than an interval. others: the places of the same frames
    in each further channel, depth or position, by its name.
    """

    places: Sequence[int]
    interval: float = 1.0
    note: str = ""
    times: Sequence[float] = ()
    others: Mapping[str, Sequence[int]] = field(default_factory=dict)


def order_of(description: str, count: int, name: str = "") -> Order:
    """The frames among `count` pictures, by what ImageJ, OME or tifffile wrote about the file of that name.

    The frames follow in time, or else in depth; of whatever else there is, the first is taken.
    """
    if series := first_series(description, count, name):
        return _order_of_series(series)
    possible = [axes for axes in readings(description) if axes]
    axes = next((axes for axes in possible if prod(size for _, size in axes) == count), None)
    axes = [(name, size) for name, size in axes or _repeated(description, possible, count) if size > 1]
    fits = axes or all(sum(size > 1 for _, size in one) < 2 for one in possible[:1]) or description.startswith("{")
    axes = axes or [("T", count)]
    names = [name for name, _ in axes]
    moving = next((names.index(name) for name in "TZ" if name in names), 0)
    places = range(0, count, prod(size for _, size in axes[moving + 1 :]))[: axes[moving][1]]
    note = _note([(name, size) for name, size in axes if name != names[moving]])
    if names == ["C"]:
        note = _CHANNELS_ALONE
    elif not fits:
        note = f"The stack's description does not fit its {count} pictures; all are taken as frames."
    interval = re.search(r"^finterval=(\d+(?:\.\d+)?(?:[eE][-+]?\d+)?)", description, re.MULTILINE)
    unit = re.search(r"^tunit=(.+)$", description.replace("\\u00B5", "u"), re.MULTILINE)
    seconds = _seconds(float(interval[1]) if interval else 0, unit[1] if unit else "s") or 1.0
    strides = [prod(size for _, size in axes[axis + 1 :]) for axis in range(len(axes))]
    others = {}
    for indices in product(*(range(1 if axis == moving else size) for axis, (_, size) in enumerate(axes))):
        if start := sum(index * stride for index, stride in zip(indices, strides, strict=True)):
            others[_in_words(names, indices)] = range(start, count, places.step)[: len(places)]
    return Order(places, seconds, note, (), others)


def _in_words(names: Iterable[str], indices: Iterable[int]) -> str:
    """A channel, depth or position other than the first, counted from 1 as ImageJ does."""
    named = zip(names, indices, strict=True)
    return " of ".join(f"{NAMES.get(name, 'pictures')[:-1]} {index + 1}" for name, index in named if index)


def _repeated(description: str, possible: list[Axes], count: int) -> Axes:
    """The axes of several arrays that tifffile wrote into one file, of which the first alone is described."""
    for axes in possible if description.startswith("{") else []:
        sizes = {name: size for name, size in axes if size > 1}
        if sizes and set(sizes) != {"T"} and not set(sizes) & set("YX") and count % prod(sizes.values()) == 0:
            return [("P" if "T" in sizes else "T", count // prod(sizes.values())), *axes]
    return []


def _order_of_series(series: Series) -> Order:
    """The frames of an OME-TIFF, with their times."""
    sizes = [len(set(values)) for values in zip(*series.places, strict=True)]
    moving = next((axis for axis, size in enumerate(sizes) if size > 1), 0)
    first = min(series.places)
    planes = sorted(one for one in series.places if all(one[axis] == first[axis] for axis in {0, 1, 2} - {moving}))
    others = [("P", series.series), *(("TZC"[axis], sizes[axis]) for axis in range(moving + 1, 3))]
    notes = [_note([(name, size) for name, size in others if size > 1])]
    notes += ["Other files hold more of this recording; they are not read."] if series.elsewhere else []
    notes += [_CHANNELS_ALONE] if moving == 2 else []
    interval = _seconds(*series.interval) or 1.0
    times = [_seconds(*series.times[plane]) for plane in planes if plane in series.times]
    if len(times) < len(planes) or not all(before < after for before, after in pairwise(times)):
        times = [interval * plane[moving] for plane in planes]
    further: dict[str, list[int]] = defaultdict(list)
    for plane, place in sorted(series.places.items()):
        further[_in_words("TZC", (0 if axis == moving else plane[axis] for axis in range(3)))].append(place)
    own = [series.places[plane] for plane in planes]
    whole = {name: places for name, places in further.items() if places != own and len(places) >= len(own) - 1}
    return Order(own, interval, " ".join(filter(None, notes)), times, whole)


def _note(others: Axes) -> str:
    """What is said of the axes that the frames do not follow."""
    words = " and ".join(f"{size} {NAMES.get(name, 'pictures')}" for name, size in others)
    return f"The stack has {words} at each time; the first is taken." if others else ""


def _seconds(value: float, unit: str) -> float:
    """A time in seconds; 0 for what is none."""
    return value * SECONDS_IN.get(unit.strip().lower(), 1.0) if isfinite(value) else 0.0


def readings(description: str) -> list[Axes]:
    """What the axes may be; colours are one where each has a picture of its own."""
    if description.startswith("ImageJ="):
        sizes = dict(re.findall(r"^(channels|slices|frames)=(\d{1,9})$", description, re.MULTILINE))
        axes = [(name, int(sizes.get(key, 1))) for name, key in (("T", "frames"), ("Z", "slices"), ("C", "channels"))]
        if order := re.search(r"^order=([czt]{3})$", description, re.MULTILINE):  # Micro-Manager's, the fastest first
            axes = [(name, dict(axes)[name]) for name in reversed(order[1].upper())]
    elif order := re.search(r'DimensionOrder="XY([CZT]{3})"', description):
        sizes = dict(re.findall(r'\bSize([CZT])="(\d{1,9})"', description))
        axes = [(name, int(sizes.get(name, 1))) for name in reversed(order[1])]
    else:
        return noted_by_tifffile(description)
    return [axes, [(name, size) for name, size in axes if name != "C"]]


def noted_by_tifffile(description: str) -> list[Axes]:
    """The axes of the array that was saved, with and without one of colours behind those of a picture."""
    try:
        noted = json.loads(description)
        shape = [int(size) for size in noted["shape"]]
        names = str(noted.get("axes") or "T")
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError):
        return []
    return [list(zip(names.ljust(len(shape), "?"), shape[:end], strict=False)) for end in (-2, -3)]
