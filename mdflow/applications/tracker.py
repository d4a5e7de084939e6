"""Point tracking by chains of flows over several gaps, after MFT (Neoral, Šerých & Matas, WACV 2024).

MFT learns the uncertainty and the occlusion of a flow. Here one cost stands for both: the squared forward-backward
error, plus how unlike the patches are that the flow joins. Each point takes its most certain chain, and one that stays
hidden moves with its neighbours.
"""

from collections import deque
from typing import Any, NamedTuple

import cv2
import numpy as np

from mdflow.applications.inputs import Predict
from mdflow.applications.lucas_kanade import LucasKanade, batches
from mdflow.applications.queries import Queries, grid_points
from mdflow.applications.warp import inside, sample
from mdflow.data.decoding.arrays import pixels_of
from mdflow.data.decoding.levels import Levels, choose_levels, full_range, to_8_bits
from mdflow.data.io import in_colour
from mdflow.inference.stream import stream_of

GAPS = (1, 4, 16)  # frames; the frame in which a point was given is a source too
QUERY_FRAMES = 8  # how many of those are kept; each costs two flows a frame
LINK_COST = 0.02  # px², of a perfect link: fewer links drift less
PATCH_COST = 6.0  # px², of unrelated patches
OCCLUDED = 3.0  # px², the cost of a link from which a point counts as hidden
AGREE = 1.0  # px², within which a link's two flows are averaged, and other chains with the best one
NOISE = 8.0  # gray levels
BRIGHTNESS = 0.05  # how much a change of a patch's mean counts, beside one of its pattern
PATCH = np.mgrid[-3:4, -3:4].reshape(2, -1).T.astype(np.float32)
SUPPORT = 20  # points along the longer side that are tracked as well, for hidden points to move with
LIKE_MOTION = 4.0  # how much a neighbour's other motion counts, beside its distance


class Tracked(NamedTuple):
    """A frame with its points: positions (N,2), visibility (N), and the summed cost (N) of each one's chain."""

    time: int
    pixels: np.ndarray
    levels: Levels
    positions: np.ndarray
    visible: np.ndarray
    cost: np.ndarray


