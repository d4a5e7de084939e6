"""How a camera that travels over flat ground has turned and advanced between two frames.

Coordinates are counted from the middle of the frame, in frame widths, so that they hold at every size of the video.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache

import cv2
import numpy as np

from mdflow._labels.fitting import robust_solution
from mdflow.ops._arrays import length, pixel_grid, sampled

Point = tuple[float, float]

PIXELS = 640 * 360  # at most, of the frames in which corners are tracked; frames are compared on cells of 2×2 of them
FOCAL = 0.7  # frame widths. Cameras on vehicles have 0.5 to 1, and an error only tilts the fitted ground a little.
LENS = np.diag([FOCAL, FOCAL, 1])
TOLERANCE = 0.3 / 640  # of a track
CORNERS, FEWEST = 600, 30
NOISE = 1.5  # gray levels by which a codec's copy of blank ground may match better than the true motion
LANES = 4  # camera heights to each side. Verges and barriers lie farther out, and would draw the speed up.
ADVANCES = np.geomspace(0.01, 0.55, 36)  # tried, as shares of the distance to the ground at the frame's lower edge
FINER, TILTS = np.geomspace(0.9, 1.1, 9), np.linspace(-0.06, 0.06, 7)


class Frame:
    """A frame (H,W,3) as the gray images that its motion is measured on."""

    def __init__(self, image: np.ndarray) -> None:
        gray, scale = cv2.cvtColor(image, cv2.COLOR_RGB2GRAY), min((PIXELS / image[..., 0].size) ** 0.5, 1)
        height, width = (max(round(scale * side / 2), 1) for side in gray.shape)
        self.gray = cv2.resize(gray, (2 * width, 2 * height), interpolation=cv2.INTER_AREA)
        self.cells = cv2.resize(gray.astype(np.float32), (width, height), interpolation=cv2.INTER_AREA)

    def shows(self, point: Point) -> bool:
        """Whether a point lies well within the frame."""
        height, width = self.cells.shape
        return abs(point[0]) < 0.4 and abs(point[1]) < 0.4 * height / width

    def slopes(self, focus: Point) -> np.ndarray:
        """Each cell's slopes (2,h,w) in gray levels, along its ray from the focus of expansion and across it."""
        rays = coordinates_of(self.cells.shape) - np.array(focus, np.float32)
        x, y = cv2.split(rays / (length(rays)[..., None] + 1e-9))
        across, down = cv2.Sobel(self.cells, -1, 1, 0) / 8, cv2.Sobel(self.cells, -1, 0, 1) / 8
        return np.array([across * x + down * y, across * y - down * x])

    def mismatch(self, other: "Frame", flow: np.ndarray) -> np.ndarray:
        """By how many gray levels each cell differs from where a flow of the cells leads, whatever the exposure."""
        apart = self.cells - sampled(other.cells, flow)
        return np.asarray(cv2.blur(np.abs(apart - cv2.blur(apart, (9, 9))), (3, 3)))


@lru_cache(maxsize=4)
def coordinates_of(shape: tuple[int, ...]) -> np.ndarray:
    """The coordinates (H,W,2) of each pixel of a frame; read-only."""
    points = (pixel_grid(shape) - (np.array(shape[::-1], np.float32) - 1) / 2) / shape[1]
    points.flags.writeable = False
    return np.asarray(points)


@dataclass(frozen=True)
class Motion:
    """A rotation, and an advance towards the `focus` of expansion, through which the horizon goes with slope `tilt`.

    `speed`: the share of its distance by which the ground comes nearer, one frame width below the horizon.
    """

    focus: Point
    rotation: tuple[float, ...] = (0, 0, 0)  # a rotation vector
    speed: float = 0
    tilt: float = 0

    @cached_property
    def horizon(self) -> np.ndarray:
        """The line (3,) whose product with (x, y, 1) is a point's depth below the horizon."""
        return np.array([-self.tilt, 1, self.tilt * self.focus[0] - self.focus[1]])

    def below(self, shape: tuple[int, ...]) -> np.ndarray:
        """How far each pixel (H,W) lies below the horizon."""
        return np.asarray(cv2.transform(coordinates_of(shape), self.horizon[None]))

    def homography(self) -> np.ndarray:
        """The ground plane's homography (3,3) to the next frame. A vehicle in a bend advances along the chord."""
        half = LENS @ cv2.Rodrigues(np.array(self.rotation, float) / 2)[0] @ np.linalg.inv(LENS)
        return np.asarray(half @ (np.eye(3) - self.speed * np.outer([*self.focus, 1], self.horizon)) @ half)

    def flow(self, shape: tuple[int, ...], backwards: bool = False) -> np.ndarray:
        """The ground's flow (H,W,2) in pixels of such a frame."""
        homography = np.linalg.inv(self.homography()) if backwards else self.homography()
        moved = cv2.perspectiveTransform(coordinates_of(shape), homography)
        return np.asarray((moved - coordinates_of(shape)) * shape[1])


