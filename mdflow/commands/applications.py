"""What `track` and `interpolate` share: their flags, and the predictor that these ask for."""

import argparse

from mdflow.applications.inputs import Predict, open_predictor
from mdflow.commands.binned import BY_WEIGHTS, announce
from mdflow.commands.flags import add_camera_step_argument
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
    parser.add_argument("--checkpoint", metavar="PATH", help="your own weights")
    add_camera_step_argument(parser)
    parser.add_argument("--overwrite", action="store_true", help="replace earlier results")


def predictor_of(arguments: argparse.Namespace) -> Predict:
    """The predictor that the common flags ask for; its binning is announced."""
    predict = open_predictor(arguments.speed, arguments.checkpoint, arguments.camera_step, arguments.usual_speed)
    announce(predict, BY_WEIGHTS)
    return predict
