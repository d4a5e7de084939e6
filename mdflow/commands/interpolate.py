"""Raise a video's frame rate by frames in between; its sound is kept, and nothing is blended across a cut."""

import argparse
from fractions import Fraction
from pathlib import Path

import av
import numpy as np

from mdflow.applications._encoding import write_video
from mdflow.applications._inputs import open_predictor
from mdflow.applications._interpolate import SPEED
from mdflow.applications._videos import at_rate, frame_rate, whole_file
from mdflow.commands._applications import add_common_arguments, numbered_frames
from mdflow.commands.outputs import FRAMES_PER_SECOND
from mdflow.commands.predictor import require_new_file
from mdflow.data.decoding.video import Video
from mdflow.data.reading.footage import open_footage
from mdflow.errors import InputError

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
    if out.exists() and out.samefile(footage.source):
        raise InputError(f"'{out}' is the input; give the new video another name.")
    video = footage.frames if isinstance(footage.frames, Video) and footage.rate else None
    seconds = video.seconds - video.seconds[0] if video else np.arange(len(footage.names)) / FRAMES_PER_SECOND
    rate = (arguments.factor * frame_rate(seconds) if arguments.fps is None else arguments.fps).limit_denominator(1001)
    if not _LOWEST <= rate <= _HIGHEST:
        raise InputError(f"{float(rate):g} frames a second are out of range; expected {_LOWEST} to {_HIGHEST}.")
    predict = open_predictor(arguments.speed, arguments.checkpoint)
    require_new_file(out, arguments.overwrite)
    frames = ((float(seconds[number]), frame) for number, frame in numbered_frames(footage))
    try:
        with whole_file(out) as partial:
            write_video(partial, at_rate(frames, rate, predict), rate, video)
    except av.FFmpegError as error:
        raise InputError(
            f"FFmpeg cannot make '{out}' of {footage.source}: {error.strerror}; convert the input to .mp4 first."
        ) from error
    print(f"Wrote {out} with {float(rate):.5g} frames a second.")