class Tracks:
    """Two frames, and the corners that move between them: their `points` halfway (N,2), and their `flows` (N,2).

    `stands`: whether most corners stay where they are.
    """

    def __init__(self, one: Frame, two: Frame) -> None:
        self.one, self.two, self.stands = one, two, True
        self.points = self.flows = np.zeros((0, 2))
        if (start := cv2.goodFeaturesToTrack(one.gray, CORNERS, 0.003, 6)) is None:
            return
        end = cv2.calcOpticalFlowPyrLK(one.gray, two.gray, start, start.copy(), winSize=(13, 13), maxLevel=4)[0]
        back = cv2.calcOpticalFlowPyrLK(two.gray, one.gray, end, end.copy(), winSize=(13, 13), maxLevel=4)[0]
        height, width = one.gray.shape
        # Corners that stand still are on the bonnet or the windscreen, or a codec has copied them.
        moves = length(end - start) > TOLERANCE * width
        kept, self.stands = moves & (length(back - start) < 0.3), bool(moves.mean() < 0.5)
        self.points = ((start + end)[kept] - (width - 1, height - 1)) / 2 / width
        self.flows = (end - start)[kept] / width

    def focus(self) -> Point | None:
        """The focus of expansion, or of contraction, as far as these two frames alone tell."""
        if len(self.points) < FEWEST:
            return None
        ends = self.points - self.flows / 2, self.points + self.flows / 2
        essential = cv2.findEssentialMat(*ends, LENS, cv2.USAC_ACCURATE, 0.99, TOLERANCE, 200)[0]
        if essential is None:
            return None
        x, y, z = map(float, cv2.decomposeEssentialMat(essential[:3])[2].ravel())
        return (FOCAL * x / z, FOCAL * y / z) if z else None

    def derotated(self, focus: Point) -> tuple[Motion, np.ndarray, np.ndarray]:
        """The rotation after which the corners move along the rays from a focus; their flows along and across these."""
        (x, y), rays = self.points.T, self.points - focus
        rays = rays / (length(rays)[:, None] + 1e-9)
        normals = rays[:, ::-1] * (-1, 1)
        by_axis = np.array([[-x * y / FOCAL, FOCAL + x * x / FOCAL, -y], [-FOCAL - y * y / FOCAL, x * y / FOCAL, x]])
        terms, across = np.einsum("nc,ckn->nk", normals, by_axis), (self.flows * normals).sum(1)
        rotation = robust_solution(terms[:, None], across[:, None], TOLERANCE)
        left = self.flows - np.einsum("ckn,k->nc", by_axis, rotation)
        return Motion(focus, tuple(rotation)), (left * rays).sum(1), (left * normals).sum(1)

    def explained(self, motion: Motion, unmoved: np.ndarray) -> np.ndarray:
        """For each cell the gray levels of change that the ground's motion explains, beside its `unmoved` mismatch.

        The cells are those of the frame that is nearer to the ground, all of which the other frame shows too.
        """
        near, far = (self.two, self.one) if motion.speed > 0 else (self.one, self.two)
        flow = motion.flow(near.cells.shape, backwards=motion.speed > 0)
        return np.asarray((unmoved - 2 * near.mismatch(far, flow) - NOISE / 3).clip(0, 8))

    def unmoved(self, motion: Motion) -> np.ndarray:
        """The mismatch of those cells if the camera only turned, or did not move at all."""
        near, far = (self.two, self.one) if motion.speed > 0 else (self.one, self.two)
        rotation = replace(motion, speed=0).flow(near.cells.shape, backwards=motion.speed > 0)
        return np.asarray(np.minimum(near.mismatch(far, rotation), near.mismatch(far, 0 * rotation)))


def with_speed(pairs: Sequence[Tracks], motions: Sequence[Motion]) -> tuple[list[Motion], float]:
    """The motions of pairs in a row with the one speed that explains most of the lanes' change; and how much that is.

    A single pair may show nothing but blank asphalt, or match the wrong dash of a line. The given speeds have the sign.
    """
    shape, level = pairs[0].one.cells.shape, motions[0]
    below, unmoved = level.below(shape), [tracks.unmoved(one) for tracks, one in zip(pairs, motions, strict=True)]
    lanes = (np.abs(coordinates_of(shape)[..., 0] - level.focus[0]) < LANES * below) & (below > 0.1 * below.max())

    def gain(values: tuple[float, float]) -> float:
        tried = (replace(motion, speed=values[0], tilt=values[1]) for motion in motions)
        return float(np.mean([each[lanes].mean() for each in map(Tracks.explained, pairs, tried, unmoved)]))

    speed, tilt = max(((level.speed * advance / below.max(), 0.0) for advance in ADVANCES), key=gain)
    speed, tilt = max(((speed * times, tilt) for times in FINER), key=gain)
    speed, tilt = max(((speed, one) for one in TILTS), key=gain)
    return [replace(motion, speed=float(speed), tilt=float(tilt)) for motion in motions], gain((speed, tilt))
