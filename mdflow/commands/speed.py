"""--speed: a preset in place of options, and what predict says of it."""

import argparse
from typing import Any

from mdflow.inference.presets import DEFAULT, PRESETS
from mdflow.inference.setup import Setup
from mdflow.migrations.adapted import is_run


def add_speed_argument(parser: argparse.ArgumentParser, does: str, **settings: Any) -> None:
    """The flag that chooses a preset; `does` says for which of the verb's things."""
    parser.add_argument("--speed", choices=PRESETS, help=f"{does}; other flags override it", **settings)


def speed_of(arguments: argparse.Namespace) -> str | None:
    """The preset that predict takes: where a network or its options are given, only one that is asked for.

    The folder of an adaptation is no network: it has weights for the speeds.
    """
    file = arguments.checkpoint and not is_run(arguments.checkpoint)
    chosen = arguments.network or file or arguments.stage or arguments.option
    return arguments.speed or (None if chosen else DEFAULT)


def say_speed(speed: str, setup: Setup) -> str:
    """What the flags have made of a preset, and which others there are."""
    others = " or ".join(", ".join(other for other in PRESETS if other != speed).rsplit(", ", 1))
    return f"Preset {speed}: {setup.describe()}; --speed {others} for another."


def how_long(seconds: float, pairs: int | None) -> str:
    """How long the footage will take, by what one pair took; None: so many that nobody knows."""
    if pairs is None:
        return f"{seconds:.2g} s a pair."
    whole = seconds * pairs
    total = f"{whole / 60:.0f} minutes" if whole >= 120 else f"{whole:.0f} seconds" if whole >= 2 else "a second or two"
    return f"{seconds:.2g} s a pair, so about {total} for {pairs} pairs."
