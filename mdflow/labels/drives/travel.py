"""Whether a video's camera travels as on a vehicle, and how it is mounted in each clip."""

import threading
from collections.abc import Iterable, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import islice
from typing import NamedTuple

import numpy as np

from mdflow.data.frame_sizes import clips_by_name
from mdflow.data.sample import Dataset, spread_order
from mdflow.data.split import ForTraining
from mdflow.labels.drives.ego_motion import (
    Motion,
    Point,
    agreement,
    coordinates_of,
    fitted_motion,
    has_parallax,
    stands,
)
from mdflow.labels.drives.road_network import RoadNetwork, View, gray_cells, is_large_enough
from mdflow.labels.drives.speed import Match, common_focus, matched
from mdflow.labels.labels import BACKWARD, LabelledPair
from mdflow.synthetic.drives.rendering import Part

FIRST, MOST = 6, 16  # pairs that are looked at: the others only if one of the first has a road
ENOUGH = 8  # travelling pairs, from which the focus of expansion is found; half of them for each of several clips
SLOWEST = 0.005  # advance that the road network must see; behind strong reflections it sees a tenth of the true one
# The most sky and scenery in the way ahead, as a share of its ground. That way is twice as wide as the camera is high.
OFF_ROAD = 0.12


@dataclass(frozen=True)
class Travel:
    """A travelling camera, as a plan stores it. Points are counted from the middle of the frame, in frame widths.

    `heading`: the focus of expansion (x, y) in one of its clips. `aspect`: the width of those frames over their height.
    """

    heading: Point
    aspect: float


class Mounting(NamedTuple):
    """A clip's focus of expansion, and for each cell (h,w) the probability that it is fixed to the camera.

    A clip has no plane unless its frames confirm the focus: by the road network's guess it is no better than a preset.
    """

    focus: Point
    fixed: np.ndarray
    has_plane: bool


@dataclass
class Seen:
    """The gray cells of successive frames, the view of the pair from the `first` on, and the motion that fits it."""

    grays: Sequence[np.ndarray]
    first: int
    view: View
    guess: Motion | None

    @cached_property
    def match(self) -> Match | None:
        """The motion that the frames confirm."""
        return matched(self.grays, self.view, self.guess) if self.guess else None

    def advances(self) -> bool:
        """Whether the road network sees the camera advance, or recede."""
        return self.guess is not None and self.guess.advance(self.view) >= SLOWEST

    def motion(self) -> Motion | None:
        """That which the frames confirm, or else the road network's, if most of its ground moves as a plane."""
        if self.match:
            return self.match.forward()
        return self.guess if self.guess and self.advances() and agreement(self.view, self.guess) > 0.5 else None

    def has_road(self) -> bool:
        """Whether the way to the focus of expansion is free of sky and scenery."""
        if not self.guess:
            return False
        shape = self.view.gray.shape
        ahead = np.abs(coordinates_of(shape)[..., 0] - self.guess.focus[0]) < self.guess.below(shape)
        cells = self.view.parts[ahead].sum(0)
        return bool(cells[Part.SKY] + cells[Part.SCENERY] < OFF_ROAD * cells[Part.GROUND])

    def travels(self) -> bool:
        """Whether the camera advances along a road, through a scene with depth."""
        moves = self.has_road() and self.advances() and self.motion() is not None
        return moves and has_parallax(self.view, self.grays[self.first + 1])


def seen_in(network: RoadNetwork, images: Sequence[np.ndarray], first: int) -> Seen:
    """What successive frames (H,W,3) show of the pair that begins at the `first`."""
    view = network(images[first], images[first + 1])[0]
    return Seen([gray_cells(image) for image in images], first, view, fitted_motion(view))


def travelling(pairs: Iterable[Seen], enough: int) -> list[Seen]:
    """Up to `enough` pairs in which the camera travels, of those that are spread over a video; none if it is no drive.

    It must travel in two pairs, and in a quarter of those in which it does not stand.
    """
    seen, found = list[Seen](), list[Seen]()
    for pair in islice(pairs, MOST):
        seen, found = [*seen, pair], found + [pair] * pair.travels()
        if len(found) == enough or (len(seen) == FIRST and not any(one.has_road() for one in seen)):
            break
    moving = sum(not stands(one.view) for one in seen)
    return found if len(found) >= max(moving / 4, min(len(seen), 2)) else []


