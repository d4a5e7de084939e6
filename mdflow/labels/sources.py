"""Where pseudo-labels come from: a network's refined or own flow, or files."""

import copy
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import groupby
from typing import Any

import numpy as np
import torch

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

    def of_all(self, pairs: Sequence[LabelledPair]) -> list[tuple[np.ndarray, np.ndarray]]:
        """Both flows of each pair. The network takes the pairs of one size as a batch."""
        found: list[tuple[np.ndarray, np.ndarray]] = []
        for _, group in groupby(pairs, lambda pair: pair.images[1].shape):
            firsts, seconds = zip(*((pair.images[1], pair.images[2]) for pair in group), strict=True)
            if len(firsts) == 1:  # with arrays, the core runs a FastFlowNet itself
                found.append(self.both_ways(firsts[0], seconds[0]))
                continue
            batches = (torch.from_numpy(np.stack(images)).permute(0, 3, 1, 2) for images in (firsts, seconds))
            both: Any = self.predictor(firsts[0]).both(*batches)
            flows = (one.permute(0, 2, 3, 1).contiguous().cpu().numpy() for one in (both.flow12, both.flow21))
            found += zip(*flows, strict=True)
        return found

    def predictor(self, image: np.ndarray) -> Predictor:
        """The predictor for frames of this size."""
        return self.predictors[labelling_shrink(image)]


class OwnFlow(RefinedFlow):
    """The flow of a network's present weights with no step behind it, on frames that are shrunk by their size."""

    def __init__(self, network: FlowNetwork) -> None:
        self.refiner, network = False, for_shrunk_frames(copy.deepcopy(network))
        self.predictors = {by: Predictor(network, fit, review=False) for by, fit in FITS.items()}


def both_ways(predictor: Predictor, image1: np.ndarray, image2: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """A predictor's flow (H,W,2) between two frames, and the backward one."""
    both = predictor.both(image1, image2)
    return np.asarray(both.flow12), np.asarray(both.flow21)


@dataclass
class Unlabelled:
    """Reads the pair at an index for a network to label, in a worker; of large frames only a window.

    With `context` the pair comes with the frames before and behind it.
    """

    video: ForTraining
    window: tuple[int, int]
    wide_window: tuple[int, int]  # at quarter scale the labelling network needs more of the surroundings
    context: bool

    def __getitem__(self, index: int) -> tuple[int, LabelledPair]:
        pair = self.video[index]
        pair = Sample(pair.name, pair.image1, pair.image2)
        pair = bounded(windowed(pair, self.wide_window if labelling_shrink(pair.image1) > 2 else self.window))
        image0, image3 = self.video.around(index) if self.context else (None, None)
        return index, LabelledPair.of(replace(pair, image0=image0), image3)


class FromNetwork:
    """Labels by a network's refined flow: called with pairs that its `reader` has read, it gives them with labels.

    Of large frames only a crop is labelled, which has room for training samples of `sample_size` in the frames' pixels.
    With `context`, frames of up to 720p stay whole.
    """

    def __init__(
        self, video: ForTraining, flow_of: RefinedFlow, sample_size: tuple[int, int] = (0, 0), context: bool = False
    ) -> None:
        least = (LEAST_OF_CROP * np.array(sample_size)).astype(int)
        wide = tuple(np.maximum(WIDE_WINDOW, least))
        self.reader = Unlabelled(video, wide if context else tuple(np.maximum(WINDOW, least)), wide, context)
        self.flow_of = flow_of
        self.to_neighbours: BothWays = flow_of.both_ways
        if context and flow_of.refiner:  # a run without the refiner may not open a preset's weights
            self.to_neighbours = partial(both_ways, behind_ladderflow("balanced"))

    def __call__(self, pairs: Sequence[LabelledPair]) -> list[LabelledPair]:
        labelled = []
        for read, (flow12, flow21) in zip(pairs, self.flow_of.of_all(pairs), strict=True):
            pair = Sample(read.name, read.images[1], read.images[2], flow12, flow21=flow21)
            pair = replace(windowed(pair, self.reader.window), image0=read.images.get(0))
            labelled.append(LabelledPair.of(pair, read.images.get(3), self.to_neighbours))
        return labelled


@dataclass
class FromFiles:
    """Labels by flow files. As its own `reader` it reads them with the frames, so nothing is left to label."""

    video: ForTraining
    files: FlowFiles

    @property
    def reader(self) -> FromFiles:
        """What a worker reads the pairs by."""
        return self

    def __getitem__(self, index: int) -> tuple[int, LabelledPair]:
        pair = next(self.files.labelled(PairList([self.video.unbinned(index)]), [0]))
        return index, LabelledPair.of(bounded(binned(pair, self.video.binning)))

    def __call__(self, pairs: Sequence[LabelledPair]) -> list[LabelledPair]:
        return list(pairs)


Source = FromNetwork | FromFiles
