"""Training data without the frames of the sets that measure the run's true error."""

import filecmp
import zlib
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from functools import cache
from itertools import chain
from pathlib import Path

import numpy as np

from mdflow.data.datasets.files import FileDataset
from mdflow.data.datasets.frames import FrameFolder
from mdflow.data.datasets.labelled import labelled_places
from mdflow.data.datasets.own_pairs import OwnPairs
from mdflow.data.datasets.videos import Videos
from mdflow.data.order import runs_of
from mdflow.data.previous import before
from mdflow.data.sample import Dataset, Sample
from mdflow.data.split import checksums
from mdflow.errors import InputError
from mdflow.system import ranks

PROBE = 4096  # bytes from the middle of a file, which tell most files of one size apart


class AllJudged(InputError):
    """A source of the training data has no pair beside those of `--judge`. Its argument is that source."""

    def __str__(self) -> str:
        return (
            f"Every pair of '{self.args[0]}' has a frame of --judge, and a run never trains on those; give other "
            "pairs to judge by, or leave --judge out and measure the result with mdflow evaluate."
        )


class JudgedFiles:
    """The image files of labelled pairs. A link to one, and a copy of one, is among them too."""

    def __init__(self, datasets: Iterable[Dataset]) -> None:
        pairs = [pair for one in datasets if isinstance(one, FileDataset) for pair in one.pairs if pair.flow12]
        self.files: dict[tuple[int, int], list[Path]] = defaultdict(list)
        for file in {image for pair in pairs for image in (pair.image1, pair.image2)}:
            with suppress(OSError):
                self.files[fingerprint(file)].append(file)
        self.sizes = {size for size, _ in self.files}

    def __contains__(self, file: Path) -> bool:
        try:
            alike = self.files.get(fingerprint(file), []) if file.stat().st_size in self.sizes else []
            return any(file.samefile(one) or filecmp.cmp(file, one, shallow=False) for one in alike)
        except OSError:  # training names such a file
            return False

    def remove_from(self, dataset: Dataset, source: str) -> Dataset:
        """Take the pairs with such a file out of a dataset, and say so. Raises AllJudged if none would be left."""
        length, is_judged = len(dataset), cache(self.__contains__)
        if self.files and isinstance(dataset, FileDataset):
            dataset.pairs = [one for one in dataset.pairs if not (is_judged(one.image1) or is_judged(one.image2))]
            lost_labels = len(dataset) < length and not labelled_places(dataset)
            if isinstance(dataset, OwnPairs) and lost_labels and Videos.recognises(dataset.root):
                # Only the judged flow files have made it a set of pairs, which has no videos.
                return self.remove_from(Videos(dataset.root, frames=True), source)
        elif self.files and isinstance(dataset, Videos):
            for clip in dataset.clips:
                if isinstance(clip.video, FrameFolder):
                    judged = np.array([is_judged(file) for file in clip.video.paths])
                    clip.pairs = clip.pairs[~judged[clip.pairs].any(1)]
            dataset.clips = [clip for clip in dataset.clips if len(clip.pairs)]
            dataset.ends = np.cumsum([len(clip.pairs) for clip in dataset.clips] or [0])
            dataset.opened.clear()
        if not len(dataset):
            raise AllJudged(source)
        if len(dataset) < length and ranks.number() == 0:
            print(f"'{source}': {length - len(dataset)} of {length} pairs have a frame of --judge and are left out.")
        return dataset


def fingerprint(file: Path) -> tuple[int, int]:
    """A file's size, and a checksum of its middle."""
    with file.open("rb") as content:
        content.seek((size := file.stat().st_size) // 2)
        return size, zlib.crc32(content.read(PROBE))


class Unjudged:
    """A dataset that gives the next pair in place of one with a judged frame, which it knows by its pixels.

    So it finds the frames that were taken from a video, or packed. Raises AllJudged if it has no other pair.
    """

    def __init__(self, dataset: Dataset, frames: frozenset[int], source: str) -> None:
        self.name, self.dataset, self.frames, self.source = dataset.name, dataset, frames, source
        self.judged: dict[int, bool] = {}
        self[0]

    def __len__(self) -> int:
        return len(self.dataset)

    def __getitem__(self, index: int) -> Sample:
        for place in chain([index], range(index + 1, len(self)), range(index)):
            if not self.judged.get(place) and (pair := self.read(place)):
                return pair
        raise AllJudged(self.source)

    def read(self, index: int) -> Sample | None:
        """The pair at an index, unless it has a judged frame."""
        pair = self.dataset[index]
        self.judged[index] = not self.frames.isdisjoint(checksums(pair))
        return None if self.judged[index] else pair

    def is_judged(self, index: int) -> bool:
        """Whether the pair at an index has a judged frame."""
        return self.judged[index] if index in self.judged else self.read(index) is None

    def before(self, index: int) -> int | None:
        """The pair whose second frame is the first of this pair, unless one of them has a judged frame."""
        found = before(self.dataset, index)
        return None if found is None or self.is_judged(found) or self.is_judged(index) else found

    def runs(self) -> list[range]:
        """The stretches of indices that lie near one another in a file."""
        return runs_of(self.dataset)
