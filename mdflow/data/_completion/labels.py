"""A pair's pseudo-labels, completed from the frames around it and from the ground before a travelling camera."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import IntEnum
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.data._completion.ego_motion import Frame, Motion, Step, with_speed
from mdflow.data._completion.fitting import corrected
from mdflow.data._completion.frame_before import hidden_flow, visible
from mdflow.data._completion.ground import PERHAPS, SURELY, Evidence, evidence_of, open_ground
from mdflow.data._completion.travel import Travel, advance
from mdflow.data.batches import nearest
from mdflow.data.sample import Sample
from mdflow.ops._arrays import length, sampled, stays_inside

BothWays = Callable[[np.ndarray, np.ndarray], tuple[np.ndarray, np.ndarray]]  # two frames' flow, and the backward one

EXPLAINED = 0.01  # gray levels of the lanes' mean change that a speed must explain, or it is a guess
# Shares of the ground's speed. Nothing that stands on the ground is slower than it, so a label below the first is in
# doubt. Below the second it is wrong even if it matches: a line of the lane does, with any speed.
SLOW, STANDING = 0.75, 0.2


class Source(IntEnum):
    """Where a pixel's label comes from. NONE: the video does not decide, and the pair's own label is in doubt."""

    PAIR, FRAME_BEFORE, GROUND, BONNET, NONE = range(5)


class Completed(NamedTuple):
    """The labels (H,W,2) of one frame, and the `Source` (H,W) of each."""

    flow: np.ndarray
    source: np.ndarray

    def added(self) -> np.ndarray:
        """The mask of the labels that the video has given."""
        return np.asarray((self.source != Source.PAIR) & (self.source != Source.NONE))

    def own(self) -> np.ndarray:
        """The mask of the labels that are the pair's own, and not in doubt."""
        return np.asarray(self.source == Source.PAIR)


class Towards(NamedTuple):
    """Another frame, the labels that lead there and which of them it shows, and the ground's motion if it is known."""

    frame: Frame
    flow: np.ndarray
    visible: np.ndarray
    motion: Motion | None
    backwards: bool


@dataclass(frozen=True)
class Completion:
    """Completes the pairs of a video. Without `travel` only the frames around a pair do, by the flow of `both_ways`."""

    travel: Travel | None
    both_ways: BothWays

    def __call__(self, pair: Sample, image3: np.ndarray | None = None) -> Iterator[Completed]:
        """The forward and then the backward labels of a pair with both flows, perhaps `image0`, and `image3` behind."""
        assert pair.flow12 is not None and pair.flow21 is not None  # it is labelled
        given = enumerate([pair.image0, pair.image1, pair.image2, image3])
        images = {n: one for n, one in given if one is not None and one.shape == pair.image1.shape}
        frames = {n: Frame(image) for n, image in images.items()}
        motions = motions_of(frames, self.travel) if self.travel else {}

        def towards(start: int, end: int, flow: np.ndarray, back: np.ndarray) -> Towards:
            return Towards(frames[end], flow, visible(flow, back), motions.get(min(start, end)), end < start)

        for before, start, end, *flows in (0, 1, 2, pair.flow12, pair.flow21), (3, 2, 1, pair.flow21, pair.flow12):
            ahead, behind = towards(start, end, *flows), None
            recedes = ahead.motion and (end - start) * ahead.motion.speed < 0  # then hardly anything gets hidden
            if before in images and not recedes:
                behind = towards(start, before, *self.both_ways(images[start], images[before]))
            yield self.of_frame(frames[start], ahead, behind)

    def of_frame(self, frame: Frame, ahead: Towards, behind: Towards | None) -> Completed:
        """A frame's labels towards the one `ahead`."""
        flow, source = ahead.flow.astype(np.float32), np.zeros(ahead.visible.shape, np.uint8)
        if behind:
            guess, taken = hidden_flow(behind.flow, behind.visible, flow, ahead.visible)
            flow[taken], source[taken] = guess[taken], Source.FRAME_BEFORE
        if self.travel and ahead.motion:
            evidence = self.evidence(frame, [ahead, behind] if behind and behind.motion else [ahead])
            put_ground(Completed(flow, source), evidence, ahead.motion, ahead.backwards)
        if self.travel and ahead.motion and ahead.motion.speed:  # other clips of the video may be of another camera
            bonnet = self.travel.on_bonnet(source.shape)
            flow[bonnet], source[bonnet] = 0, Source.BONNET
        return Completed(flow, source)

    def evidence(self, frame: Frame, others: Sequence[Towards]) -> Evidence:
        """Each cell's evidence from the first of the other frames that would show it, if it were ground."""
        assert self.travel
        shape = frame.cells.shape
        bonnet = cv2.dilate(self.travel.on_bonnet(shape).astype(np.float32), np.ones((9, 3)))  # as far as it mismatches
        against, of_motion, left = np.zeros(shape, np.float32), np.zeros(shape, bool), bonnet == 0
        for other in others:
            assert other.motion
            plane = other.motion.flow(shape, other.backwards)
            shown = left & stays_inside(plane) & (sampled(bonnet, plane) == 0)
            found = evidence_of(frame, other.frame, other.flow, other.motion, other.backwards)
            against[shown], of_motion[shown], left[shown] = found.against_plane[shown], found.of_motion[shown], False
        return Evidence(against, of_motion)


