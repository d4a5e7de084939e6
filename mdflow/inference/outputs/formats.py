"""Which files `predict` writes for its flags."""

from contextlib import AbstractContextManager, closing, nullcontext
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import numpy as np
from tqdm import tqdm

from mdflow.data.decoding.exr import openexr
from mdflow.data.decoding.times import SECONDS_IN, gap_meant, rounding, unevenness
from mdflow.data.reading.footage import Footage
from mdflow.errors import InputError
from mdflow.inference.outputs.gray_flow import BOUND, GrayFlow
from mdflow.inference.outputs.measurements import FlowStack, Quantity, Scale, VectorTable, require_sides
from mdflow.inference.outputs.motion_files import MotionFiles, write_stmap
from mdflow.inference.outputs.results import FRAMES_PER_SECOND, Results

FORMATS = ("flo", "png", "npy", "pfm", "flo5")
MOTION, STACK, GRAY = "exr", "tif", "jpg"


@dataclass(frozen=True)
class Outputs:
    """Each field is the flag of its name. InputError for those that are out of range, or do not go with the format."""

    format: str
    both: bool
    confidence: bool
    half: bool
    stmap: bool
    bound: float | None
    grid: int | None
    unit: Quantity | None
    interval: Quantity | None
    pictures: str | None
    scale: float | None

    def __post_init__(self) -> None:
        if self.scale is not None and not self.scale > 0:
            raise InputError(f"The scale {self.scale} is out of range; expected a speed above 0 pixels.")
        if self.half and self.format != MOTION:
            raise InputError("--half is for the files of --format exr; add that, or leave --half out.")
        if self.grid is not None and self.grid < 1:
            raise InputError(f"A grid of {self.grid} pixels has no cells; give --grid 1 or more.")
        if (self.unit or self.interval) and self.format != STACK and not self.grid:
            raise InputError("--unit and --interval are for --format tif and --grid; add one of these.")
        if self.bound is not None and self.format != GRAY:
            raise InputError("--bound says what is white in gray pictures of the flow; add --format jpg.")
        if self.bound is not None and not self.bound > 0:
            raise InputError(f"--bound {self.bound:g} is out of range; expected a displacement above 0 pixels.")
        flags = [
            f"--{name}" for name in ("both", "confidence", "pictures", "scale", "stmap", "grid") if vars(self)[name]
        ]
        if self.format == GRAY and flags:
            raise InputError(f"--format jpg writes the forward flow alone; leave out {', '.join(flags)}.")


def open_results(footage: Footage, folder: Path, outputs: Outputs) -> AbstractContextManager[Results | GrayFlow]:
    """The files of a footage whose pairs are chosen."""
    if outputs.format == GRAY:
        return nullcontext(GrayFlow(folder, outputs.bound or BOUND, lambda: footage.timing.place))
    as_video = outputs.pictures == "mp4" or (outputs.pictures is None and footage.rate is not None)
    rate = (footage.steady_rate or FRAMES_PER_SECOND) if as_video else None
    form = outputs.format if outputs.format in FORMATS else None
    results = Results(folder, form, rate, outputs.scale, lambda: footage.timing.tick)
    if outputs.stmap:
        openexr()  # before the work, not after
        results.also.append(partial(write_stmap, folder / "stmap"))
    if measured := [results.enter_context(closing(one)) for one in _measurements(footage, folder, outputs)]:
        results.also.append(_InTime(measured, footage, outputs.interval))
    if outputs.format == MOTION:
        names = footage.names[footage.choice.first :: footage.choice.step]
        results.motion = results.enter_context(closing(MotionFiles(folder / "flow", names, outputs.half)))
    return results


def _measurements(footage: Footage, folder: Path, outputs: Outputs) -> list[FlowStack | VectorTable]:
    if outputs.unit:
        require_sides(outputs.unit, footage.read_pixel_aspect())
    scale = Scale(outputs.unit, _between(outputs.interval, footage.choice.step))
    measured: list[FlowStack | VectorTable] = []
    # A pipe's later frame times are not known.
    even = not outputs.interval or (bool(footage.names) and not unevenness(footage._gaps()))
    if outputs.format == STACK:
        spacing = _between(outputs.interval, footage.choice.every)
        most = footage.pair_count + footage.numbers[len(footage.names) - 1] + 1 - len(footage.names)
        measured.append(FlowStack(folder / "flow.tif", most, scale, spacing, even))
    if outputs.grid:
        measured.append(VectorTable(folder / "vectors.csv", outputs.grid, scale, even))
    return measured


class _InTime:
    """Measurements of speed get each pair's flow as if it had lasted the interval that was given."""

    def __init__(self, outputs: list[FlowStack | VectorTable], footage: Footage, interval: Quantity | None) -> None:
        self.outputs, self.footage, self.interval, self.said = outputs, footage, interval, False
        seconds = interval.value * SECONDS_IN.get(interval.unit.lower(), 0) if interval else 0
        self.gap = gap_meant(footage._gaps(), seconds)

    def __call__(self, name: str, flow12: np.ndarray) -> None:
        """Hand on the flow of a pair."""
        choice, (place, _, start, lasted) = self.footage.choice, self.footage.timing
        usual, frames = choice.step * self.gap, start / self.gap if start and self.gap else place * choice.every
        if self.interval and usual and lasted > 0 and abs(lasted - usual) > rounding(self.gap):
            flow12 = flow12 * np.float32(usual / lasted)
            if not self.said:
                self.said = True
                given = f"{self.interval.value:g} {self.interval.unit}"
                tqdm.write(f"Speeds follow the file's uneven frame times, with {self.gap:.3g} s there as {given}.")
        for output in self.outputs:
            output.write(name, flow12, place, frames * self.interval.value if self.interval else 0.0)


def _between(interval: Quantity | None, step: int) -> Quantity | None:
    """The time from the first frame of a pair to its second, `step` frames later."""
    if step == 1:
        return interval
    return Quantity(step * interval.value, interval.unit) if interval else Quantity(step, "frame")