def mounting_of(pairs: Sequence[Seen]) -> Mounting | None:
    """By those of the pairs in which the camera advances; the frames themselves give the focus if most confirm that."""
    pairs = [one for one in pairs if one.advances()]
    if not (guesses := [one.guess for one in pairs if one.guess]):
        return None
    matches, views = [one.match for one in pairs if one.match], [one.view for one in pairs]
    x, y = np.median([guess.focus for guess in guesses], 0).round(4).tolist()
    alike = [view.parts[..., Part.FIXED] for view in views if view.gray.shape == views[0].gray.shape]
    is_confirmed = 2 * len(matches) > len(guesses)
    return Mounting(common_focus(matches, (x, y)) if is_confirmed else (x, y), np.mean(alike, 0), is_confirmed)


class Survey:
    """Looks at a video with the shipped weights for roads, at each clip when it is first asked about.

    If travel is `forced`, a clip needs only the network's word for it. Several threads may ask.
    """

    def __init__(self, video: Dataset, network: RoadNetwork, forced: bool = False) -> None:
        self.video = ForTraining.whole(deepcopy(video))  # with decoders of its own
        self.network, self.forced = network, forced
        self.seen: dict[int, Seen | None] = {}
        self.mountings: dict[str, Mounting | None] = {}
        self.lock = threading.Lock()

    @cached_property
    def clips(self) -> dict[str, range]:
        """The indices of each clip's pairs, by the name that they begin with."""
        return clips_by_name(self.video.video)

    def spread(self, indices: Sequence[int]) -> Iterator[Seen]:
        """Pairs from all over a part of the video, without repeated frames, cuts and frames that are too small."""
        for index in (indices[one] for one in spread_order(len(indices), 2 * MOST)):
            if index not in self.seen:
                self.seen[index] = self.at(index)
            if seen := self.seen[index]:
                yield seen

    def at(self, index: int) -> Seen | None:
        """The pair at an index, or the next one if it is a frame twice."""
        pair = self.video.own(index) or self.video.beside_repeat(index)
        if pair is None or not is_large_enough(pair.image1):
            return None
        before, behind = self.video.around(index)
        images = [one for one in (before, pair.image1, pair.image2, behind) if one is not None]
        return seen_in(self.network, images, int(before is not None))

    def chosen(self, indices: Sequence[int]) -> list[Seen]:
        """The pairs by which a part of the video counts as a drive."""
        found = travelling(self.spread(indices), ENOUGH // 2 if len(self.clips) > 1 else ENOUGH)
        return found or list(islice(self.spread(indices), FIRST * self.forced))

    def travel(self) -> Travel | None:
        """How the camera travels, if it does."""
        pairs = self.chosen(range(len(self.video)))
        if not (mounting := mounting_of(pairs)):
            return None
        if len(self.clips) == 1:
            self.mountings = dict.fromkeys(self.clips, mounting)
        return Travel(mounting.focus, round(mounting.fixed.shape[1] / len(mounting.fixed), 4))

    def __call__(self, pair: LabelledPair) -> Mounting | None:
        """The mounting in a pair's clip. A pair of another video has to show it by itself."""
        with self.lock:
            if pair.clip not in self.clips:
                seen = seen_in(self.network, list(pair.images.values()), int(0 in pair.images))
                mounting = mounting_of([seen]) if seen.travels() or self.forced else None
                return mounting and mounting._replace(has_plane=True)  # one pair seldom confirms a focus
            if pair.clip not in self.mountings:
                self.mountings[pair.clip] = mounting_of(self.chosen(self.clips[pair.clip]))
                self.seen.clear()
            return self.mountings[pair.clip]


def with_ego_motion(survey: Survey, pair: LabelledPair) -> LabelledPair:
    """The stage that finds a pair's views, and the camera's motion if it is known."""
    if not (mounting := survey(pair)):
        return pair
    views = survey.network(pair.images[1], pair.images[2], backward=BACKWARD in pair.labels)
    if stands(views[0]) or views[0].gray.shape != mounting.fixed.shape:  # the second is a crop of the clip's frames
        return pair
    guess = fitted_motion(views[0], mounting.focus) or Motion(mounting.focus)
    grays = [gray_cells(image) for image in pair.images.values()]
    motion = Seen(grays, int(0 in pair.images), views[0], guess).motion() if mounting.has_plane else None
    return replace(pair, views=dict(zip(pair.labels, views, strict=True)), fixed=mounting.fixed, motion=motion)
