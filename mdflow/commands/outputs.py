"""What `mdflow predict` writes: the flags that say so, and the files that they stand for."""

import argparse
import os
from contextlib import ExitStack
from pathlib import Path

import numpy as np
from tqdm import tqdm

from mdflow.data.decoding.endings import IMAGE_SUFFIXES, VIDEO_SUFFIXES
from mdflow.data.decoding.times import SECONDS_IN, gap_meant, rounding, unevenness
from mdflow.data.reading.footage import Footage
from mdflow.errors import InputError
from mdflow.inference.outputs.gray_flow import BOUND, GrayFlow
from mdflow.inference.outputs.measurements import FlowStack, Quantity, Scale, VectorTable, read_quantity
from mdflow.inference.outputs.motion_files import MotionFiles, StMaps
from mdflow.inference.outputs.results import FlowOutput, Results

FORMATS = ("flo", "png", "npy", "pfm", "flo5")
MOTION, STACK, GRAY = "exr", "tif", "jpg"
OF_FILES = {*(f".{form}" for form in FORMATS), *IMAGE_SUFFIXES, *VIDEO_SUFFIXES}
FRAMES_PER_SECOND = 24.0


def add_output_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags about the files."""
    parser.add_argument(
        "--format",
        choices=[*FORMATS, MOTION, STACK, GRAY, "none"],
        default="flo",
        help="format of the flow files. exr: both motions and occlusion, for Nuke; tif: one float stack; "
        "jpg: two gray images, for action recognition; none: pictures only",
    )
    parser.add_argument("--half", action="store_true", help="write half floats with --format exr")
    parser.add_argument("--stmap", action="store_true", help="also write STMaps that warp frame 2 onto frame 1 (Nuke)")
    parser.add_argument(
        "--bound",
        type=float,
        metavar="PIXELS",
        help=f"displacement that is white with --format jpg (default {BOUND:g})",
    )
    parser.add_argument(
        "--grid", type=int, metavar="N", help="also write a table of mean vectors in cells of NxN pixels"
    )
    parser.add_argument("--unit", type=quantity, metavar="SIZE", help="pixel size such as 0.32um, for tif and --grid")
    parser.add_argument(
        "--interval", type=quantity, metavar="TIME", help="time between frames such as 0.5s, for tif and --grid"
    )
    parser.add_argument(
        "--pictures", choices=["png", "mp4"], help="write pictures as files or as a video (default: like the input)"
    )
    parser.add_argument("--scale", type=float, metavar="PIXELS", help="speed that is shown in full colour")


def quantity(text: str) -> Quantity:
    """The value of a flag such as --unit 0.32um."""
    try:
        return read_quantity(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def check_outputs(arguments: argparse.Namespace) -> None:
    """Raise InputError for flags that are out of range, or do not go with the format of the flow files."""
    if arguments.scale is not None and not arguments.scale > 0:
        raise InputError(f"The scale {arguments.scale} is out of range; expected a speed above 0 pixels.")
    if arguments.out.suffix.lower() in OF_FILES and not os.path.lexists(arguments.out):
        raise InputError(f"'{arguments.out}' looks like a file; give a folder for the results.")
    if arguments.half and arguments.format != MOTION:
        raise InputError("--half is for the files of --format exr; add that, or leave --half out.")
    if arguments.format == MOTION and arguments.step != arguments.every:
        raise InputError("--format exr has the motion from each frame to its neighbours; give --every the N of --step.")
    if arguments.grid is not None and arguments.grid < 1:
        raise InputError(f"A grid of {arguments.grid} pixels has no cells; give --grid 1 or more.")
    if (arguments.unit or arguments.interval) and arguments.format != STACK and not arguments.grid:
        raise InputError("--unit and --interval are for --format tif and --grid; add one of these.")
    check_gray(arguments)


def check_gray(arguments: argparse.Namespace) -> None:
    """Raise InputError for flags that do not go with gray pictures of the flow, or only with those."""
    if arguments.bound is not None and arguments.format != GRAY:
        raise InputError("--bound says what is white in gray pictures of the flow; add --format jpg.")
    if arguments.bound is not None and not arguments.bound > 0:
        raise InputError(f"--bound {arguments.bound:g} is out of range; expected a displacement above 0 pixels.")
    others = {name: getattr(arguments, name) for name in ("both", "confidence", "pictures", "scale", "stmap", "grid")}
    flags = [f"--{name}" for name, value in others.items() if value]
    if arguments.format == GRAY and flags:
        raise InputError(f"--format jpg writes the forward flow alone; leave out {', '.join(flags)}.")


def input_files(footage: Footage) -> list[Path]:
    """The files that a footage is read from, which no result may replace."""
    return list(getattr(footage.frames, "paths", [Path(footage.source)]))


def open_results(footage: Footage, arguments: argparse.Namespace) -> Results | GrayFlow:
    """The files of one footage, in the folder arguments.out."""
    if arguments.format == GRAY:
        return GrayFlow(arguments.out, arguments.bound or BOUND, lambda: footage.timing.place)
    as_video = arguments.pictures == "mp4" or (arguments.pictures is None and footage.rate is not None)
    rate = (footage.steady_rate or FRAMES_PER_SECOND) if as_video else None
    form = arguments.format if arguments.format in FORMATS else None
    also, motion = further_outputs(arguments, footage)
    return Results(arguments.out, form, rate, arguments.scale, also, motion, lambda: footage.timing.tick)


def further_outputs(arguments: argparse.Namespace, footage: Footage) -> tuple[list[FlowOutput], MotionFiles | None]:
    """What other programs read: of the forward flow, and of both."""
    scale = Scale(arguments.unit, between(arguments.interval, arguments.step))
    also: list[FlowOutput] = [StMaps(arguments.out / "stmap")] if arguments.stmap else []
    measured: list[FlowStack | VectorTable] = []
    # A pipe's later frame times are not known.
    even = not arguments.interval or (bool(footage.names) and not unevenness(footage._gaps()))
    if arguments.format == STACK:
        spacing = between(arguments.interval, footage.choice.every)
        most = footage.pair_count + footage.numbers[len(footage.names) - 1] + 1 - len(footage.names)
        measured.append(FlowStack(arguments.out / "flow.tif", most, scale, spacing, even))
    if arguments.grid:
        measured.append(VectorTable(arguments.out / "vectors.csv", arguments.grid, scale, even))
    also += [_InTime(measured, footage, arguments.interval)] if measured else []
    if arguments.format != MOTION:
        return also, None
    names = footage.names[footage.choice.first :: arguments.step]
    return also, MotionFiles(arguments.out / "flow", names, arguments.half)


class _InTime:
    """Measurements of speed get each pair's flow as if it had lasted the interval that was given."""

    def __init__(self, outputs: list[FlowStack | VectorTable], footage: Footage, interval: Quantity | None) -> None:
        self.outputs, self.footage, self.interval, self.said = outputs, footage, interval, False
        seconds = interval.value * SECONDS_IN.get(interval.unit.lower(), 0) if interval else 0
        self.gap = gap_meant(footage._gaps(), seconds)

    def write(self, name: str, flow12: np.ndarray) -> None:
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

    def close(self) -> None:
        """Finish the files."""
        with ExitStack() as stack:
            for output in self.outputs:
                stack.callback(output.close)


def between(interval: Quantity | None, step: int) -> Quantity | None:
    """The time from the first frame of a pair to its second, `step` frames later."""
    if step == 1:
        return interval
    return Quantity(step * interval.value, interval.unit) if interval else Quantity(step, "frame")
