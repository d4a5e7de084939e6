"""What tracking and interpolation start from: checked frames, and a predictor."""

from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from typing import cast

import numpy as np
from tqdm import tqdm

from mdflow.applications.warp import require_size
from mdflow.data.decoding.arrays import CHANNELS, pixels_of
from mdflow.data.reading.footage import Footage
from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import DEFAULT

Predict = Callable[[np.ndarray, np.ndarray], np.ndarray]
_shipped = cache(Predictor)  # loading takes as long as a flow; a checkpoint may change, so it is read each time


def open_predictor(
    speed: str | None, checkpoint: Path | str | None, camera_step: bool = True, usual: str = DEFAULT
) -> Predict:
    """The flow of two arrays. Without a `speed` a checkpoint runs as it was trained, else the `usual` preset."""
    if checkpoint is None:
        return cast(Predict, _shipped(speed=speed or usual, camera_step=camera_step))
    return cast(Predict, Predictor(speed=speed, checkpoint=checkpoint, camera_step=camera_step))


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


def checked_frame(image: object, name: str, first: np.ndarray | None = None) -> np.ndarray:
    """An array or an image of Pillow's as an array; InputError unless it is finite and of the kind of the `first`."""
    frame = pixels_of(image) if hasattr(image, "convert") else np.asarray(image)
    if not (frame.ndim == 2 or (frame.ndim == 3 and frame.shape[2] in CHANNELS)) or frame.dtype.kind not in "buif":
        raise InputError(f"{name} is {frame.shape} {frame.dtype}; expected an array (H,W), or (H,W,C) with C up to 4.")
    require_size(frame)
    if first is not None and (frame.shape, frame.dtype) != (first.shape, first.dtype):
        raise InputError(
            f"{name} is {frame.shape} {frame.dtype}, the first is {first.shape} {first.dtype}; "
            "all frames must have the same size and type."
        )
    if frame.dtype.kind == "f" and not np.isfinite(frame).all():
        raise InputError(f"{name} has NaN or infinite pixels; fill them first, for example by np.nan_to_num.")
    return frame
