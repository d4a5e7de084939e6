"""The pairs that a short run learns from: few, but from all over the video."""

from mdflow.data.batches import covering
from mdflow.data.sample import Dataset, Sample, spread_order
from mdflow.system import ranks


def own_places(length: int, count: int) -> list[int]:
    """This rank's share of up to `count` places of a video, at least one; any first ones are spread over it."""
    places = list(spread_order(length, count))
    return places[ranks.number() % len(places) :: ranks.count()]


class Spread:
    """This rank's share of up to `count` pairs, shrunk to cover `size`, without ground truth; each is read once.

    Any first ones are spread over the video too.
    """

    def __init__(self, video: Dataset, count: int, size: tuple[int, int]) -> None:
        self.places = own_places(len(video), count)
        self.name, self.video, self.size = video.name, video, size
        self.pairs: dict[int, Sample] = {}

    def __len__(self) -> int:
        return len(self.places)

    def __getitem__(self, index: int) -> Sample:
        if index not in self.pairs:
            pair = self.video[self.places[index]]
            self.pairs[index] = covering(Sample(pair.name, pair.image1, pair.image2), self.size)
        return self.pairs[index]
