"""Fits that outliers do not draw away, and the correction of a fitted flow by the labels around it."""

import cv2
import numpy as np

from mdflow.ops.arrays import length

NARROWING = 16, 8, 4, 2, 1, 1, 1  # times the tolerance, in each iteration
CELLS, REACH = 80, 1.5  # across the frame's longer side; the deviation in such cells of the blur that spreads residuals


def robust_solution(terms: np.ndarray, values: np.ndarray, tolerance: np.ndarray | float) -> np.ndarray:
    """The x (K,) with terms (N,M,K) @ x near values (N,M), by reweighted least squares with Cauchy's weights."""
    weights, unknowns = np.ones(len(terms)), terms.shape[-1]
    for times in NARROWING:
        weighted = (terms * weights[:, None, None]).reshape(-1, unknowns).T
        found = np.linalg.lstsq(weighted @ terms.reshape(-1, unknowns), weighted @ values.ravel(), rcond=1e-12)[0]
        weights = 1 / (1 + np.square(terms @ found - values).sum(1) / np.square(times * tolerance))
    return np.asarray(found)


def corrected(model: np.ndarray, flow: np.ndarray, trusted: np.ndarray) -> np.ndarray:
    """A model's flow (H,W,2) plus its nearby residuals from the `trusted` pixels of a measured flow."""
    residual, (height, width) = flow - model, trusted.shape
    weight = trusted / (1 + np.square(length(residual) / (1 + 0.1 * length(flow))))
    cells = [max(round(CELLS * side / max(height, width)), 1) for side in (width, height)]
    sums = cv2.resize(np.dstack([residual * weight[..., None], weight]), cells, interpolation=cv2.INTER_AREA)
    sums = cv2.GaussianBlur(sums, (0, 0), REACH)
    return np.asarray(model + cv2.resize(sums[..., :2] / (sums[..., 2:] + 0.05), (width, height)))
