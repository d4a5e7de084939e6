"""Select the parts of videos that are useful for training: shots without blank, static or repeated frames.

What it writes:
    For each clip, NAME.png shows in green what is kept, and NAME.json says why the rest is not. Motion is measured at a
    width of 320 pixels, by DIS, and by the default preset where DIS loses it.
    Slow dissolves, subtitles and unmarked interlacing go unnoticed.
"""

import argparse
import math
from dataclasses import replace
from pathlib import Path

from mdflow.data.curation.curate import Rules, curate_all
from mdflow.data.curation.curated import extract, require_new
from mdflow.data.reading.clips import clips_of
from mdflow.errors import InputError


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow curate`."""
    parser.add_argument("sources", nargs="+", type=Path, metavar="VIDEO", help="videos, folders of videos or frames")
    parser.add_argument(
        "-o", "--out", type=Path, required=True, metavar="DIR", help="output folder, for use with --data"
    )
    parser.add_argument(
        "--motion",
        nargs=2,
        type=float,
        default=Rules.motion,
        metavar=("LOW", "HIGH"),
        help="target range of a shot's median motion in pixels; sets its frame step ({:g} {:g})".format(*Rules.motion),
    )
    parser.add_argument("--largest-step", type=int, default=Rules.largest_step, metavar="N", help="(%(default)s)")


def run(arguments: argparse.Namespace) -> None:
    """Curate, write frames, pairs, reports and contact sheets, and print the figures."""
    low, high = arguments.motion
    if not 0 <= low < high < math.inf or arguments.largest_step < 1:
        raise InputError("Invalid --motion or --largest-step; expected 0 <= LOW < HIGH and a step of 1 or more.")
    rules = replace(Rules(), motion=(low, high), largest_step=arguments.largest_step)
    clips = [clip for source in arguments.sources for clip in clips_of(source)]
    require_new(arguments.out, clips)
    curations = curate_all(clips, rules)
    extract(curations, arguments.out)
    pairs = sum(len(curation.pairs) for curation in curations)
    print(f"{pairs} pairs of {len(curations)} clip(s) in {arguments.out}; look at the contact sheets there.")
