"""Where a network differs from the labels of its footage, so that steps are spent where there is something to learn."""

import copy

import numpy as np

from mdflow.data.batches import reverse
from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation.examine import errors_of
from mdflow.inference.refiner.pipeline import shrunk
from mdflow.networks.network import FlowNetwork

CELL = 16  # pixels a side
LEAST, MOST = 0.01, 4.0  # pixels: every place has a chance, and a small view cannot mend what is further off
BACKWARDS = 0.4  # how often a pair is drawn in reverse, against forwards, which is what people ask for


class Disputed:
    """Pairs with labels both ways, and how far a network, as it is now, lies from them: `mean` pixels."""

    def __init__(self, labels: Dataset, network: FlowNetwork) -> None:
        self.name, self.labels, network = labels.name, labels, copy.deepcopy(network)
        network.coarsen()  # the places are much the same
        distances, self.maps = [], []
        for pair, distance in errors_of(network, map(self.way, range(2 * len(labels)))):
            distance = np.nan_to_num(distance, posinf=0)
            distances.append(distance.mean())
            self.maps.append(shrunk(distance * pair.known1, CELL).astype(float) + LEAST)
        self.means = np.array([one.mean() for one in self.maps])
        self.mean = float(np.mean(distances))

    def __len__(self) -> int:
        return len(self.labels)

    def __getitem__(self, index: int) -> Sample:
        return self.labels[index]

    def way(self, number: int) -> Sample:
        """Each pair, followed by its reverse."""
        return reverse(self[number // 2]) if number % 2 else self[number // 2]

    def draw(self, rng: np.random.Generator) -> tuple[Sample, np.ndarray]:
        """A pair and a place (row, column) in it, the likelier the more they are disputed."""
        chances = self.means * np.tile([1, BACKWARDS], len(self))
        number = rng.choice(len(self.maps), p=chances / chances.sum())
        weights = np.minimum(self.maps[number], MOST)
        cell = np.unravel_index(rng.choice(weights.size, p=weights.ravel() / weights.sum()), weights.shape)
        return self.way(number), CELL * (np.array(cell) + 0.5)


def around(pair: Sample, place: np.ndarray, size: tuple[int, int], rng: np.random.Generator) -> Sample:
    """The part of a labelled pair that has a place somewhere near its middle, of up to `size` (height, width)."""
    assert pair.flow12 is not None
    room = np.maximum(np.subtract(pair.image1.shape[:2], size), 0)
    top, left = np.clip(place - rng.uniform(0.2, 0.8, 2) * size, 0, room).astype(int)
    box = np.s_[top : top + size[0], left : left + size[1]]
    return Sample(pair.name, pair.image1[box], pair.image2[box], flow12=pair.flow12[box], valid1=pair.known1[box])
