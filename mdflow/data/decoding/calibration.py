"""How large the pixels of a TIFF file are, as ImageJ reads it from the file."""

import html
import re
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from mdflow.data.decoding.damage import Damage
from mdflow.data.decoding.stacks import mapped
from mdflow.data.decoding.tiff import RESOLUTION_UNIT, X_RESOLUTION, Y_RESOLUTION, Directories, Page

METRES_IN = {"nm": 1e-9, "um": 1e-6, "mm": 1e-3, "cm": 1e-2, "m": 1.0, "inch": 0.0254}
MICRONS = r"[u\u00b5\u03bc]m|\\u00B5m|microns?|micromet(?:er|re)s?"


class Calibration(NamedTuple):
    """The `size` of a pixel in a `unit`, and the pixel from which positions count; both as (x, y)."""

    unit: str
    size: tuple[float, float]
    origin: tuple[float, float] = (0.0, 0.0)


def unit_named(text: str) -> str:
    """One spelling for each unit of length: um for microns, px for pixels."""
    return "um" if re.fullmatch(MICRONS, text, re.I) else re.sub("^pixels?$", "px", text.lower())


def calibration_of(path: Path) -> Calibration | None:
    """The calibration of a TIFF file; None for another file, or one that has none."""
    with suppress(Damage, StopIteration, ValueError, ZeroDivisionError):
        page = next(iter(Directories(mapped(path).data)))
        imagej = dict(re.findall(r"^(unit|[xy]origin)=(.+)$", page.description, re.MULTILINE))
        ome = dict(re.findall(r'\bPhysicalSize([XY]|XUnit)="([^"]+)"', page.description)[::-1])
        if "X" in ome:
            unit, size = html.unescape(ome.get("XUnit", "um")), (float(ome["X"]), float(ome.get("Y", ome["X"])))
        else:
            unit = imagej.get("unit") or {2: "inch", 3: "cm"}.get(page.one(RESOLUTION_UNIT, 1), "px")
            size = pixel_size(page, X_RESOLUTION), pixel_size(page, Y_RESOLUTION)
        unit, origin = unit_named(unit), (float(imagej.get("xorigin", 0)), float(imagej.get("yorigin", 0)))
        # ImageJ takes the 72 dots an inch that many programs write for no scale.
        if unit != "px" and min(size) > 0 and size != (1, 1) and (unit, size[0]) != ("inch", 1 / 72):
            return Calibration(unit, size, origin)
    return None


def pixel_size(page: Page, tag: int) -> float:
    """The inverse of a resolution, which is stored as a fraction."""
    pixels, units = page.values(tag) or (1, 1)
    return float(units / pixels)
