"""Flags that several commands have, and how their values are read."""

import argparse
from collections.abc import Callable
from pathlib import Path
from typing import Any

from mdflow.inference.outputs.measurements import Quantity, read_pixel_size, read_quantity
from mdflow.inference.presets import PRESETS
from mdflow.system.paths import named_paths
from mdflow.system.values import several


def add_speed_argument(parser: argparse.ArgumentParser, does: str, **settings: Any) -> None:
    """The flag that chooses a preset; `does` says for which of the verb's things."""
    parser.add_argument("--speed", choices=PRESETS, help=f"{does}; other flags override it", **settings)


def add_option_argument(parser: argparse.ArgumentParser) -> None:
    """--option, which may be repeated."""
    about = "constructor option of the network, such as coarse_passes=1 for fastflownet or iterations=24 for raft"
    parser.add_argument("--option", action="append", default=[], metavar="KEY=VALUE", help=about)


def add_camera_step_argument(parser: argparse.ArgumentParser) -> None:
    """--no-camera-step, whose value is `camera_step`."""
    about = "leave out the step that gives a pan's motion to a compressed sky and to repeating patterns"
    parser.add_argument("--no-camera-step", dest="camera_step", action="store_false", help=about)


def inputs_of(arguments: argparse.Namespace, *others: str) -> list[Path]:
    """The files and folders that a command's arguments name, which no result may replace; but for the `others`."""
    return list(named_paths(value for name, value in vars(arguments).items() if name not in others))


def parse_size(text: str) -> list[int]:
    """ "192x256" as [height, width]."""
    size = several((int, int), text)
    if len(size) != 2 or not all(isinstance(length, int) and length > 0 for length in size):
        raise argparse.ArgumentTypeError(f"'{text}' is not a size; expected HEIGHTxWIDTH such as 192x256")
    return size


def parse_quantity(text: str, read: Callable[[str], Quantity] = read_quantity) -> Quantity:
    """The value of a flag such as --interval 0.5s."""
    try:
        return read(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from error


def parse_pixel_size(text: str) -> Quantity:
    """The value of --unit: 0.32um, or a pixel's width and height as 0.32x0.48um."""
    return parse_quantity(text, read_pixel_size)
