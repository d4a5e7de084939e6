"""The size of most of a video's frames, where its clips may be of several cameras. One pair of each clip is read."""

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import groupby, islice
from typing import NamedTuple

import numpy as np

from mdflow.data.datasets.files import FileDataset
from mdflow.data.datasets.videos import Videos
from mdflow.data.parts import stretches
from mdflow.data.sample import Dataset, Sample, spread_order
from mdflow.data.screening import has_flow
from mdflow.data.split import TRIES, filmed_sources, has_synthetic_scenes, sources_of

CLIPS = 12  # that are read at most; of more, those at equal distances in the video
PARTS = 4  # that stand for the clips of a source which does not tell them
ALIKE = 1.5  # times the pixels, within which frames count as of one size; 1080p has 2.25 times those of 720p

Shape = tuple[int, ...]  # height, width


class Clip(NamedTuple):
    """A clip's places in the video, the size of its frames, and its share of the video's pairs."""

    places: range
    shape: Shape
    share: float


class FrameSizes:
    """The sizes of a video's frames. Nothing is read before it is needed."""

    def __init__(self, video: Dataset) -> None:
        self.video = video

    @cached_property
    def clips(self) -> list[Clip]:
        """From the smallest frames to the largest. Synthetic scenes beside a video do not count."""
        weights = {
            places[own.start : own.stop]: len(own) * len(places) / len(source)
            for source, places in filmed_sources(self.video)
            for own in clips_of(source)
        }
        if len(weights) > CLIPS:
            ends, clips = np.cumsum(list(weights.values())), list(weights)
            drawn = np.searchsorted(ends, (np.arange(CLIPS) + 0.5) * ends[-1] / CLIPS)
            weights = dict(Counter(clips[number] for number in drawn))
        total = sum(weights.values())
        found = (Clip(one, self.video[one[0]].image1.shape[:2], weight / total) for one, weight in weights.items())
        return sorted(found, key=lambda clip: math.prod(clip.shape))

    @cached_property
    def usual(self) -> Clip:
        """The clip with the median size of all pairs."""
        return self.clips[np.searchsorted(np.cumsum([clip.share for clip in self.clips]), 0.5)]

    @property
    def pixels(self) -> int:
        """Of a frame of the usual size."""
        return math.prod(self.usual.shape)

    def is_usual(self, shape: Shape) -> bool:
        """Whether frames of this shape have about as many pixels as most."""
        return 1 / ALIKE < math.prod(shape[:2]) / self.pixels < ALIKE

    def usual_pairs(self, given: Sequence[Sample], count: int) -> list[Sample]:
        """The `given` pairs of the usual size. Others of that size take the place of the rest, up to `count` in all."""
        kept = [pair for pair in given if self.is_usual(pair.image1.shape)]
        return [*kept, *islice(self.with_motion(), max(min(count, len(given)) - len(kept), 0))] or list(given)

    def with_motion(self) -> Iterator[Sample]:
        """Pairs of the usual size from all over the video."""
        places = [place for clip in self.clips if self.is_usual(clip.shape) for place in clip.places]
        for place in map(places.__getitem__, spread_order(len(places), TRIES)):
            pair = self.video[place]
            if self.is_usual(pair.image1.shape) and has_flow(pair, moving=True):
                yield pair


def clips_of(source: Dataset) -> list[range]:
    """The places of each video file, or of each folder of images."""
    if isinstance(source, Videos):
        return stretches(source.ends)
    if isinstance(source, FileDataset):
        folders = groupby(pair.image1.parent for pair in source.pairs)
        return stretches(np.cumsum([len(list(pairs)) for _, pairs in folders]))
    parts = 1 if has_synthetic_scenes(source) else PARTS
    return stretches(np.array([len(source)]), math.ceil(len(source) / parts))


def clips_by_name(video: Dataset) -> dict[str, range]:
    """The places of each clip, by what the names of its pairs have before their last slash. No frame is read."""
    sources, found = sources_of(video), dict[str, range]()
    for number, (source, places) in enumerate(sources):
        prefix = f"{number}_{source.name}/" * (len(sources) > 1)
        names = [source.pairs[one.start].name for one in clips_of(source)] if isinstance(source, FileDataset) else []
        names += [f"{source.name_of(clip.video.path)}/" for clip in source.clips] if isinstance(source, Videos) else []
        clips = zip(names, clips_of(source), strict=False)
        found |= {(prefix + name).rpartition("/")[0]: places[own.start : own.stop] for name, own in clips}
    return found
