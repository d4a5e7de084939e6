"""Raise a video's frame rate by frames in between; its sound is kept, and nothing is blended across a cut.

Picture:
    The new video is H.264 at CRF 18, but HEVC of more than 8 bits stays HEVC. Video of more than 8 bits gets 10, with
    its HDR10 metadata. Frames are interpolated in their own YUV values, and RGB becomes BT.709. H.264, HEVC and video
    of more than 8 bits keep their chroma subsampling; other input gets 4:2:0, or 4:4:4 if a side is odd.

Time:
    The length stays the same, to one frame. Uneven frame times are followed, and the picture is held through a pause of
    more than 0.5 s. Each field of frames that are flagged as interlaced becomes a frame. Amid motion, a picture that is
    shown twice, or for up to 0.17 s, counts once. Film that was brought from 24 to 30 frames a second by repeats keeps
    its uneven speed, so run FFmpeg's decimate on it first.

Sound and the rest:
    All sound tracks stay. They are copied where the new container takes them, and otherwise become AAC, or AC-3, FLAC
    or PCM where only those keep the channels. Subtitles, fonts, chapters and tags are copied where the container takes
    them as they are. Transparency, further video streams, covers, data tracks, timecodes, closed captions, ICC
    profiles, and the metadata of Dolby Vision, HDR10+, 3D and 360° are left out.
"""

import argparse
from fractions import Fraction
from pathlib import Path

from mdflow.applications.encoding import interpolate_footage
from mdflow.applications.interpolate import SPEED
from mdflow.commands.applications import add_common_arguments, predictor_of
from mdflow.commands.flags import inputs_of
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
    except ValueError, ArithmeticError:
        raise argparse.ArgumentTypeError(f"'{text}' is not a number such as 2, 59.94 or 60000/1001") from None


def run(arguments: argparse.Namespace) -> None:
    """Interpolate, and say what was written."""
    out = arguments.out
    if out.suffix.lower() not in _SUFFIXES:
        raise InputError(f"'{out}' is not a video's name; expected one that ends in {', '.join(_SUFFIXES)}.")
    footage = open_footage(arguments.inputs)
    predict = predictor_of(arguments)
    with own_file(out, arguments.overwrite, [*input_files(footage), *inputs_of(arguments, "out")]):
        notes = interpolate_footage(footage, out, arguments.fps, arguments.factor, predict, arguments.keep_repeats)
    print(*notes, sep="\n")
