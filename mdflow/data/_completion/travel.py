"""Whether a video's camera travels as on a vehicle, towards which place, and what of the vehicle it sees."""

import statistics
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import islice

import cv2
import numpy as np

from mdflow.data._completion.ego_motion import FEWEST, TOLERANCE, Frame, Motion, Place, Step, with_speed
from mdflow.data.sample import Sample
from mdflow.ops._arrays import length

FIRST, PAIRS = 6, 24  # that are looked at: the others only if two of the first ones agree on a heading
NEAR = 0.08  # frame widths within which a pair's own heading agrees with the video's
DEPTHS = 1.5  # least ratio of the far corners' distance to the near ones'; a zoom, or a wall ahead, has 1
COLUMNS = 64  # in which the bonnet's edge is stored
HIGHEST = 0.4  # of the way from the horizon to the frame's lower edge, above which no bonnet is looked for
EDGE, STEADY = 1.0, 0.75  # gray levels a cell of the bonnet's edge; the least mean of its slope's sign over the pairs
PASSING = 0.25  # the most ground motion beyond that edge, as a share of that before it


@dataclass(frozen=True)
class Travel:
    """A travelling camera. Places are counted from the middle of the frame, in frame widths.

    `heading`: the place (x, y) that it moves towards, or away from if it looks back.
    `aspect`: the width of its frames over their height.
    `bonnet`: for equal strips from left to right, the share of the frame's height that is fixed to the camera.
    """

    heading: Place
    aspect: float
    bonnet: tuple[float, ...] = ()

    def fits(self, shape: tuple[int, ...]) -> bool:
        """Whether frames of such a size (height, width) can be this camera's whole frames."""
        return abs(shape[1] / shape[0] / self.aspect - 1) < 0.03

    def on_bonnet(self, shape: tuple[int, ...]) -> np.ndarray:
        """The mask (H,W) of the pixels that are fixed to the camera."""
        height, width = shape
        shares = cv2.resize(np.array([self.bonnet or (0,)], np.float32), (width, 1))
        return np.asarray(np.arange(height)[:, None] + 0.5 > height * (1 - shares))


def travel_of(pairs: Iterable[Sample]) -> Travel | None:
    """How the camera travels, if it does in a third of the pairs. The first few should be spread over the video."""
    coming = (Step(Frame(pair.image1), Frame(pair.image2)) for pair in pairs)
    steps = [(step, step.heading()) for step in islice(coming, FIRST)]
    if len(agreeing(steps)[1]) < 2:
        return None
    steps += [(step, step.heading()) for step in islice(coming, PAIRS - FIRST)]
    heading, moving = agreeing(steps)
    if 3 * len(moving) < len(steps):
        return None
    height, width = shape = statistics.mode(step.one.cells.shape for step in moving)
    bonnet = bonnet_of([step for step in moving if step.one.cells.shape == shape], heading)
    return Travel(heading, round(width / height, 4), bonnet)


def agreeing(steps: Sequence[tuple[Step, Place | None]]) -> tuple[Place, list[Step]]:
    """The heading that most steps have, and those steps that travel towards it through a scene with depth."""
    found = [(step, own) for step, own in steps if own and step.one.shows(own) and has_depth(step, own)]
    if not found:
        return (0, 0), []
    headings = np.array([own for _, own in found])
    near = length(headings[:, None] - headings) < NEAR
    x, y = np.median(headings[near[near.sum(1).argmax()]], 0).round(4).tolist()
    return (x, y), [step for step, own in found if length(np.subtract(own, (x, y))) < NEAR and advance(step, (x, y))]


def has_depth(step: Step, heading: Place) -> bool:
    """Whether the corners come nearer at different rates, and that is much of their motion.

    A pan through another lens than the assumed one also leaves some motion along the rays.
    """
    along = np.abs(step.turned(heading)[1])
    far, near = np.quantile(along / (length(step.places - heading) + 1e-9), [0.25, 0.85])
    return bool(near > DEPTHS * far and 2 * along.mean() > length(step.flows).mean())


def advance(step: Step, heading: Place) -> Motion | None:
    """A step's turn, with a speed of 1 or -1; None unless half of its corners move as the heading says."""
    if len(step.places) < FEWEST:
        return None
    motion, along, across = step.turned(heading)
    sign = float(np.sign(np.median(along)))
    fits = (np.abs(across) < TOLERANCE + 0.1 * np.abs(along)) & (sign * along > TOLERANCE)
    return replace(motion, speed=sign) if fits.mean() >= 0.5 else None


def bonnet_of(steps: Sequence[Step], heading: Place) -> tuple[float, ...]:
    """The shares of `Travel.bonnet`: what lies beyond a long edge across the flow that stays in all frames.

    The road passes behind a reflection in the windscreen, so an edge does not count with moving ground beyond it.
    """
    below = Motion(heading).below(steps[0].one.cells.shape)
    along, across = np.array([step.one.slopes(heading) for step in steps]).swapaxes(0, 1)
    strength = np.abs(np.median(along, 0))
    edges = (strength > np.maximum(EDGE, 0.3 * np.abs(across.mean(0)))) & (np.abs(np.sign(along).mean(0)) > STEADY)
    edges &= (below > HIGHEST * below.max()) & (strength >= cv2.dilate(strength, np.ones((5, 1))))
    height, rows, moving = len(edges), np.arange(len(edges))[:, None], None
    while ((top := topmost(edges)) < height).mean() > 0.3:
        moving = moving_ground(steps, heading) if moving is None else moving
        beyond, before = rows > top + 2, (rows < top - 2) & (rows > 2 * top - height)
        if moving[beyond].sum() <= PASSING * moving[before].sum():
            shares = cv2.resize((1 - top / height)[None], (COLUMNS, 1), interpolation=cv2.INTER_AREA)[0]
            return tuple(shares.round(4).tolist())
        edges &= (rows > top + 2) | (top == height)
    return ()


def topmost(edges: np.ndarray) -> np.ndarray:
    """For each column the row of the topmost edge, or the frame's height; an edge counts only if it is long."""
    rows, reach = np.where(edges.any(0), edges.argmax(0) + 0.5, len(edges)), edges.shape[1] // 16
    return np.median(np.lib.stride_tricks.sliding_window_view(np.pad(rows, reach, "reflect"), 2 * reach + 1), 1)


def moving_ground(steps: Sequence[Step], heading: Place) -> np.ndarray:
    """For each cell the change that the ground's motion explains, summed over the steps."""
    motions = ((step, with_speed([step], [one])[0][0]) for step in steps if (one := advance(step, heading)))
    return np.asarray(sum(step.explained(motion, step.unmoved(motion)) for step, motion in motions))
