"""How a camera that travels over flat ground has turned and advanced between two frames.

Coordinates are counted from the middle of the frame, in frame widths, so that they hold at every size of the video.
"""

from dataclasses import dataclass, replace
from functools import lru_cache

import cv2
import numpy as np

from mdflow.labels.drives.fitting import robust_solution
from mdflow.labels.drives.road_network import View
from mdflow.ops.arrays import length, pixel_grid
from mdflow.synthetic.drives.rendering import Part

Point = tuple[float, float]

FOCAL = 0.7  # frame widths. Cameras on vehicles have 0.5 to 1, and an error changes a rotation's flow a little.
LENS = np.diag([FOCAL, FOCAL, 1])
LIKELY = 0.5  # the probability from which a pixel counts as showing a part
LEAST_SHARE = 0.03  # of a frame that must show ground, or scenery, for its flow to count
TOLERANCE, TOLERANCE_SHARE = 0.2 / 320, 0.1  # of the road network's flow: frame widths, plus a share of its length
APART = 0.25  # share of a flow by which another one may differ and still agree with it
ITERATIONS = 5  # of Gauss-Newton, for the focus of expansion


@lru_cache(maxsize=4)
def coordinates_of(shape: tuple[int, ...]) -> np.ndarray:
    """The coordinates (H,W,2) of each pixel of a frame; read-only."""
    points = (pixel_grid(shape) - (np.array(shape[::-1], np.float32) - 1) / 2) / shape[1]
    points.flags.writeable = False
    return np.asarray(points)


@dataclass(frozen=True)
class Motion:
    """A rotation, and an advance towards the `focus` of expansion, through which a level horizon goes.

    `speed`: the share of its distance by which the ground comes nearer, one frame width below the horizon.
    """

    focus: Point
    rotation: tuple[float, ...] = (0, 0, 0)  # a rotation vector
    speed: float = 0

    def reversed(self) -> Motion:
        """The motion back to the first frame."""
        return Motion(self.focus, tuple(-one for one in self.rotation), -self.speed)

    def below(self, shape: tuple[int, ...]) -> np.ndarray:
        """How far each pixel (H,W) lies below the horizon."""
        return np.asarray(coordinates_of(shape)[..., 1] - self.focus[1])

    def advance(self, view: View) -> float:
        """The share of its distance by which the ground at a view's lower edge comes nearer or recedes."""
        return abs(self.speed) * float(self.below(view.gray.shape).max())

    def half_rotation(self) -> np.ndarray:
        """The homography (3,3) of half of the rotation."""
        return np.asarray(LENS @ cv2.Rodrigues(np.array(self.rotation, float) / 2)[0] @ np.linalg.inv(LENS))

    def flow(self, shape: tuple[int, ...]) -> np.ndarray:
        """The ground's flow (H,W,2) in pixels of such a frame. A vehicle in a bend advances along the chord."""
        half, advance = self.half_rotation(), np.outer([*self.focus, 1], [0, self.speed, -self.speed * self.focus[1]])
        moved = cv2.perspectiveTransform(coordinates_of(shape), half @ (np.eye(3) - advance) @ half)
        return np.asarray((moved - coordinates_of(shape)) * shape[1])


