"""Pseudo-labels that are made once for a turn, better than one pass of their teacher gives them."""

import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice

import numpy as np
import torch
from torch import Tensor
from tqdm import tqdm

from mdflow.config import ConfidenceConfig, DistillConfig
from mdflow.data._flow_files import FlowFiles
from mdflow.data.augment._hard_views import HardViews
from mdflow.data.batches import Batch, _numbered
from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation.examine import image_planes
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.inference.refiner.refinement import refine
from mdflow.networks.network import FlowNetwork
from mdflow.ops.geometry import inside_frame
from mdflow.ops.selection import select
from mdflow.system import ranks
from mdflow.system._spawning import SharedList
from mdflow.training._spread import Spread
from mdflow.training.devices import pick_device
from mdflow.training.pseudo_labels.confidence import reliable_mask
from mdflow.training.pseudo_labels.uncertainty import judged_loss

FEWEST = 4  # pairs that are labelled, however long it takes
AT_ONCE = 8  # pairs in a pass of a GPU; a CPU gains nothing by more than one


class Labeller:
    """Labels up to `config.pairs` pairs that are `Spread` over a video, but not those at the places `held_out`.

    Of several ranks each labels its share of the pairs, and learns from that.
    """

    def __init__(self, video: Dataset, config: DistillConfig, held_out: Sequence[int] = ()) -> None:
        self.files = FlowFiles(config.label_folder) if config.label_folder else None
        self.pairs = Spread(video, len(video) if self.files else config.pairs, config.data.frame, held_out)
        self.config, self.device = config, pick_device(config.device)

    def __call__(self, networks: Sequence[FlowNetwork], most: int, seconds: float = np.inf) -> Iterator[Sample]:
        """Pairs with the networks' flow, or the files': up to `most`, and as many as are taken within `seconds`."""
        most = min(max(most // ranks.count(), FEWEST), -(-self.config.pairs // ranks.count()), len(self.pairs))
        if self.files:
            found = self.files.labelled(self.pairs.video, self.pairs.places, self.pairs.size)
        else:
            found = (pair for batch in self.batches(most) for pair in labelled(batch, networks, self.device))
        end = time.monotonic() + seconds
        bar = tqdm(islice(found, most), "pseudo-labels", most, disable=ranks.number() > 0 or None)
        for done, pair in enumerate(bar, 1):
            yield pair
            if done >= FEWEST and time.monotonic() > end:
                return

    def batches(self, most: int) -> Iterator[list[Sample]]:
        """The first pairs, in batches of one size of frames each."""
        at_once = 1 if self.device.type == "cpu" else AT_ONCE
        for first in range(0, most, at_once):
            pairs = [self.pairs[index] for index in range(first, min(first + at_once, most))]
            for shape in dict.fromkeys(pair.image1.shape for pair in pairs):
                yield [pair for pair in pairs if pair.image1.shape == shape]


def labelled(pairs: Sequence[Sample], networks: Sequence[FlowNetwork], device: torch.device) -> Iterator[Sample]:
    """Pairs of one size with flow both ways: at each pixel that of the network which fits best, then refined."""
    image1 = torch.cat([image_tensor(pair.image1) for pair in pairs]).to(device)
    image2 = torch.cat([image_tensor(pair.image2) for pair in pairs]).to(device)
    found = [Predictor(network).both(image1, image2) for network in networks]
    forth = best_flow(image1, image2, [torch.as_tensor(one.flow12) for one in found])
    back = best_flow(image2, image1, [torch.as_tensor(one.flow21) for one in found])
    for pair, flow12, flow21 in zip(pairs, forth, back, strict=True):
        one, two = pair.image1, pair.image2
        yield replace(pair, flow12=refine(one, two, flow12, points=2), flow21=refine(two, one, flow21, points=2))


def best_flow(image1: Tensor, image2: Tensor, flows: Sequence[Tensor]) -> np.ndarray:
    """Of flows (B,2,H,W) at each pixel the one along which the frames fit, as (B,H,W,2)."""
    flow = select(image1, image2, flows) if len(flows) > 1 else flows[0]
    return flow.permute(0, 2, 3, 1).cpu().numpy()


def masked(pair: Sample, confidence: ConfidenceConfig, device: torch.device) -> Sample:
    """A labelled pair whose flow is valid only where the confidence mask keeps it."""
    assert pair.flow12 is not None
    image1, image2 = image_tensor(pair.image1).to(device), image_tensor(pair.image2).to(device)
    forth = image_planes(pair.flow12).to(device)

    def valid(mask: Tensor, known: np.ndarray | None) -> np.ndarray:
        return (mask[0, 0].cpu().numpy() > 0) & (True if known is None else known)

    if pair.flow21 is None:  # from files: the census distance alone has to find occlusions
        fits = reliable_mask(image1, image2, forth, forth, confidence.model_copy(update={"occlusion": False}))
        return replace(pair, valid1=valid(fits * inside_frame(forth) if confidence.occlusion else fits, pair.valid1))
    back = image_planes(pair.flow21).to(device)
    valid1 = valid(reliable_mask(image1, image2, forth, back, confidence), pair.valid1)
    valid2 = valid(reliable_mask(image2, image1, back, forth, confidence), pair.valid2)
    return replace(pair, valid1=valid1, valid2=valid2)


def hard_batches(labels: Sequence[Sample], config: DistillConfig, shift: int, start: int) -> Iterator[Batch]:
    """The endless stream of batches from step `start` on; each `shift` gives other ones."""
    return _numbered(HardViews(SharedList(labels), config.augment.crop, config.seed), config, start, shift << 32)


def label_terms(config: DistillConfig, network: FlowNetwork, batch: Batch, progress: float = 0) -> dict[str, Tensor]:
    """The loss of a step: the distance from the pseudo-labels, where the mask keeps them."""
    images, weight = (batch["image1"], batch["image2"]), batch["valid1"].float()
    return {"supervised": judged_loss(network, *images, batch["flow12"], weight, config.supervised)}
