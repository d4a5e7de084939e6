"""Which pictures of a TIFF stack are its frames: programs save channels and depths among them.

The file's description says where each plane lies: OME's XML (the model of 2016-06, and earlier ones), ImageJ's lines,
or tifffile's JSON. The package tifffile is not asked, since it takes the channels of an OME-TIFF for frames where the
recording goes on in other files.
"""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise, product
from math import isfinite, prod
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from mdflow.data.decoding.times import SECONDS_IN

NAMES = {"C": "channels", "Z": "depths", "P": "positions"}
Axes = list[tuple[str, int]]
"""What the pictures differ in, T for time, with how many there are of each; the slowest first."""
Plane = tuple[int, ...]
"""A picture's index along each axis."""


@dataclass(frozen=True)
class Planes:
    """The place in the file of each plane, and the letters of the axes that a plane's indices count along.

    interval: the seconds between frames, 0 if unknown. seconds: of the planes that have their own time. positions: how
    many series have frames in the file, of which this is the first. note: what else is to be said.
    """

    places: dict[Plane, int]
    axes: str = "TZC"
    interval: float = 0
    seconds: dict[Plane, float] = field(default_factory=dict)
    positions: int = 1
    note: str = ""


@dataclass(frozen=True)
class Order:
    """The place in the file and the second of each frame, and what to say of the other pictures.

    others: the places of the same frames in each further channel, depth or position, by its name.
    """

    places: Sequence[int]
    times: Sequence[float]
    note: str
    others: Mapping[str, Sequence[int]]


def order_of(description: str, count: int, name: str = "") -> Order:
    """The frames among `count` pictures, one or more, by the description of the file of that name.

    The frames follow in time, or else in depth; of whatever else there is, the first is taken.
    """
    planes = ome_planes(description, count, name) or described_planes(description, count)
    sizes = {axis: len(set(indices)) for axis, indices in enumerate(zip(*planes.places, strict=True))}
    varying = [axis for axis, size in sizes.items() if size > 1]
    moving = min(varying, key=lambda axis: (planes.axes[axis] != "T", planes.axes[axis] != "Z"), default=0)
    videos: dict[Plane, list[Plane]] = defaultdict(list)
    for plane in sorted(planes.places):
        videos[*plane[:moving], 0, *plane[moving + 1 :]].append(plane)
    frames = videos.pop(next(iter(videos)))
    times = [planes.seconds[plane] for plane in frames if plane in planes.seconds]
    if len(times) < len(frames) or not all(before < after for before, after in pairwise(times)):
        times = [(planes.interval or 1.0) * plane[moving] for plane in frames]
    unused = [("P", planes.positions), *((planes.axes[axis], sizes[axis]) for axis in varying if axis != moving)]
    words = " and ".join(f"{size} {NAMES.get(axis, 'pictures')}" for axis, size in unused if size > 1)
    notes = [f"The stack has {words} at each time; the first is taken." if words else "", planes.note]
    if [planes.axes[axis] for axis in varying] == ["C"]:
        notes.append("The stack has one time and depth: its channels are taken as frames.")
    others = {
        _in_words(planes.axes, indices): [planes.places[plane] for plane in video]
        for indices, video in videos.items()
        if len(video) >= len(frames) - 1
    }
    return Order([planes.places[plane] for plane in frames], times, " ".join(filter(None, notes)), others)


def _in_words(names: Iterable[str], indices: Iterable[int]) -> str:
    """A channel, depth or position other than the first, counted from 1 as ImageJ does."""
    named = zip(names, indices, strict=True)
    return " of ".join(f"{NAMES.get(name, 'pictures')[:-1]} {index + 1}" for name, index in named if index)


def _seconds(value: float, unit: str) -> float:
    """A time in seconds; 0 for what is none."""
    return value * SECONDS_IN.get(unit.strip().lower(), 1.0) if isfinite(value) else 0.0


def described_planes(description: str, count: int) -> Planes:
    """The planes of pictures that follow one another along some axes; frames alone, where no axes fit their count."""
    possible = [axes for axes in readings(description) if axes]
    axes = next((axes for axes in possible if prod(size for _, size in axes) == count), None)
    axes = [(name, size) for name, size in axes or _repeated(description, possible, count) if size > 1]
    fits = axes or all(sum(size > 1 for _, size in one) < 2 for one in possible[:1]) or description.startswith("{")
    axes = axes or [("T", count)]
    interval = re.search(r"^finterval=(\d+(?:\.\d+)?(?:[eE][-+]?\d+)?)", description, re.MULTILINE)
    unit = re.search(r"^tunit=(.+)$", description.replace("\\u00B5", "u"), re.MULTILINE)
    return Planes(
        {plane: place for place, plane in enumerate(product(*(range(size) for _, size in axes)))},
        "".join(name for name, _ in axes),
        _seconds(float(interval[1]) if interval else 0, unit[1] if unit else "s"),
        note="" if fits else f"The stack's description does not fit its {count} pictures; all are taken as frames.",
    )


