"""Refinement behind a network: its flow brought nearer to what the two images show.

A network's flow is right to a pixel or a part of one and blurred at edges, since it is made at a quarter of the size. A
few steps of a variational method from there, at half and at full size, cost a part of what OpenCV's DIS flow does
and take away a tenth to a half of the error, most where motion is small.
"""

import cv2
import numpy as np

from mdflow.kernels.core_library import has_core
from mdflow.kernels.variational import refine_flow

SMALLEST = 16  # pixels a side: smaller images are left as they are
SWEEPS = 10
POINTS_AT_HALF = 2


def refine(image1: np.ndarray, image2: np.ndarray, flow: np.ndarray, points: int = 1) -> np.ndarray:
    """The flow (H,W,2) of two images (H,W,3), RGB as uint8 or as float32 in [0,1], refined.

    `points`: how often the equations are made anew from the flow so far, at full size; 2 are a little better and take a
    third longer.
    """
    planes = refine_planes(gray_levels(image1), gray_levels(image2), flow.transpose(2, 0, 1), points)
    return np.ascontiguousarray(planes.transpose(1, 2, 0))


def gray_levels(image: np.ndarray) -> np.ndarray:
    """RGB (H,W,3), uint8 or float32 in [0,1], as gray (H,W) float32 of 0 to 255."""
    if image.dtype == np.uint8:
        return cv2.cvtColor(image, cv2.COLOR_RGB2GRAY).astype(np.float32)
    return 255 * cv2.cvtColor(np.ascontiguousarray(image), cv2.COLOR_RGB2GRAY)


def refine_planes(gray1: np.ndarray, gray2: np.ndarray, flow: np.ndarray, points: int = 1) -> np.ndarray:
    """As `refine`, of gray images (H,W) float32 of 0 to 255 and a flow (2,H,W) in pixels."""
    for times, repeated in ((2, POINTS_AT_HALF), (1, points)):
        size = tuple(-(-side // times) for side in gray1.shape)
        if min(size) < SMALLEST:
            continue
        start = resized(flow, size)
        images = resized(gray1, size), resized(gray2, size)
        found = solve(*images, start, repeated)
        # At half the size only the difference counts: what the flow has of finer detail stays.
        flow = found if times == 1 else flow + resized(found - start, gray1.shape)
    return flow


def resized(maps: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """An image (H,W), or a flow (2,H,W) with its lengths, at another size."""
    if maps.shape[-2:] == size:
        return maps
    if maps.ndim == 3:
        factors = size[1] / maps.shape[2], size[0] / maps.shape[1]
        return np.stack(
            [resized(plane, size) * np.float32(factor) for plane, factor in zip(maps, factors, strict=True)]
        )
    way = cv2.INTER_AREA if size[0] < maps.shape[0] else cv2.INTER_LINEAR
    return cv2.resize(np.ascontiguousarray(maps), size[::-1], interpolation=way)


def solve(gray1: np.ndarray, gray2: np.ndarray, flow: np.ndarray, points: int) -> np.ndarray:
    """A flow (2,h,w) refined. Without the core OpenCV does it, twice as slowly for two thirds of the gain."""
    if has_core():
        return refine_flow(gray1, gray2, flow, points, SWEEPS)
    refinement = cv2.VariationalRefinement_create()
    refinement.setFixedPointIterations(points)
    refinement.setAlpha(10)
    images = (np.clip(np.rint(gray), 0, 255).astype(np.uint8) for gray in (gray1, gray2))
    found = refinement.calc(*images, np.ascontiguousarray(flow.transpose(1, 2, 0)))
    return np.ascontiguousarray(found.transpose(2, 0, 1))
