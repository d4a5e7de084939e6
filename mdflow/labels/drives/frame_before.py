"""Labels for pixels that leave the frame or get hidden, from the frame before (SMURF, Stone et al., CVPR 2021).

SMURF fits a small network to each frame. In a rigid scene geometry does the same: the flow to the frame before gives
each pixel a projective depth, and the next camera is fitted where both neighbouring frames show a pixel.
"""

import cv2
import numpy as np

from mdflow.labels.drives.fitting import corrected, robust_solution
from mdflow.labels.labels import LabelledPair, Origin
from mdflow.ops.arrays import length, pixel_grid, sampled, stays_inside

SAMPLES = 4000  # pixels of a frame, about, that the cameras are fitted to
ENOUGH = 0.1  # of a frame's pixels must be visible in both other frames
# A pair is rigid if this share of those pixels is foretold within so many pixels, plus a share of their motion.
RIGID, WITHIN, WITHIN_SHARE = 0.65, 0.5, 0.05
NEAREST = 0.3  # of its distance that a point is taken to keep from one frame to the next


def from_frame_before(pair: LabelledPair) -> LabelledPair:
    """The stage that labels what the pair's other frame hides."""
    for (start, end), labels in pair.labels.items():
        before, motion = 2 * start - end, pair.motion
        recedes = motion and (end - start) * motion.speed < 0  # then hardly anything gets hidden
        if before in pair.images and pair.both_ways and not recedes:
            back, forth = pair.both_ways(pair.images[start], pair.images[before])
            shown = visible(pair.flows[start, end], pair.flows[end, start])
            guess, taken = hidden_flow(back, visible(back, forth), pair.flows[start, end], shown)
            pair = pair.with_labels((start, end), labels.replaced(taken & labels.own(), guess, Origin.FRAME_BEFORE))
    return pair


def visible(flow: np.ndarray, back: np.ndarray) -> np.ndarray:
    """The pixels whose flow (H,W,2) stays in the frame and comes `back`, within 0.7 pixels or 4.5 %."""
    back = sampled(back, flow)
    return np.asarray(stays_inside(flow) & (length(flow + back) < np.hypot(0.7, 0.045 * length(flow))))


def hidden_flow(
    flow10: np.ndarray, visible10: np.ndarray, flow12: np.ndarray, visible12: np.ndarray
) -> tuple[np.ndarray, np.ndarray]:
    """A flow (H,W,2) from frame 1 to frame 2, and the mask of the pixels for which it is better than `flow12`.

    Those are the pixels that frame 0 shows and frame 2 does not. There are none if the scene is not rigid.
    """
    both = visible10 & visible12
    guess = rigid_flow(flow10, flow12, both) if both.mean() >= ENOUGH else None
    if guess is None or (length(guess - flow12) < WITHIN + WITHIN_SHARE * length(flow12))[both].mean() < RIGID:
        return flow12, np.zeros_like(both)
    guess = corrected(guess, flow12, both)
    return guess, visible10 & ~(visible12 & stays_inside(guess))


def rigid_flow(flow10: np.ndarray, flow12: np.ndarray, both: np.ndarray) -> np.ndarray | None:
    """The flow to frame 2 that a rigid scene with this flow to frame 0 has; None if no cameras fit `both` flows."""
    unit, step = max(both.shape) / 2, max(int((both.size / SAMPLES) ** 0.5), 1)
    grid = (pixel_grid(both.shape) - np.array(both.shape[::-1], np.float32) / 2) / unit
    earlier = grid + flow10 / unit
    chosen = tuple(step * one for one in np.nonzero(both[::step, ::step]))
    if len(chosen[0]) < 12 or (found := with_depth(grid, earlier, chosen, WITHIN / unit)) is None:
        return None
    points, own_motion = found
    # What the rigid scene does not explain is a thing's own motion, which goes on as it was.
    known, later = points[chosen].astype(float), (grid + flow12 / unit)[chosen] - own_motion[chosen]
    terms = np.zeros((len(known), 2, 11))
    terms[:, 0, :4] = terms[:, 1, 4:8] = known
    terms[..., 8:] = -later[..., None] * known[:, None, :3]
    camera = np.append(robust_solution(terms, later, (WITHIN + WITHIN_SHARE * length(flow12[chosen])) / unit / 2), 1)
    x, y, distance = cv2.split(cv2.transform(points, camera.reshape(3, 4)))
    return np.asarray(unit * (np.dstack([x, y]) / distance.clip(NEAREST)[..., None] + own_motion - grid))


def with_depth(
    grid: np.ndarray, earlier: np.ndarray, chosen: tuple[np.ndarray, ...], tolerance: float
) -> tuple[np.ndarray, np.ndarray] | None:
    """Each pixel as (x, y, projective depth, 1), and its motion (H,W,2) since frame 0 across the epipolar line."""
    fundamental = cv2.findFundamentalMat(grid[chosen], earlier[chosen], cv2.USAC_FAST, tolerance)[0]
    if fundamental is None:
        return None
    epipole = np.linalg.svd(fundamental)[0][:, 2]
    # Of all planes that the two views allow, depth is counted from the one whose homography is nearest to no motion.
    plane = np.cross(epipole, fundamental.T).T
    plane = plane * np.trace(plane) / np.square(plane).sum() + np.outer(epipole, epipole)
    ones, epipole = np.ones_like(grid[..., :1]), epipole.astype(np.float32)
    on_plane = cv2.transform(grid, plane)
    parallax, line = earlier * on_plane[..., 2:] - on_plane[..., :2], epipole[:2] - earlier * epipole[2]
    depth = (parallax[..., :1] * line[..., :1] + parallax[..., 1:] * line[..., 1:]) / (
        np.square(length(line)[..., None]) + 1e-4
    )
    seen = on_plane + depth * epipole
    return np.dstack([grid, depth, ones]), seen[..., :2] / seen[..., 2:].clip(NEAREST) - earlier
