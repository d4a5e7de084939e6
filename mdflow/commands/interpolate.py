"""Raise a video's frame rate by frames in between; its sound is kept, and nothing is blended across a cut."""

import argparse
from contextlib import closing, suppress
from fractions import Fraction
from pathlib import Path

import av
import numpy as np

from mdflow.applications.encoding import write_video
from mdflow.applications.interpolate import SPEED
from mdflow.applications.source import Source
from mdflow.applications.videos import frame_rate
from mdflow.commands.applications import add_common_arguments, numbered_frames, predictor_of
from mdflow.commands.outputs import FRAMES_PER_SECOND, input_files
from mdflow.data.decoding.stacks import Stack
from mdflow.data.decoding.video import Video
from mdflow.data.io import read_picture
from mdflow.data.reading.footage import Footage, open_footage
from mdflow.errors import InputError
from mdflow.system.ownership import own_file
from mdflow.system.storage import whole_file

_SUFFIXES = (".mp4", ".mov", ".mkv")
_LOWEST, _HIGHEST = 0.01, 1000  # frames a second; Matroska counts milliseconds


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow interpolate`."""
    parser.add_argument("-o", "--out", type=Path, required=True, help=f"the new video: {', '.join(_SUFFIXES)}")
    rate = parser.add_mutually_exclusive_group()
    rate.add_argument("--fps", type=_number, help="the new frame rate, such as 60 or 60000/1001")
    rate.add_argument(
        "--factor",
        type=_number,
        default=2,
        help=f"so many times the input's frame rate (default 2); images count as {FRAMES_PER_SECOND:g} a second",
    )
    parser.add_argument("--keep-repeats", action="store_true", help="do not replace repeated frames by new ones")
    add_common_arguments(parser, SPEED)


def _number(text: str) -> Fraction:
    above, _, below = text.partition("/")
    try:
        return Fraction(float(above) / float(below or 1))
    except (ValueError, ArithmeticError):
        raise argparse.ArgumentTypeError(f"'{text}' is not a number such as 2, 59.94 or 60000/1001") from None


def run(arguments: argparse.Namespace) -> None:
    """Interpolate, and say what was written."""
    out = arguments.out
    if out.suffix.lower() not in _SUFFIXES:
        raise InputError(f"'{out}' is not a video's name; expected one that ends in {', '.join(_SUFFIXES)}.")
    footage = open_footage(arguments.inputs)
    if isinstance(footage.frames, Video) and footage.rate:
        footage.notes.clear()  # they are about measuring flow; here times and the shape of pixels are kept
        with closing(Source(footage.frames)) as source:
            _write(arguments, footage, np.append(source.seconds, source.end), source)
    else:
        if _is_deep(footage):
            footage.notes.append("The images have more than 8 bits a channel; the video has 8.")
        _write(arguments, footage, np.append(footage.ticks, footage.ticks[-1] + 1) / FRAMES_PER_SECOND, None)


def _is_deep(footage: Footage) -> bool:
    frames = footage.frames
    with suppress(InputError):  # said when the frame's turn comes
        if not isinstance(frames, Video):
            return (frames.picture(0) if isinstance(frames, Stack) else read_picture(frames.paths[0])).itemsize > 1
    return False


def _write(arguments: argparse.Namespace, footage: Footage, seconds: np.ndarray, source: Source | None) -> None:
    out = arguments.out
    rate = (arguments.factor * frame_rate(seconds) if arguments.fps is None else arguments.fps).limit_denominator(1001)
    if not _LOWEST <= rate <= _HIGHEST:
        raise InputError(f"{float(rate):g} frames a second are out of range; expected {_LOWEST} to {_HIGHEST}.")
    predict = predictor_of(arguments)
    frames = numbered_frames(footage)
    try:
        with own_file(out, arguments.overwrite, input_files(footage)), whole_file(out, out.suffix) as partial:
            notes = write_video(partial, frames, seconds, rate, predict, source, arguments.keep_repeats)
    except MemoryError:  # PyAV's is an FFmpegError too
        raise
    except av.FFmpegError as error:
        raise InputError(
            f"FFmpeg cannot make '{out}' of {footage.source}: {error.strerror}; convert the input to .mp4 first."
        ) from error
    print(*notes, f"Wrote {out} with {float(rate):.5g} frames a second.", sep="\n")