def with_completed(pair: Sample, forth: Completed, back: Completed) -> Sample:
    """A labelled pair with its completed labels. Those that are `visible` are its own, which a mask can judge."""
    own1, own2 = forth.own(), back.own()
    valid1 = forth.added() | (own1 if pair.valid1 is None else own1 & pair.valid1)
    valid2 = back.added() | (own2 if pair.valid2 is None else own2 & pair.valid2)
    return Sample(pair.name, pair.image1, pair.image2, forth.flow, valid1, own1, back.flow, valid2, own2)


def motions_of(frames: dict[int, Frame], travel: Travel) -> dict[int, Motion]:
    """The ground's motion from each frame to the next, as far as it is known; the pair itself begins at frame 1.

    There is none if the camera stands. If it moves and the video does not tell how, the pair's has no speed.
    """
    if not travel.fits(frames[1].cells.shape):
        return {}
    steps = {n: Step(frames[n], frames[n + 1]) for n in frames if n + 1 in frames}
    found = {n: motion for n, step in steps.items() if (motion := advance(step, travel.heading))}
    if 1 in found:
        found = {n: motion for n, motion in found.items() if motion.speed == found[1].speed}
        motions, explained = with_speed([steps[n] for n in found], list(found.values()))
        if explained >= EXPLAINED:
            return dict(zip(found, motions, strict=True))
    return {} if steps[1].stands else {1: Motion(travel.heading)}


def put_ground(labels: Completed, evidence: Evidence, motion: Motion, backwards: bool) -> None:
    """Give the plane's flow, in place, to labels on the ground that are too slow and have no evidence of their own."""
    flow, source = labels
    below = motion.below(evidence.of_motion.shape)
    masks = evidence.of_motion, below > 0, *(open_ground(evidence.against_plane, below, x) for x in (SURELY, PERHAPS))
    moves, is_below, perhaps, surely = (nearest(mask.astype(np.uint8), source.shape[::-1]) > 0 for mask in masks)
    if not motion.speed:
        source[is_below & ~moves] = Source.NONE
        return
    plane, turn = (one.flow(source.shape, backwards) for one in (motion, replace(motion, speed=0)))
    share = length(flow - turn) / (length(plane - turn) + 1e-6)
    is_wrong = (share < STANDING) | ((share < SLOW) & ~moves)
    plane = corrected(plane, flow, surely & moves & (length(flow - plane) < (1 - SLOW) * length(plane)))
    source[perhaps & is_wrong] = Source.NONE
    flow[surely & is_wrong], source[surely & is_wrong] = plane[surely & is_wrong], Source.GROUND
