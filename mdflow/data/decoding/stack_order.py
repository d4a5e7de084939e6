"""Which pictures of a TIFF stack are its frames: programs save channels and depths among them."""

import json
import re
from dataclasses import dataclass
from math import prod

NAMES = {"C": "channels", "Z": "depths"}
Axes = list[tuple[str, int]]
"""What the pictures differ in, T for time, with how many there are of each; the slowest first."""


@dataclass(frozen=True)
class Order:
    """The places of the frames in the file, how many seconds lie between them, and what to say of the others."""

    places: range
    interval: float = 1.0
    note: str = ""


def order_of(description: str, count: int) -> Order:
    """The frames among `count` pictures, by what ImageJ, OME or tifffile wrote about the file.

    The frames follow in time, or else in depth; of whatever else there is, the first is taken.
    """
    axes = next((axes for axes in readings(description) if axes and prod(size for _, size in axes) == count), [])
    axes = [(name, size) for name, size in axes if size > 1] or [("T", count)]
    names = [name for name, _ in axes]
    moving = next((names.index(name) for name in "TZ" if name in names), 0)
    places = range(0, count, prod(size for _, size in axes[moving + 1 :]))[: axes[moving][1]]
    others = [f"{size} {NAMES.get(name, 'pictures')}" for name, size in axes if name != names[moving]]
    note = f"The stack has {' and '.join(others)} at each time; the first is taken." if others else ""
    interval = re.search(r"^finterval=(\d+(?:\.\d+)?(?:[eE][-+]?\d+)?)", description, re.MULTILINE)
    return Order(places, float(interval[1]) if interval and float(interval[1]) else 1.0, note)


def readings(description: str) -> list[Axes]:
    """What the axes may be; colours are one where each has a picture of its own."""
    if description.startswith("ImageJ="):
        sizes = dict(re.findall(r"^(channels|slices|frames)=(\d{1,9})$", description, re.MULTILINE))
        axes = [(name, int(sizes.get(key, 1))) for name, key in (("T", "frames"), ("Z", "slices"), ("C", "channels"))]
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