def fitted_motion(view: View, focus: Point | None = None) -> Motion | None:
    """The motion that fits a view's flow; None unless it shows ground below a focus of expansion within the frame.

    The ground moves as a plane. Of other scenery the depth is not known, so only its flow across the rays counts.
    Without a `focus`, that is fitted too.
    """
    parts, width = view.parts[2::4, 2::4], view.gray.shape[1]
    is_ground = parts[..., Part.GROUND] > LIKELY
    if is_ground.mean() < LEAST_SHARE:
        return None
    chosen = is_ground | (parts[..., Part.SCENERY] > LIKELY)
    flows, is_ground = view.flow[2::4, 2::4][chosen].astype(float) / width, is_ground[chosen]
    points = coordinates_of(view.gray.shape)[2::4, 2::4][chosen] + flows / 2
    tolerance, found = TOLERANCE + TOLERANCE_SHARE * length(flows), np.zeros(4)
    at = np.array(focus or (0, points[is_ground, 1].min()))

    def residuals(centre: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        terms, values = linear_model(points, flows, is_ground, centre)
        return terms, values - terms @ found

    for iteration in range(1 if focus else 1 + ITERATIONS):
        terms, left = residuals(at)
        if iteration:  # the focus is found by the residuals' slopes
            slopes = [(left - residuals(at + step)[1]) / 1e-4 for step in 1e-4 * np.eye(2)]
            terms = np.dstack([terms, *slopes])
        change = robust_solution(terms / tolerance[:, None, None], left / tolerance[:, None], 1)
        found, at = found + change[:4], at + (change[4:] if iteration else 0)
    (*rotation, speed), (x, y) = found.tolist(), at.tolist()
    is_ahead = abs(x) < 0.5 and y > -len(view.gray) / width / 2 and np.median(points[is_ground, 1]) > y
    return Motion((x, y), tuple(rotation), speed) if is_ahead else None


def of_world(view: View) -> np.ndarray:
    """The mask of a view's ground and scenery."""
    return np.asarray(view.parts[..., Part.GROUND] + view.parts[..., Part.SCENERY] > LIKELY)


def is_still(flows: np.ndarray, tolerance: float) -> bool:
    """Whether three quarters of flows (N,2) are shorter than a tolerance."""
    return bool(4 * (length(flows) > tolerance).sum() <= len(flows))


def stands(view: View) -> bool:
    """Whether a view's ground and scenery stay where they are."""
    return is_still(view.flow[of_world(view)], TOLERANCE * view.gray.shape[1])


def has_parallax(view: View, other: np.ndarray) -> bool:
    """Whether a view's scenery moves to the `other` gray cells, and not with the ground by one pan, roll and zoom.

    DIS says how they move, since the road network would take a zoom over a road, or its traffic, for a drive.
    """
    grays = (gray.astype(np.uint8) for gray in (view.gray, other))
    flow = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM).calc(*grays, None)  # type: ignore[call-overload]
    is_scenery = view.parts[..., Part.SCENERY] > LIKELY
    if is_scenery.mean() > LEAST_SHARE and is_still(flow[is_scenery], TOLERANCE / 2 * view.gray.shape[1]):
        return False
    points, flows = (one[of_world(view)] @ (1, 1j) for one in (coordinates_of(view.gray.shape), flow))
    left = flows - np.polyval(np.polyfit(points, flows, 1), points)
    return bool(np.abs(left).mean() > APART * np.abs(flows).mean())


def agreement(view: View, motion: Motion) -> float:
    """The share of a view's ground whose flow is that of a motion, give or take APART of what its advance causes."""
    is_ground, plane = view.parts[..., Part.GROUND] > LIKELY, motion.flow(view.gray.shape)
    advance = length(plane - replace(motion, speed=0).flow(view.gray.shape))
    return float((length(view.flow - plane) < APART * advance)[is_ground].sum() / max(int(is_ground.sum()), 1))


def linear_model(
    points: np.ndarray, flows: np.ndarray, is_ground: np.ndarray, focus: np.ndarray
) -> tuple[np.ndarray, np.ndarray]:
    """Terms (N,2,4) and values (N,2) of flows (N,2) at their halfway points, along the rays from a focus and across.

    The unknowns are the rotation and the speed.
    """
    (x, y), rays = points.T, points - focus
    turning = np.array([[-x * y / FOCAL, FOCAL + x * x / FOCAL, -y], [-FOCAL - y * y / FOCAL, x * y / FOCAL, x]])
    advancing = rays * rays[:, 1:]
    along = rays / (length(rays)[:, None] + 1e-9)
    axes = np.stack([along * is_ground[:, None], along[:, ::-1] * (-1, 1)], 1)
    return axes @ np.dstack([turning.transpose(2, 0, 1), advancing]), (axes @ flows[..., None])[..., 0]
