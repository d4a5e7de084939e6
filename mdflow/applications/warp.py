"""Backward warping of NumPy images."""

from typing import Literal, overload

import cv2
import numpy as np

from mdflow.data.limits import check_pixels
from mdflow.errors import InputError

LONGEST_SIDE = 32766  # of cv2.remap
REMAP_TYPES = (np.uint8, np.uint16, np.float32)
LINES = 64  # rows and columns that tell labels from a picture
RAMPS = 0.25  # the share of changes along a line that another one follows at once; in photographs it is above a half
FEW_VALUES, REPEATED = 32, 16  # a speckled map has up to so many classes, each on so many pixels on average


@overload
def warp(
    image2: np.ndarray, flow: np.ndarray, *, labels: bool | None = None, return_outside: Literal[False] = False
) -> np.ndarray: ...
@overload
def warp(
    image2: np.ndarray, flow: np.ndarray, *, labels: bool | None = None, return_outside: Literal[True]
) -> tuple[np.ndarray, np.ndarray]: ...
def warp(
    image2: np.ndarray, flow: np.ndarray, *, labels: bool | None = None, return_outside: bool = False
) -> np.ndarray | tuple[np.ndarray, np.ndarray]:
    """Image 2 at the place of image 1: its values at x + flow(x), zero beyond its border.

    image2: (H,W) or (H,W,C), whose type and shape the result has. flow: (H,W,2), (dx, dy) in pixels from image 1 to
    image 2. A picture is sampled bilinearly, and a map of `labels` at the nearest pixel, so that no classes are mixed.
    By default, booleans and integers of 32 or 64 bits are labels, floats are none, and other integers are labels if
    they form flat regions or have few values. With `return_outside` also a mask (H,W), True where the flow leaves the
    frame. Holes in the image (NaN or infinite) keep their size. Raises InputError for other shapes, and for NaN in the
    flow.
    """
    image2, flow = np.asarray(image2), np.asarray(flow)
    _check(image2, flow)
    places = targets(flow.astype(np.float32, copy=False))
    warped = (_nearest if (_holds_labels(image2) if labels is None else labels) else _bilinear)(image2, places)
    return (warped, ~inside(places, image2)) if return_outside else warped


def _holds_labels(image: np.ndarray) -> bool:
    """Whether an image is a map of classes. A flat drawing passes for one too, and loses little by it."""
    if image.dtype.kind in "bf" or image.itemsize > 2:
        return image.dtype.kind != "f"
    pixels = np.atleast_3d(image)
    lines = [one[:: max(len(one) // LINES, 1)] for one in (pixels, pixels.swapaxes(0, 1))]
    changes = [(one[:, 1:] != one[:, :-1]).any(axis=2) for one in lines]
    if sum((one[:, 1:] & one[:, :-1]).sum() for one in changes) < RAMPS * sum(one.sum() for one in changes):
        return True
    values = np.union1d(*lines)
    return len(values) <= min(FEW_VALUES, pixels[..., 0].size // REPEATED)


def _nearest(image: np.ndarray, places: np.ndarray) -> np.ndarray:
    """The values at the nearest pixels, exactly, of any type."""
    x, y = np.floor(places + 0.5).clip(-1, image.shape[1::-1]).astype(np.intp).transpose(2, 0, 1)
    return np.pad(image, [(0, 1), (0, 1), (0, 0)][: image.ndim])[y, x]  # the index -1 finds the zeros too


def _bilinear(image: np.ndarray, places: np.ndarray) -> np.ndarray:
    """The interpolated values, in the image's own type and shape."""
    pixels = np.atleast_3d(image if image.dtype in REMAP_TYPES else image.astype(np.float64))
    fours = (pixels[..., first : first + 4] for first in range(0, pixels.shape[2], 4))
    warped = np.dstack([_sample_with_holes(channels, places) for channels in fours])
    if warped.dtype.kind != image.dtype.kind:
        warped = np.rint(warped)
    return warped.astype(image.dtype, copy=False).reshape(image.shape)


def _sample_with_holes(image: np.ndarray, places: np.ndarray) -> np.ndarray:
    """A hole where the nearest pixel is one, elsewhere the weighted mean of the finite neighbours."""
    if image.dtype.kind != "f" or not (holes := ~np.isfinite(image)).any():
        return sample(image, places, cv2.BORDER_CONSTANT)
    sums = sample(np.where(holes, 0, image), places, cv2.BORDER_CONSTANT)
    weights = 1 - sample(holes.astype(image.dtype), places, cv2.BORDER_CONSTANT)
    nearest = _nearest(image, places).reshape(sums.shape)
    return np.divide(sums, weights, out=nearest, where=np.isfinite(nearest))


def _check(image2: np.ndarray, flow: np.ndarray) -> None:
    if flow.ndim != 3 or flow.shape[2] != 2 or flow.dtype.kind not in "if":
        raise InputError(
            f"Expected an image and then a flow (H,W,2), got a flow of {flow.shape} {flow.dtype}; "
            "for tensors use mdflow.ops.geometry.warp."
        )
    if image2.ndim > 3 or image2.shape[:2] != flow.shape[:2] or image2.dtype.kind not in "buif":
        raise InputError(
            f"Expected an image (H,W) or (H,W,C) of the flow's size {flow.shape[:2]}, got {image2.shape} "
            f"{image2.dtype}; if you resize the flow, scale its vectors too."
        )
    require_size(image2)
    if not np.isfinite(flow).all():
        raise InputError("The flow has NaN or infinite vectors; fill them first, for example by np.nan_to_num.")


def require_size(image: np.ndarray) -> None:
    """Raise InputError for an image that `sample` cannot take."""
    if not image.size or max(image.shape[:2]) > LONGEST_SIDE:
        raise InputError(f"Expected an image of 1 to {LONGEST_SIDE} pixels a side, got {image.shape}; resize it.")
    check_pixels(image.shape[1], image.shape[0], "The image")


def targets(flow: np.ndarray) -> np.ndarray:
    """The places (H,W,2) at which the vectors of a flow end."""
    places = flow.copy()
    places[..., 0] += np.arange(flow.shape[1], dtype=np.float32)
    places[..., 1] += np.arange(flow.shape[0], dtype=np.float32)[:, None]
    return places


def sample(image: np.ndarray, places: np.ndarray, border: int = cv2.BORDER_REPLICATE) -> np.ndarray:
    """Bilinear values of an image at places (h,w,2), each (x, y)."""
    if len(places) > LONGEST_SIDE:
        return np.concatenate([sample(image, half, border) for half in np.array_split(places, 2)])
    places = places.astype(np.float32, copy=False)
    return cv2.remap(image, places, None, cv2.INTER_LINEAR, borderMode=border)  # type: ignore[call-overload]


def inside(places: np.ndarray, image: np.ndarray, margin: float = 0) -> np.ndarray:
    """Which places (...,2) are at most `margin` beyond the centres of an image's outermost pixels."""
    x, y, (height, width) = places[..., 0], places[..., 1], image.shape[:2]
    return (x >= -margin) & (x <= width - 1 + margin) & (y >= -margin) & (y <= height - 1 + margin)
