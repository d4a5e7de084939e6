"""Raise a video's frame rate by frames in between; its sound is kept, and nothing is blended across a cut."""

import argparse
from fractions import Fraction
from pathlib import Path

from mdflow.applications.encoding import interpolate_footage
from mdflow.applications.interpolate import SPEED
from mdflow.commands.applications import add_common_arguments, predictor_of
from mdflow.data.reading.footage import open_footage
from mdflow.errors import InputError
from mdflow.inference.outputs.disk import input_files
from mdflow.inference.outputs.results import FRAMES_PER_SECOND
from mdflow.system.ownership import own_file

_SUFFIXES = (".mp4", ".mov", ".mkv")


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
    predict = predictor_of(arguments)
    with own_file(out, arguments.overwrite, input_files(footage)):
        notes = interpolate_footage(footage, out, arguments.fps, arguments.factor, predict, arguments.keep_repeats)
    print(*notes, sep="\n")
