"""What `track` and `interpolate` share: their flags, and the frames of their input."""

import argparse
from collections.abc import Iterator

import numpy as np
from tqdm import tqdm

from mdflow.applications.inputs import Predict, open_predictor
from mdflow.commands.binned import BY_WEIGHTS, announce
from mdflow.commands.predictor import add_camera_step_argument, takes_camera_step
from mdflow.data.reading.footage import Footage
from mdflow.inference.presets import PRESETS


def add_common_arguments(parser: argparse.ArgumentParser, speed: str) -> None:
    """The input, and where its flow comes from."""
    parser.add_argument("inputs", nargs="+", metavar="INPUT", help="a video, a folder of frames, or images")
    parser.add_argument(
        "--speed",
        choices=PRESETS,
        help=f"the preset of the flow (default {speed}; a --checkpoint runs as it was trained)",
    )
    parser.set_defaults(usual_speed=speed)
    parser.add_argument("--checkpoint", metavar="PATH", help="your own weights: a file, or a folder of mdflow adapt")
    add_camera_step_argument(parser)
    parser.add_argument("--overwrite", action="store_true", help="replace earlier results")


def predictor_of(arguments: argparse.Namespace) -> Predict:
    """The predictor that the common flags ask for; its binning is announced."""
    predict = open_predictor(arguments.speed, arguments.checkpoint, takes_camera_step(arguments), arguments.usual_speed)
    announce(predict, BY_WEIGHTS)
    return predict


def numbered_frames(footage: Footage) -> Iterator[tuple[int, np.ndarray]]:
    """The frames that can be read, with a progress bar; the others are named. InputError where the size changes."""
    for note in footage.notes:
        print(note)
    first = None
    with tqdm(range(len(footage.names)), unit="frame", leave=False) as numbers:
        for number in numbers:
            if (frame := footage._read(number)) is None:
                tqdm.write(f"Left out: {footage.unreadable[-1]}")
                continue
            first = first or (number, frame)
            footage._check_sizes((first[0], number), first[1], frame)
            yield number, frame
