"""Where pseudo-labels come from: the refined flow of a network, or files."""

import copy
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial

import numpy as np

from mdflow.data.flow_files import FlowFiles
from mdflow.data.large_frames import WIDE_WINDOW, WINDOW, binned, windowed
from mdflow.data.sample import PairList, Sample
from mdflow.data.split import ForTraining, bounded
from mdflow.inference.matching import behind_ladderflow, by_matching
from mdflow.inference.predictor import Predictor
from mdflow.kernels.core_library import has_core
from mdflow.labels.labels import BothWays, LabelledPair
from mdflow.labels.scale import FITS, labelling_shrink
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import for_shrunk_frames

Source = Callable[[ForTraining, int], LabelledPair]  # labels the pair at an index of a video

# At least this share of a training crop's sides is labelled. It is then enlarged a little, as those of small video are.
LEAST_OF_CROP = 0.8


class RefinedFlow:
    """The flow of a network's present weights after the `refiner`, or else after a plain variational step.

    Before the refiner the frames are shrunk by their size. Before the plain step the network has its own input scale.
    """

    def __init__(self, network: FlowNetwork, refiner: bool) -> None:
        self.refiner, network = refiner and has_core(), copy.deepcopy(network)
        if self.refiner:
            (network := for_shrunk_frames(network)).coarsen()
            self.predictors = {by: by_matching(network, fit) for by, fit in FITS.items()}
        else:
            self.predictors = dict.fromkeys(FITS, Predictor(network, refine=2))

    def __call__(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        """The flow (H,W,2) between two frames (H,W,3)."""
        return np.asarray(self.predictor(image1)(image1, image2))

    def both_ways(self, image1: np.ndarray, image2: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """That flow, and the backward one."""
        return both_ways(self.predictor(image1), image1, image2)

    def predictor(self, image: np.ndarray) -> Predictor:
        """The predictor for frames of this size."""
        return self.predictors[labelling_shrink(image)]


def both_ways(predictor: Predictor, image1: np.ndarray, image2: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """A predictor's flow (H,W,2) between two frames, and the backward one."""
    both = predictor.both(image1, image2)
    return np.asarray(both.flow12), np.asarray(both.flow21)


def with_flow(pair: Sample, flow_of: RefinedFlow) -> Sample:
    """The pair with this flow both ways in place of any ground truth."""
    pair = bounded(Sample(pair.name, pair.image1, pair.image2))
    flow12, flow21 = flow_of.both_ways(pair.image1, pair.image2)
    return replace(pair, flow12=flow12, flow21=flow21)


@dataclass
class FromNetwork:
    """Labels by a network's refined flow.

    Of large frames only a crop is labelled, which has room for training samples of `sample_size` in the frames' pixels.
    With `context`, frames of up to 720p stay whole, and a pair comes with the frames before and behind it.
    """

    flow_of: RefinedFlow
    sample_size: tuple[int, int] = 0, 0
    context: bool = False

    def __post_init__(self) -> None:
        self.to_neighbours: BothWays = self.flow_of.both_ways
        if self.context and self.flow_of.refiner:  # a run without the refiner may not open a preset's weights
            self.to_neighbours = partial(both_ways, behind_ladderflow("balanced"))

    def __call__(self, video: ForTraining, index: int) -> LabelledPair:
        pair = self.cropped(video[index])
        image0, image3 = video.around(index) if self.context else (None, None)
        return LabelledPair.of(replace(pair, image0=image0), image3, self.to_neighbours)

    def cropped(self, pair: Sample) -> Sample:
        """The pair with its flow, or a crop of it if its frames are large."""
        least = (LEAST_OF_CROP * np.array(self.sample_size)).astype(int)
        wide = tuple(np.maximum(WIDE_WINDOW, least))
        narrow = wide if self.context else tuple(np.maximum(WINDOW, least))
        # At quarter scale the labelling network needs more of the surroundings than the samples do.
        seen = windowed(pair, wide if labelling_shrink(pair.image1) > 2 else narrow)
        return windowed(with_flow(seen, self.flow_of), narrow)


def from_files(files: FlowFiles, video: ForTraining, index: int) -> LabelledPair:
    """The pair at an index with the flow of its files."""
    pair = next(files.labelled(PairList([video.unbinned(index)]), [0]))
    return LabelledPair.of(bounded(binned(pair, video.binning)))
