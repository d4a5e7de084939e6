"""A camera's motion, added to a pair that has none or always the same.

From such footage alone a network learns where its blank surfaces go, instead of finding it out from what lies around.
"""

import cv2
import numpy as np

from mdflow.data.sample import Sample
from mdflow.ops.arrays import pixel_grid
from mdflow.synthetic.motion import placed

PACES = 1.0, 12.0  # pixels: the slowest and the fastest standard deviation of a pan


def camera(image: np.ndarray, rng: np.random.Generator) -> np.ndarray:
    """An affine map (2,3) of the image: a pan, and turns and zooms that move its border by about half as much."""
    sides, pace = np.array(image.shape[1::-1]), np.exp(rng.uniform(*np.log(PACES)))
    return placed(np.eye(2) + rng.normal(0, pace / max(sides), (2, 2)), sides / 2, sides / 2 + rng.normal(0, pace, 2))


def followed(flow: np.ndarray, onwards: np.ndarray) -> np.ndarray:
    """The flow (H,W,2) whose ends are moved on by an affine map."""
    places = pixel_grid(flow.shape[:2])
    return cv2.transform(places + flow, onwards) - places


def filmed(pair: Sample, rng: np.random.Generator) -> Sample:
    """A labelled pair whose camera has moved on before frame 2; beyond its border that is mirrored."""
    assert pair.flow12 is not None  # it is labelled
    onwards, size = camera(pair.image2, rng), pair.image2.shape[1::-1]
    image = cv2.warpAffine(pair.image2, onwards, size, flags=cv2.INTER_CUBIC, borderMode=cv2.BORDER_REFLECT)
    return Sample(pair.name, pair.image1, image, flow12=followed(pair.flow12, onwards), valid1=pair.known1)
