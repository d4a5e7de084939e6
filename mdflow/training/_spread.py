"""The pairs that a short run learns from: few, but from all over the video."""

from collections.abc import Sequence

from mdflow.data.batches import _covering
from mdflow.data.sample import Dataset, Sample, _spread_order, evenly
from mdflow.system import ranks


class Spread:
    """This rank's share of up to `count` pairs, shrunk to cover `size`, without ground truth; each is read once.

    Any first ones are spread over the video too. `held_out`: places of pairs to validate on. They and their neighbours
    are left out, unless little else is left.
    """

    def __init__(self, video: Dataset, count: int, size: tuple[int, int], held_out: Sequence[int] = ()) -> None:
        near = {place + step for place in held_out for step in (-1, 0, 1)}
        places = evenly(len(video), count + len(near))
        apart = [place for place in places if place not in near]
        places = apart if 2 * len(apart) >= len(places) else places
        places = [places[index] for index in _spread_order(len(places), count)]
        self.places = places[ranks.number() % len(places) :: ranks.count()]
        self.name, self.video, self.size = video.name, video, size
        self.pairs: dict[int, Sample] = {}

    def __len__(self) -> int:
        return len(self.places)

    def __getitem__(self, index: int) -> Sample:
        if index not in self.pairs:
            pair = self.video[self.places[index]]
            self.pairs[index] = _covering(Sample(pair.name, pair.image1, pair.image2), self.size)
        return self.pairs[index]
