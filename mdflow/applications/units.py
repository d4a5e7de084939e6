"""Positions that were measured on a calibrated image, such as in micrometres, as pixels."""

from collections.abc import Sequence
from pathlib import Path

import numpy as np

from mdflow.data.decoding.calibration import METRES_IN, Calibration
from mdflow.errors import InputError

PIXELS = Calibration("px", (1, 1))


def as_pixels(positions: np.ndarray, scale: Calibration) -> np.ndarray:
    """Positions (N,2) in the scale's unit as (x, y) in pixels."""
    return np.asarray(positions / scale.size + scale.origin)


def chosen_scale(stored: Calibration | None, typed: Calibration) -> Calibration:
    """The scale that the user typed; if that is the file's, with the file's other digits, height and origin."""
    if stored is None or stored.unit != typed.unit:
        return typed
    sides = 1 if typed.size[0] == typed.size[1] else 2  # a single size is the width
    return stored if np.allclose(stored.size[:sides], typed.size[:sides], rtol=1e-3, atol=0) else typed


def scale_in(unit: str, scale: Calibration | None, table: Path) -> Calibration:
    """The scale of the images in the unit that a table's header names; InputError if they have none."""
    if unit == "px":
        return PIXELS
    if scale is None or (unit != scale.unit and not {unit, scale.unit} <= METRES_IN.keys()):
        raise InputError(
            f"The positions of {table} are in {unit}, and the size of a pixel is not known; "
            f"give it, as in --unit 0.32{unit}."
        )
    factor = 1 if unit == scale.unit else METRES_IN[scale.unit] / METRES_IN[unit]
    return Calibration(unit, (factor * scale.size[0], factor * scale.size[1]), scale.origin)


def fitting_scale(positions: np.ndarray, stored: Calibration, size: Sequence[int], table: Path) -> Calibration:
    """The scale of a table that may have been measured with or without the images' calibration, and does not say.

    It is the one that leaves all positions in a frame of this size (height, width); InputError if both do.
    """
    half = np.array(size[::-1]) / 2
    fitting = [one for one in (PIXELS, stored) if (np.abs(as_pixels(positions, one) - half) <= half + 0.5).all()]
    if len(fitting) > 1:
        raise InputError(
            f"The images are calibrated in {stored.unit}, and {table} does not say whether its positions are; "
            f"give --unit {stored.size[0]:g}{stored.unit} if so, or --unit 1px if they are pixels."
        )
    return fitting[0] if fitting else PIXELS
