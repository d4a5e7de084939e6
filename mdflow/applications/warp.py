"""Backward warping of NumPy images."""

from typing import Literal, overload

import cv2
import numpy as np

from mdflow.data.limits import check_pixels
from mdflow.errors import InputError

LONGEST_SIDE = 32766  # of cv2.remap
REMAP_TYPES = (np.uint8, np.uint16, np.float32)


@overload
def warp(image2: np.ndarray, flow: np.ndarray, *, return_outside: Literal[False] = False) -> np.ndarray: ...
@overload
def warp(image2: np.ndarray, flow: np.ndarray, *, return_outside: Literal[True]) -> tuple[np.ndarray, np.ndarray]: ...
def warp(
    image2: np.ndarray, flow: np.ndarray, *, return_outside: bool = False
) -> np.ndarray | tuple[np.ndarray, np.ndarray]:
    """Image 2 at the place of image 1: its values at x + flow(x), bilinear, zero beyond its border.

    image2: (H,W) or (H,W,C), whose type and shape the result has. flow: (H,W,2), (dx, dy) in pixels from image 1 to
    image 2; round it for labels, which must not be mixed. With `return_outside` also a mask (H,W), True where the flow
    leaves the frame. Holes in the image (NaN or infinite) keep their size. Raises InputError for other shapes, and for
    NaN in the flow.
    """
    image2, flow = np.asarray(image2), np.asarray(flow)
    _check(image2, flow)
    places = targets(flow.astype(np.float32, copy=False))
    pixels = np.atleast_3d(image2 if image2.dtype in REMAP_TYPES else image2.astype(np.float64))
    fours = (pixels[..., first : first + 4] for first in range(0, pixels.shape[2], 4))
    warped = np.dstack([_sample_with_holes(channels, places) for channels in fours])
    if warped.dtype.kind != image2.dtype.kind:
        warped = np.rint(warped)
    warped = warped.astype(image2.dtype, copy=False).reshape(image2.shape)
    return (warped, ~inside(places, image2)) if return_outside else warped


def _sample_with_holes(image: np.ndarray, places: np.ndarray) -> np.ndarray:
    """A hole where the nearest pixel is one, elsewhere the weighted mean of the finite neighbours."""
    if image.dtype.kind != "f" or not (holes := ~np.isfinite(image)).any():
        return sample(image, places, cv2.BORDER_CONSTANT)
    sums = sample(np.where(holes, 0, image), places, cv2.BORDER_CONSTANT)
    weights = 1 - sample(holes.astype(image.dtype), places, cv2.BORDER_CONSTANT)
    x, y = np.floor(places + 0.5).transpose(2, 0, 1)  # OpenCV rounds halves to even, which skips every other pixel
    nearest = cv2.remap(image, x, y, cv2.INTER_NEAREST)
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
