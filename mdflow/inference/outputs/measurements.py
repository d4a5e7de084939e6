"""Flow as laboratories read it: a float TIFF stack for ImageJ, a table of vectors on a grid, in physical units."""

import csv
import re
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import Any

import numpy as np

from mdflow.data.decoding.calibration import unit_named
from mdflow.errors import InputError, missing
from mdflow.system.storage import whole_file, writing

LARGEST_PLAIN_TIFF = 2**32 - 2**25  # bytes of pixels, with room for what describes them
SQUARE = 0.002  # by which a square pixel's aspect may differ from 1, as it does where 853.3 pixels became 854


@dataclass(frozen=True)
class Quantity:
    """A number with its unit, such as 0.32 um."""

    value: float
    unit: str


def read_quantity(text: str) -> Quantity:
    """ "0.32um" as a quantity; ValueError for what is none."""
    found = re.fullmatch(r"\s*(\d*\.?\d+(?:[eE][-+]?\d+)?)\s*([^\W\d_]+)\s*", text)
    if not found or not 0 < float(found[1]) < float("inf"):
        raise ValueError(f"'{text}' is not a quantity; expected a number above 0 with its unit, such as 0.32um or 0.5s")
    return Quantity(float(found[1]), re.sub("[µμ]", "u", found[2]))


@dataclass(frozen=True)
class PixelSize(Quantity):
    """A pixel's width as the `value`, and its `height`, such as 0.32x0.48 um."""

    height: float


def read_pixel_size(text: str) -> Quantity:
    """ "0.32um" as a quantity, and "0.32x0.48um" as a PixelSize; ValueError for what is neither."""
    if not (found := re.fullmatch(r"\s*([\d.eE+-]+)\s*[xX×]\s*([\d.].*)", text)):
        return read_quantity(text)
    height = read_quantity(found[2])
    return PixelSize(read_quantity(found[1] + height.unit).value, height.unit, height.value)


def get_sides(pixel: Quantity) -> tuple[float, float]:
    """A pixel's width and height."""
    return pixel.value, pixel.height if isinstance(pixel, PixelSize) else pixel.value


def require_sides(pixel: Quantity | None, aspect: float) -> None:
    """Raise InputError if one size is given for pixels that are `aspect` times as wide as high."""
    if pixel and not isinstance(pixel, PixelSize) and unit_named(pixel.unit) != "px" and abs(aspect - 1) > SQUARE:
        value, unit = pixel.value, pixel.unit
        raise InputError(
            f"--unit {value:g}{unit} is for square pixels, but these are {aspect:.4g} times as wide as high. Give "
            f"width and height: --unit {value:g}x{value / aspect:g}{unit} if {value:g} {unit} is the width, or "
            f"--unit {value * aspect:g}x{value:g}{unit} if it is the height."
        )


@dataclass(frozen=True)
class Scale:
    """How large a pixel is, and how long it takes from one frame to the next; None where that is not known."""

    pixel: Quantity | None = None
    interval: Quantity | None = None

    @property
    def length(self) -> Quantity:
        """The width of a pixel."""
        return self.pixel or Quantity(1, "px")

    @property
    def speed(self) -> Quantity:
        """What a pixel's width a frame is."""
        time = self.interval or Quantity(1, "frame")
        return Quantity(self.length.value / time.value, f"{self.length.unit}/{time.unit}")

    def to_speeds(self, flow12: np.ndarray) -> np.ndarray:
        """A flow (...,2) in the unit of `speed`."""
        width, height = get_sides(self.length)
        return flow12 * np.array([self.speed.value, self.speed.value * (height / width)], flow12.dtype)


def tifffile() -> ModuleType:
    """The package tifffile; InputError without the extra tiff."""
    try:
        import tifffile
    except ImportError as error:
        raise missing("A TIFF stack of flow needs the package tifffile", "tiff") from error
    return tifffile


