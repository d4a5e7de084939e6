"""Whether a video's camera travels as on a vehicle, towards which point, and what of the vehicle it sees."""

import statistics
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import islice

import cv2
import numpy as np

from mdflow._labels.ego_motion import FEWEST, TOLERANCE, Frame, Motion, Point, Tracks, with_speed
from mdflow._labels.labels import LabelledPair
from mdflow.data.sample import Sample
from mdflow.ops._arrays import length

FIRST, PAIRS = 6, 24  # that are looked at: the others only if two of the first ones agree on a focus of expansion
NEAR = 0.08  # frame widths within which a pair's own focus agrees with the video's
DEPTHS = 1.5  # least ratio of the far corners' distance to the near ones'; a zoom, or a wall ahead, has 1
COLUMNS = 64  # in which the bonnet's edge is stored
HIGHEST = 0.4  # of the way from the horizon to the frame's lower edge, above which no bonnet is looked for
EDGE, STEADY = 1.0, 0.75  # gray levels a cell of the bonnet's edge; the least mean of its slope's sign over the pairs
EXPLAINED = 0.01  # gray levels of the lanes' mean change that a speed must explain, or it is a guess
PASSING = 0.25  # the most ground motion beyond that edge, as a share of that before it


@dataclass(frozen=True)
class Travel:
    """A travelling camera. Coordinates are counted from the middle of the frame, in frame widths.

    `heading`: its focus of expansion (x, y), or of contraction if it looks back.
    `aspect`: the width of its frames over their height.
    `bonnet`: for equal strips from left to right, the share of the frame's height that is fixed to the camera.
    """

    heading: Point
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


def travel_of(samples: Iterable[Sample]) -> Travel | None:
    """How the camera travels, if it does in a third of the pairs. The first few should be spread over the video."""
    coming = (Tracks(Frame(pair.image1), Frame(pair.image2)) for pair in samples)
    pairs = [(tracks, tracks.focus()) for tracks in islice(coming, FIRST)]
    if len(agreeing(pairs)[1]) < 2:
        return None
    pairs += [(tracks, tracks.focus()) for tracks in islice(coming, PAIRS - FIRST)]
    focus, moving = agreeing(pairs)
    if 3 * len(moving) < len(pairs):
        return None
    height, width = shape = statistics.mode(tracks.one.cells.shape for tracks in moving)
    bonnet = bonnet_of([tracks for tracks in moving if tracks.one.cells.shape == shape], focus)
    return Travel(focus, round(width / height, 4), bonnet)


def agreeing(pairs: Sequence[tuple[Tracks, Point | None]]) -> tuple[Point, list[Tracks]]:
    """The focus of expansion of most pairs, and those that travel towards it through a scene with depth."""
    found = [(tracks, own) for tracks, own in pairs if own and tracks.one.shows(own) and has_depth(tracks, own)]
    if not found:
        return (0, 0), []
    foci = np.array([own for _, own in found])
    near = length(foci[:, None] - foci) < NEAR
    x, y = np.median(foci[near[near.sum(1).argmax()]], 0).round(4).tolist()
    agreed = [tracks for tracks, own in found if length(np.subtract(own, (x, y))) < NEAR]
    return (x, y), [tracks for tracks in agreed if advance(tracks, (x, y))]


def has_depth(tracks: Tracks, focus: Point) -> bool:
    """Whether the corners come nearer at different rates, and that is much of their motion.

    A pan through another lens than the assumed one also leaves some motion along the rays.
    """
    along = np.abs(tracks.derotated(focus)[1])
    far, near = np.quantile(along / (length(tracks.points - focus) + 1e-9), [0.25, 0.85])
    return bool(near > DEPTHS * far and 2 * along.mean() > length(tracks.flows).mean())


def advance(tracks: Tracks, focus: Point) -> Motion | None:
    """A pair's rotation, with a speed of 1 or -1; None unless half of its corners move as the focus says."""
    if len(tracks.points) < FEWEST:
        return None
    motion, along, across = tracks.derotated(focus)
    sign = float(np.sign(np.median(along)))
    fits = (np.abs(across) < TOLERANCE + 0.1 * np.abs(along)) & (sign * along > TOLERANCE)
    return replace(motion, speed=sign) if fits.mean() >= 0.5 else None


def with_ego_motion(travel: Travel, pair: LabelledPair) -> LabelledPair:
    """The stage that finds the camera's motion from each of the pair's frames to the next. It changes no label.

    There is none if the camera stands. If it moves and the video does not tell how, the pair's own has no speed.
    """
    frames = {number: Frame(image) for number, image in pair.images.items()}
    if not travel.fits(frames[1].cells.shape):
        return pair
    tracks = {n: Tracks(frames[n], frames[n + 1]) for n in frames if n + 1 in frames}
    found = {n: motion for n, one in tracks.items() if (motion := advance(one, travel.heading))}
    if 1 in found:
        found = {n: motion for n, motion in found.items() if motion.speed == found[1].speed}
        motions, explained = with_speed([tracks[n] for n in found], list(found.values()))
        if explained >= EXPLAINED:
            return replace(pair, motions=dict(zip(found, motions, strict=True)))
    return pair if tracks[1].stands else replace(pair, motions={1: Motion(travel.heading)})


def bonnet_of(pairs: Sequence[Tracks], focus: Point) -> tuple[float, ...]:
    """The shares of `Travel.bonnet`: what lies beyond a long edge across the flow that stays in all frames.

    The road passes behind a reflection in the windscreen, so an edge does not count with moving ground beyond it.
    """
    below = Motion(focus).below(pairs[0].one.cells.shape)
    along, across = np.array([tracks.one.slopes(focus) for tracks in pairs]).swapaxes(0, 1)
    strength = np.abs(np.median(along, 0))
    edges = (strength > np.maximum(EDGE, 0.3 * np.abs(across.mean(0)))) & (np.abs(np.sign(along).mean(0)) > STEADY)
    edges &= (below > HIGHEST * below.max()) & (strength >= cv2.dilate(strength, np.ones((5, 1))))
    height, rows, moving = len(edges), np.arange(len(edges))[:, None], None
    while ((top := topmost(edges)) < height).mean() > 0.3:
        moving = moving_ground(pairs, focus) if moving is None else moving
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


def moving_ground(pairs: Sequence[Tracks], focus: Point) -> np.ndarray:
    """For each cell the change that the ground's motion explains, summed over the pairs."""
    motions = ((tracks, with_speed([tracks], [one])[0][0]) for tracks in pairs if (one := advance(tracks, focus)))
    return np.asarray(sum(tracks.explained(motion, tracks.unmoved(motion)) for tracks, motion in motions))
