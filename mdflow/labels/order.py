"""Which pair of a video is labelled next."""

from collections.abc import Iterator, Sequence
from itertools import chain, islice

import torch

from mdflow.config import DistillConfig
from mdflow.data.flow_files import FlowFiles
from mdflow.data.sample import spread_order
from mdflow.data.split import ForTraining
from mdflow.errors import InputError
from mdflow.system import ranks


class PairOrder:
    """Goes round the training pairs of a video, in an order that is spread over it.

    Of several ranks each labels its share of the pairs, and learns from that. Without config.renew the round has only
    config.pairs of them. With config.label_folder it has only those with `files`.
    """

    def __init__(self, video: ForTraining, config: DistillConfig) -> None:
        self.files = files = FlowFiles(config.label_folder, config.check_labels) if config.label_folder else None
        self.video = video
        most = len(video.places) if config.renew or files else config.pairs
        spread = list(spread_order(len(video.places), most))
        own = [video.places[index] for index in spread[ranks.number() % len(spread) :: ranks.count()]]
        share = None if config.renew else -(-config.pairs // ranks.count())
        self.unseen = islice(self.with_files(files, own), share) if files else iter(own)
        self.indices: list[int] = []

    def with_files(self, files: FlowFiles, own: Sequence[int]) -> Iterator[int]:
        """The indices of the pairs that have a file; if none of this rank's has, those of the others."""
        files.check(self.video.video)
        for indices in (own, self.video.places):
            found = (one for one in indices if (pair := self.video.own(one)) and files.file_of(pair.name, False))
            if (first := next(found, None)) is not None:
                return chain([first], found)
        raise InputError(
            f"No flow file in '{files.folder}' fits a pair that is not held out; give more, each named as its pair's "
            "first frame, or validate on other video by --set 'data.held_out=[PATH]'."
        )

    def index_of(self, number: int) -> int:
        """The index in the video of the pair that comes after so many others."""
        length = self.length(number + 1)
        return self.indices[number % length]

    def length(self, most: int) -> int:
        """How many pairs this rank's round has, counted up to `most`. To know whether a pair has a file, it is read."""
        self.indices += islice(self.unseen, max(most - len(self.indices), 0))
        return min(len(self.indices), most)

    def different(self, taken: int) -> int:
        """How many different pairs all ranks have had, when each has taken so many."""
        own = len(set(map(self.index_of, range(taken))))
        return min(round(float(ranks.mean(torch.tensor(float(own)))) * ranks.count()), len(self.video.places))
