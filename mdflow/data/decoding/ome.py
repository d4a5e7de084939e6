"""What the XML of an OME-TIFF says of the pictures in its file (the OME model of 2016-06, and earlier ones)."""

from dataclasses import dataclass, field
from math import prod
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

Plane = tuple[int, int, int]
"""Time, depth and channel."""


@dataclass(frozen=True)
class Series:
    """The first series (stage position, well) with frames in a file.

    places: of its planes in the file. times: of those that have one, as value and unit; interval: likewise.
    series: how many have frames there. elsewhere: whether other files hold more of this one.
    """

    places: dict[Plane, int]
    series: int
    elsewhere: bool
    interval: tuple[float, str]
    times: dict[Plane, tuple[float, str]] = field(default_factory=dict)


def first_series(description: str, count: int, name: str) -> Series | None:
    """Of the file `name` with `count` pictures; None if its description is no such XML."""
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
            frames = {(time, 0, c): place for time, (_, one) in enumerate(found) for (*_, c), place in one.items()}
            return Series(frames, 1, False, (0, "s"))
        pixels, places = (films or found)[0]
        times = {
            plane_of(plane, "The"): (float(plane.attrib["DeltaT"]), plane.get("DeltaTUnit", "s"))
            for plane in pixels.findall("{*}Plane[@DeltaT]")
        }
        interval = float(pixels.get("TimeIncrement", 0)), pixels.get("TimeIncrementUnit", "s")
    except (ElementTree.ParseError, ValueError, KeyError, ZeroDivisionError):
        return None
    elsewhere = not all(is_here(block, own) for block in pixels.findall("{*}TiffData"))
    return Series(places, len(films), elsewhere, interval, times)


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


def plane_of(element: Element, prefix: str) -> Plane:
    """The plane that an element is about."""
    time, depth, channel = (int(element.get(prefix + axis, 0)) for axis in "TZC")
    return time, depth, channel