def _repeated(description: str, possible: list[Axes], count: int) -> Axes:
    """The axes of several arrays that tifffile wrote into one file, of which the first alone is described."""
    for axes in possible if description.startswith("{") else []:
        names, each = {name for name, size in axes if size > 1}, prod(size for _, size in axes if size > 1)
        if names - {"T"} and not names & set("YX") and count % each == 0:
            return [("P" if "T" in names else "T", count // each), *axes]
    return []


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
    except ValueError, TypeError, KeyError, AttributeError, RecursionError:
        return []
    return [list(zip(names.ljust(len(shape), "?"), shape[:end], strict=False)) for end in (-2, -3)]


def ome_planes(description: str, count: int, name: str) -> Planes | None:
    """The first series (stage position, well) with frames in the file `name`; None without OME's XML."""
    if "DimensionOrder" not in description or "<!DOCTYPE" in description:
        return None
    try:
        root = ElementTree.fromstring(description)
        own = {root.get("UUID"), name} - {None}
        files = {file.get("FileName") for file in root.findall(".//{*}TiffData/{*}UUID")}
        own |= files if len(files) == 1 else set()  # which may have been renamed
        every = root.findall(".//{*}Pixels")
        found = [(pixels, places) for pixels in every if (places := places_of(pixels, count, own))]
        if not found:
            return None
        films = [(pixels, places) for pixels, places in found if len({plane[:2] for plane in places}) > 1]
        if not films and len(found) > 1:  # a program has written each frame as a series
            return Planes({(time, 0, c): at for time, (_, one) in enumerate(found) for (*_, c), at in one.items()})
        pixels, places = (films or found)[0]
        seconds = {
            tuple(int(plane.get(f"The{axis}", 0)) for axis in "TZC"): _seconds(
                float(plane.attrib["DeltaT"]), plane.get("DeltaTUnit", "s")
            )
            for plane in pixels.findall("{*}Plane[@DeltaT]")
        }
        interval = _seconds(float(pixels.get("TimeIncrement", 0)), pixels.get("TimeIncrementUnit", "s"))
    except ElementTree.ParseError, ValueError, KeyError, ZeroDivisionError:
        return None
    is_whole = all(is_here(block, own) for block in pixels.findall("{*}TiffData"))
    note = "" if is_whole else "Other files hold more of this recording; they are not read."
    return Planes(places, "TZC", interval, seconds, len(films), note)


def places_of(pixels: Element, count: int, own: set[str | None]) -> dict[Plane, int]:
    """Where the planes of a series lie in this file; a recording that was broken off has fewer than it says."""
    sizes = {axis: int(pixels.get(f"Size{axis}", 1)) for axis in "TZC"}
    channel = pixels.find("{*}Channel")
    sizes["C"] = max(sizes["C"] // max(1 if channel is None else int(channel.get("SamplesPerPixel", 1)), 1), 1)
    order = pixels.attrib["DimensionOrder"][:1:-1]  # the slowest first
    places: dict[Plane, int] = {}
    for block in pixels.findall("{*}TiffData") or [Element("TiffData")]:
        if not is_here(block, own):
            continue
        first, start = int(block.get("IFD", 0)), 0
        for axis in order:
            start = start * sizes[axis] + int(block.get(f"First{axis}", 0))
        length = min(int(block.get("PlaneCount", 1 if "IFD" in block.attrib else count)), prod(sizes.values()) - start)
        for place in range(max(first, 0), min(first + length, count)):
            rest, plane = start + place - first, {}
            for axis in reversed(order):
                rest, plane[axis] = divmod(rest, sizes[axis])
            places[plane["T"], plane["Z"], plane["C"]] = place
    return places


def is_here(block: Element, own: set[str | None]) -> bool:
    """Whether a block of planes lies in the file that goes by these names."""
    file = block.find("{*}UUID")
    return file is None or bool({file.text, file.get("FileName")} & own)