class FlowStack:
    """One TIFF file of 32-bit floats with two channels a pair, x to the right and y down, as ImageJ opens it.

    `pairs` is how many there will be at most: beyond 4 GB the file has one directory for all, as ImageJ's own have.
    `spacing`: the time from one pair to the next, where that is not the time that one lasts. Unless the pairs are
    `even`ly spaced, the file states no such time.
    """

    def __init__(
        self, path: Path, pairs: int, scale: Scale, spacing: Quantity | None = None, even: bool = True
    ) -> None:
        self.package = tifffile()
        self.path, self.expected, self.scale, self.pairs = path, pairs, scale, 0
        self.spacing = (spacing or scale.interval) if even else None
        self.file: Any = None
        self.open = ExitStack()
        self.shape: tuple[int, ...] = ()

    def write(self, name: str, flow12: np.ndarray, place: int = 0, time: float = 0.0) -> None:
        """Add the two channels of a pair at its `place`, from 0; skipped pairs before it are NaN."""
        while self.pairs < place:
            self._add(name, np.full_like(flow12, np.nan))
        self._add(name, flow12)

    def _add(self, name: str, flow12: np.ndarray) -> None:
        with writing(self.path):
            if self.file is None:
                self.partial = self.open.enter_context(whole_file(self.path))
                self.file, self.shape = self.package.TiffWriter(self.partial, imagej=True), flow12.shape
            if flow12.shape != self.shape:
                raise InputError(
                    f"'{name}' has another size than the frames before, and a stack has one; give each video alone."
                )
            width, height = get_sides(self.scale.length)
            self.file.write(
                np.ascontiguousarray(np.moveaxis(self.scale.to_speeds(flow12), -1, 0), np.float32),
                photometric="minisblack",
                resolution=(1 / width, 1 / height),
                resolutionunit="NONE",
                contiguous=True,  # ImageJ reads the first directory alone, and the pictures in a row
                truncate=self.expected * (8 * flow12[..., 0].size + 512) > LARGEST_PLAIN_TIFF,
            )
        self.pairs += 1

    def close(self) -> None:
        """Finish the file, and say in it what its pictures are."""
        if self.file:
            with self.open:
                self.file.close()
                self.package.tiffcomment(self.partial, self.description())
            self.file = None

    def description(self) -> str:
        """What ImageJ reads about a stack."""
        lines = ["ImageJ=1.53t", f"images={2 * self.pairs}", "channels=2", f"frames={self.pairs}"]
        lines += ["hyperstack=true", "mode=grayscale"]
        if self.scale.pixel:
            lines.append(f"unit={self.scale.pixel.unit}")
        if self.spacing:
            lines += [f"finterval={self.spacing.value:g}", f"tunit={self.spacing.unit}"]
        text = "\n".join([*lines, f"vunit={self.scale.speed.unit}", ""])
        return "".join(sign if sign.isascii() else f"\\u{ord(sign):04X}" for sign in text)


class VectorTable:
    """A CSV file with a row for each cell of a grid: its centre, and the mean flow in it; y runs down.

    Where the pairs are not `even`ly spaced, a last column has the time of each, if the scale has an interval.
    """

    def __init__(self, path: Path, cell: int, scale: Scale, even: bool = True) -> None:
        self.path, self.cell, self.scale, self.pairs = path, cell, scale, 0
        self.times = [] if even or not scale.interval else [f"t [{scale.interval.unit}]"]
        self.rows: Any = None
        self.open = ExitStack()

    def _begin(self) -> None:
        partial, scale = self.open.enter_context(whole_file(self.path)), self.scale
        self.rows = csv.writer(self.open.enter_context(partial.open("w", newline="", encoding="utf-8")))
        place, speed = scale.length.unit, scale.speed.unit
        self.rows.writerow(["pair", f"x [{place}]", f"y [{place}]", f"u [{speed}]", f"v [{speed}]", *self.times])

    def write(self, name: str, flow12: np.ndarray, place: int = 0, time: float = 0.0) -> None:
        """Add the vectors of the pair with the number `place`, which begins at `time`."""
        self.pairs, times = max(self.pairs, place), [f"{time:.9g}"] * len(self.times)
        height, width = (length // self.cell for length in flow12.shape[:2])
        if not height or not width:
            raise InputError(
                f"A grid of {self.cell} pixels has no cell in frames of {flow12.shape[1]}x{flow12.shape[0]}."
            )
        cells = flow12[: height * self.cell, : width * self.cell].reshape(height, self.cell, width, self.cell, 2)
        flow = self.scale.to_speeds(cells.mean(axis=(1, 3), dtype=np.float64))
        centres = (np.dstack(np.meshgrid(range(width), range(height))) + 0.5) * self.cell * get_sides(self.scale.length)
        table = np.dstack([centres, flow]).reshape(-1, 4)
        with writing(self.path):
            if self.rows is None:
                self._begin()
            self.rows.writerows([self.pairs, *(f"{value:.6g}" for value in row), *times] for row in table.tolist())
        self.pairs += 1

    def close(self) -> None:
        """Finish the file."""
        self.open.close()
