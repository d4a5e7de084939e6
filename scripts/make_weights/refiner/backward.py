"""The way from image 2 to image 1, as a second opinion for the review. Flows are (2,h,w), in cells."""

from collections.abc import Sequence

import cv2
import numpy as np
import torch

from mdflow.inference.core.preset import backward_network
from mdflow.inference.refiner.carrying import carried


def sketch_back(images: Sequence[np.ndarray]) -> np.ndarray:
    """LadderFlow's flow from the second of two images (H,W,4) to the first, on cells of 2×2 pixels."""
    network, (height, width) = backward_network(), images[0].shape[:2]
    rims = 0, -height % network.stride, 0, -width % network.stride
    padded = [cv2.copyMakeBorder(cv2.cvtColor(one, cv2.COLOR_RGBA2RGB), *rims, cv2.BORDER_REPLICATE) for one in images]
    first, second = (torch.from_numpy(one).permute(2, 0, 1)[None].float().div_(255) for one in padded)
    with torch.no_grad(), torch.autocast("cpu", enabled=False):
        flow = network.sketch(second, first)
    return np.ascontiguousarray(flow.numpy()[0, :, : -(-height // 2), : -(-width // 2)])


def inverse(flow: np.ndarray, otherwise: np.ndarray) -> np.ndarray:
    """The flow that leads back; `otherwise` where nothing arrives at a cell or at a third of its neighbours."""
    back = -carried(flow)
    reached = np.isfinite(back[0])
    near = cv2.blur(reached.astype(np.float32), (3, 3))
    around = np.stack([cv2.blur(plane, (3, 3)) for plane in np.where(reached, back, 0)]) / np.maximum(near, 0.3)
    return np.where(reached, back, np.where(near > 0.3, around, otherwise))
