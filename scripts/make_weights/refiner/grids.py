"""Images and flows on coarser cells, and the motion of the camera in a flow."""

import cv2
import numpy as np

SAMPLES = 400  # cells that say how the camera moves


def halved(image: np.ndarray) -> np.ndarray:
    """An image at half its size. Unblurred, fine patterns would turn into coarse ones that move otherwise."""
    return shrunk(cv2.GaussianBlur(image, (3, 3), 0, borderType=cv2.BORDER_REPLICATE), 2)


def shrunk(image: np.ndarray, times: int) -> np.ndarray:
    """The means of squares with sides of a power of two; the last row and column are repeated to fill theirs."""
    for _ in range(times.bit_length() - 1):
        below, right = image.shape[0] % 2, image.shape[1] % 2
        if below or right:
            image = cv2.copyMakeBorder(image, 0, below, 0, right, cv2.BORDER_REPLICATE)
        image = cv2.resize(image, None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA)
    return image


def affine_flow(model: np.ndarray, size: tuple[int, ...]) -> np.ndarray:
    """The flow (2,h,w) of a `camera_model`."""
    corner, across, downwards = model[..., None, None]
    down, right = (np.arange(side, dtype=np.float32) for side in size)
    return corner + across * right + downwards * down[:, None]


def camera_model(flow: np.ndarray) -> np.ndarray:
    """The factors (3,2) of 1, column and row in `camera_motion`, by reweighted least squares."""
    step = max(int((flow[0].size / SAMPLES) ** 0.5), 1)
    down, right = (np.linspace(-1, 1, side, dtype=np.float32) for side in flow.shape[1:])
    places = np.stack(np.broadcast_arrays(1.0, right[::step], down[::step, None])).reshape(3, -1)
    motions = flow[:, ::step, ::step].reshape(2, -1)
    off = motions - np.median(motions, axis=1, keepdims=True)
    for power in (1, 1, 1, 2, 2, 2):
        weighted = places / (1 + 20 * np.hypot(*off)) ** power
        weighted /= weighted[0].sum()
        model = np.linalg.solve(weighted @ places.T + 1e-6 * np.eye(3), weighted @ motions.T)
        off = motions - model.T @ places
    middle, across, downwards = model
    rows, columns = (max(side - 1, 1) / 2 for side in flow.shape[1:])
    return np.array([middle - across - downwards, across / columns, downwards / rows], np.float32)
