"""The warm start in a video: the flow of the pair before, carried along its own motion, is a second guess."""

import cv2
import numpy as np

WINDOW = 9  # pixels a side, over which a guess is judged
BETTER, NOISE = 0.8, 0.3  # the carried flow is taken where it fits so many times better, beyond so many gray levels
LARGEST = 8.0  # gray levels: what is hidden or has an edge beside it counts no more than that


def carried(flow: np.ndarray) -> np.ndarray:
    """A flow (2,H,W) at the places where it ends; NaN where nothing arrives."""
    height, width = flow.shape[1:]
    rows, columns = np.indices((height, width), np.float32)
    ends = np.rint(rows + flow[1]), np.rint(columns + flow[0])
    inside = (ends[0] >= 0) & (ends[0] < height) & (ends[1] >= 0) & (ends[1] < width)
    result = np.full_like(flow, np.nan)
    row, column = (end[inside].astype(np.int64) for end in ends)
    result[:, row, column] = flow[:, inside]
    return result


def better_of(gray1: np.ndarray, gray2: np.ndarray, flow: np.ndarray, guess: np.ndarray) -> np.ndarray:
    """The flow (2,H,W), replaced by the guess where the gray images (H,W) fit that clearly better; NaN is no guess.

    Behind a cut, or where a thing has turned, the guess does not fit, so nothing is carried over.
    """
    known = np.isfinite(guess[0])
    gradients = gradients_of(gray1)
    unfit, other = (misfit(gradients, gray2, each) for each in (flow, np.where(known, guess, 0)))
    return np.where(known & (other + NOISE < BETTER * unfit), guess, flow)


def gradients_of(gray: np.ndarray) -> list[np.ndarray]:
    """Across and down, in gray levels a pixel."""
    return [cv2.Sobel(gray, cv2.CV_32F, 1 - down, down, ksize=3, scale=1 / 8) for down in (0, 1)]


def misfit(gradients1: list[np.ndarray], gray2: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """How far the gradients of image 2 along a flow are from those of image 1, around each pixel."""
    rows, columns = np.indices(gray2.shape, np.float32)
    seen = cv2.remap(gray2, columns + flow[0], rows + flow[1], cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE)
    pairs = zip(gradients1, gradients_of(seen), strict=True)
    across, down = (np.minimum(np.abs(one - other), LARGEST) for one, other in pairs)
    return cv2.blur(across + down, (WINDOW, WINDOW))