class Tracker:
    """Follows each point from the frame in which it was last given, through the frames that it is called with."""

    def __init__(self, queries: Queries, predict: Predict) -> None:
        self.queries, self.count = queries, queries.track_count
        self.stream = stream_of(predict)
        self.recent: deque[Tracked] = deque(maxlen=max(GAPS))
        self.query_frames: list[Tracked] = []
        self.grids: dict[int, np.ndarray] = {}  # where the support was when points were given
        self.lucas_kanade = LucasKanade(self.count)

    def __call__(self, number: int, frame: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """Positions (N,2) and visibility (N) in the next frame; zeros for points that are still to be given."""
        given = self.queries.frames == number
        if not self.recent and not given.any():
            return np.zeros((self.count, 2), np.float32), np.zeros(self.count, bool)
        pixels = pixels_of(frame)
        levels = choose_levels([pixels]) or full_range(pixels.dtype)
        self.lucas_kanade.advance(pixels)
        now = self._follow(pixels, levels) if self.recent else self._begin(pixels, levels)
        if given.any():
            self._start(now, self.queries.tracks[given], self.queries.positions[given])
        self.recent.append(now)
        return now.positions[: self.count].copy(), now.visible[: self.count].copy()

    def _begin(self, pixels: np.ndarray, levels: Levels) -> Tracked:
        self.origins = np.pad(grid_points(pixels, -(-max(pixels.shape[:2]) // SUPPORT)), ((self.count, 0), (0, 0)))
        support = np.arange(len(self.origins)) >= self.count
        self.since = np.where(support, 0, np.inf)  # the time at which each point was given
        return Tracked(0, pixels, levels, self.origins.copy(), support, np.zeros(len(support), np.float32))

    def _start(self, now: Tracked, tracks: np.ndarray, positions: np.ndarray) -> None:
        now.positions[tracks], now.visible[tracks], now.cost[tracks] = positions, True, 0
        self.origins[tracks], self.since[tracks] = positions, now.time
        self.query_frames = [each for each in (*self.query_frames, now) if each.time in self.since][-QUERY_FRAMES:]
        self.grids = {time: grid for time, grid in self.grids.items() if time in self.since}
        self.grids[now.time] = now.positions[self.count :].copy()
        self.lucas_kanade.start(tracks, positions)

    def _follow(self, pixels: np.ndarray, levels: Levels) -> Tracked:
        before, begun = self.recent[-1], np.isfinite(self.since)
        now = Tracked(before.time + 1, pixels, levels, *map(np.zeros_like, before[3:]))
        near = {now.time - gap: self.recent[-gap] for gap in GAPS if gap <= now.time}
        sources = [(each, self.since <= each.time) for each in near.values()]
        sources += [(each, self.since == each.time) for each in self.query_frames if each.time not in near]
        chains = [self._extend(source, points, now) for source, points in sources]
        positions, visible, cost = (np.stack(each)[:, begun] for each in zip(*chains, strict=True))
        best = np.lexsort((cost, ~visible), axis=0)[0], np.arange(cost.shape[1])
        weights = ((np.square(positions - positions[best]).sum(2) < AGREE) / cost)[..., None]
        now.positions[begun] = (weights * positions).sum(0) / weights.sum(0)
        now.visible[begun], now.cost[begun] = visible[best], cost[best]
        self.lucas_kanade.correct(now.positions[: self.count], now.visible[: self.count])
        self._move_hidden(now, by_flow=chains[0][0])  # the first source is the frame before
        self.lucas_kanade.refuse_twins(now.positions[: self.count], now.visible[: self.count])
        return now

    def _extend(self, source: Tracked, points: np.ndarray, now: Tracked) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """Positions, visibility and cost of the chains of these points that end in `source`, with one more link."""
        # One stretch for all frames would clip those of a stack that bleaches or warms up.
        levels = Levels(min(source.levels.black, now.levels.black), max(source.levels.white, now.levels.white))
        image1, image2 = (in_colour(to_8_bits(each.pixels, levels)) for each in (source, now))
        positions, cost = source.positions.copy(), np.full_like(source.cost, np.inf)
        positions[points], cost[points] = _link(self.stream(image1, image2, "backward_flow"), positions[points])
        return positions, source.visible & (cost < OCCLUDED) & inside(positions, image2, 0.5), source.cost + cost

    def _move_hidden(self, now: Tracked, by_flow: np.ndarray) -> None:
        """Move hidden points with the visible ones that began near them and have moved like them.

        A point that was visible a frame ago goes where that frame's flow leads, `by_flow`. Only the tracker's own grid
        counts, so a track does not depend on the other points of its query frame.
        """
        before = self.recent[-1]
        seen = self.count + np.flatnonzero((now.visible & before.visible)[self.count :])
        steps = (now.positions - before.positions)[seen]
        for time, grid in self.grids.items():
            for hidden in batches(np.flatnonzero(~now.visible & (self.since == time))):
                then = self.origins[hidden, None] - grid[seen - self.count]
                change = before.positions[hidden, None] - before.positions[seen] - then
                weights = (1 + _lengths(then) + LIKE_MOTION * _lengths(change)) ** -4
                now.positions[hidden] = before.positions[hidden] + weights / weights.sum(1, keepdims=True) @ steps
        lost = before.visible & ~now.visible
        now.positions[lost] = by_flow[lost]


def _lengths(vectors: np.ndarray) -> np.ndarray:
    return np.sqrt(vectors[..., 0] ** 2 + vectors[..., 1] ** 2)  # np.linalg.norm is slow along so short an axis


def _link(pair: Any, start: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Where the flow of a stream's pair takes points (N,2), and at what cost (N)."""
    forward, backward = pair.flow, pair.output("backward_flow")
    step = sample(forward, start[:, None])[:, 0]
    positions = start + step
    round_trip = step + sample(backward, positions[:, None])[:, 0]
    miss = np.square(round_trip).sum(1)
    positions -= (miss < AGREE)[:, None] * round_trip / 2
    smooth1, smooth2 = (cv2.GaussianBlur(each, (3, 3), 0) for each in pair.frames)
    patches = (points[:, None] + PATCH for points in batches(start))
    unlike = [_unlike(sample(smooth1, at), sample(smooth2, at + sample(forward, at))) for at in patches]
    return positions, LINK_COST + miss + PATCH_COST * np.concatenate(unlike)


def _unlike(patches1: np.ndarray, patches2: np.ndarray) -> np.ndarray:
    """For patches (N,P,3): 0 where they are equal, about 1 where they are unrelated."""
    first, second = (np.ascontiguousarray(each.transpose(1, 2, 0), np.float32) for each in (patches1, patches2))
    change = first - second
    contrast = (first.var(0) + second.var(0)).mean(0) + 2 * NOISE**2
    return (change.var(0) + BRIGHTNESS * change.mean(0) ** 2).mean(0) / contrast
