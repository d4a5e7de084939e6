"""The ground's speed, and the focus of expansion, as the frames themselves show them.

The difference of two frames has nothing of what stands still before the lens: reflections, dirt, printed text, and
blocks that a codec has copied. What is left of the road moves as its plane does. So the right motion is the one under
which each difference correlates best with the next one.
"""

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.labels.drives.ego_motion import Motion, Point, agreement, coordinates_of
from mdflow.labels.drives.road_network import View
from mdflow.synthetic.drives.rendering import Part

POINTS = 1000  # cells of the ground with the largest change, which are compared
LANES = 2.5  # camera heights to each side. Verges and barriers lie farther out, and would draw the speed up.
ADVANCES = np.geomspace(0.01, 0.6, 100)  # tried, as shares of the distance to the ground at the frame's lower edge
CONFIRMED = 0.25  # by which a speed must raise the correlation over that of a camera that only turns
PRIOR = 0.3  # correlation that a speed loses for each factor of e from the road network's, if its flow is a plane's
STEPS = 0.02, 0.01, 0.005  # frame widths by which the focus of expansion is moved, each up to MOVES times
MOVES = 4


def detail_of(image: np.ndarray) -> np.ndarray:
    """An image (h,w) without its smooth part, which changes with the exposure."""
    return np.asarray(image - cv2.blur(image, (9, 9)))


class Changes:
    """The differences of successive gray frames (h,w) in which the ground comes nearer; of only two, the frames.

    `ground` (h,w) is the probability that a cell shows it.
    """

    def __init__(self, grays: Sequence[np.ndarray], ground: np.ndarray) -> None:
        changes = [detail_of(one) for one in np.diff(grays, axis=0)]
        maps = changes if len(changes) > 1 else [detail_of(gray) for gray in grays]
        maps = [np.sign(one) * np.sqrt(np.abs(one)) for one in maps]  # or the nearest dash would decide alone
        self.shape, self.parts = ground.shape, []
        for (earlier, later), change in zip(pairwise(maps), changes[1:] or changes, strict=True):
            cells = np.argsort(np.abs(change) * ground**2, None)[-POINTS:]
            points = coordinates_of(self.shape).reshape(-1, 2)[cells]
            self.parts.append((earlier, points, later.flat[cells], ground.flat[cells]))

    def correlations(self, motion: Motion) -> tuple[np.ndarray, np.ndarray]:
        """Speeds from zero on, and the correlation under each with a motion's focus and rotation."""
        (height, width), focus = self.shape, np.array(motion.focus, np.float32)
        speeds = np.array([0, *ADVANCES / max(height / width / 2 - focus[1], 1 / width)], np.float32)
        half, sums = np.linalg.inv(motion.half_rotation()), np.zeros((3, len(speeds)))
        for earlier, points, values, ground in self.parts:
            rays = cv2.perspectiveTransform(points[None], half)[0] - focus
            in_lanes = np.abs(rays[:, 0]) < LANES * rays[:, 1]
            if in_lanes.any():
                rays, wanted, weights = rays[in_lanes], values[in_lanes], ground[in_lanes]
                sources = cv2.perspectiveTransform(focus + rays / (1 + np.outer(speeds, rays[:, 1]))[..., None], half)
                x, y = cv2.split(width * sources)
                found = cv2.remap(earlier, x + (width - 1) / 2, y + (height - 1) / 2, cv2.INTER_LINEAR)
                sums += np.broadcast_arrays(found @ (wanted * weights), found**2 @ weights, wanted**2 @ weights)
        return speeds, sums[0] / np.sqrt(sums[1] * sums[2] + 1e-6)


class Match(NamedTuple):
    """A motion that `changes` confirm. If the camera `recedes`, they are of the frames in reverse, and so is it."""

    changes: Changes
    motion: Motion
    recedes: bool

    def forward(self) -> Motion:
        """The motion in the video's own direction of time."""
        return self.motion.reversed() if self.recedes else self.motion


def matched(grays: Sequence[np.ndarray], view: View, guess: Motion) -> Match | None:
    """The speed that two to four successive gray frames confirm, with the rotation of a `guess` or without any.

    The guess was fitted to the `view` of a pair among them. The better it fits, the nearer the speed stays to its own.
    """
    found, unmoved, weight = list[tuple[float, float, Match]](), 0.0, PRIOR * agreement(view, guess)
    for recedes in False, True:
        changes = Changes(grays[:: -1 if recedes else 1], view.parts[..., Part.GROUND])
        own = guess.reversed() if recedes else guess
        for motion in own, Motion(guess.focus):
            speeds, correlations = changes.correlations(motion)
            factors = np.abs(np.log((speeds + speeds[1]) / (max(own.speed, 0) + speeds[1])))
            best = (scores := correlations - weight * factors).argmax()
            match = Match(changes, replace(motion, speed=float(speeds[best])), recedes)
            found, unmoved = [*found, (scores[best], correlations[best], match)], max(unmoved, correlations[0])
    _, correlation, match = max(found, key=lambda one: one[0])
    return match if correlation > unmoved + CONFIRMED else None


def common_focus(matches: Sequence[Match], start: Point) -> Point:
    """The focus of expansion with which the matches correlate best, by a compass search."""

    def score(focus: np.ndarray) -> float:
        return sum(
            one.changes.correlations(replace(one.motion, focus=(focus[0], focus[1])))[1].max() for one in matches
        )

    focus = np.array(start)
    best = score(focus)
    for step in STEPS:
        for _ in range(MOVES):
            around = focus + step * np.array([(1, 0), (-1, 0), (0, 0.5), (0, -0.5)])
            if max(scores := [score(one) for one in around]) <= best:
                break
            focus, best = around[np.argmax(scores)], max(scores)
    return round(float(focus[0]), 4), round(float(focus[1]), 4)
