"""A network's figures on a set: errors where the flow is known, label-free scores where it is not."""

import logging
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor
from tqdm import tqdm

from mdflow.data.ground_truth import require_same_size
from mdflow.data.sample import Dataset, Sample
from mdflow.errors import InputError
from mdflow.evaluation.metrics import Tallies, summarise, tally
from mdflow.evaluation.quality import guess_error, label_free_scores, middle
from mdflow.inference.binned import unwatched
from mdflow.inference.exported import ExportedNetwork
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.networks.network import FlowNetwork
from mdflow.ops.directions import BothDirections

AnyPredictor = Predictor | ExportedNetwork


@dataclass(frozen=True)
class PairResult:
    """What was found on one pair: error tallies if its flow is known, label-free scores if asked for."""

    name: str
    tallies: Tallies | None
    scores: dict[str, float] | None
    seconds: float | None = None  # of its forward flow, from two arrays to one


def evaluate(
    network: FlowNetwork | AnyPredictor, dataset: Dataset, label_free: bool = False, progress: bool = False
) -> dict[str, float]:
    """Figures of a network on a dataset of pairs; a bare network is used with the fit "pad".

    Keys for pairs with truth: see mdflow.evaluation.metrics.summarise. Pairs without truth (with `label_free` all)
    give the means of mdflow.evaluation.quality.label_free_scores and their number "label_free_pairs", and over those
    pairs where anything leaves the middle of the frame "hidden", mdflow.evaluation.quality.guess_error. Raises
    InputError for a flow that does not fit its image, naming the pair, and for an empty dataset.
    """
    return figures_of(evaluate_pairs(network, dataset, label_free, progress))


def evaluate_pairs(
    network: FlowNetwork | AnyPredictor,
    dataset: Dataset,
    label_free: bool = False,
    progress: bool = False,
    timed: bool = False,
) -> Iterator[PairResult]:
    """The results of `evaluate` pair by pair, in the dataset's order; if `timed`, each has its `seconds`."""
    predictor = Predictor(network) if isinstance(network, FlowNetwork) else network
    engine = getattr(predictor, "_engine", predictor)  # in the core it has no module, and need not open one
    if dataset.name.startswith(getattr(getattr(engine, "network", None), "_trained_on", ())):
        logging.getLogger(__name__).warning(
            "Warning: by their name, these published weights were trained on the ground truth of %s, so their error "
            "on it is too low; for a fair figure choose published, C_T_V2 of torchvision, or things of ptlflow.",
            dataset.name,
        )
    indices = tqdm(range(len(dataset)), desc="measuring", unit="pair", disable=not progress, leave=False)
    for index in indices:
        sample = dataset[index]
        if timed and not index:  # the first call also compiles, and allocates memory
            _timed_flow(predictor, sample)
        result = _evaluate_pair(predictor, sample, label_free)
        yield replace(result, seconds=_timed_flow(predictor, sample)[1]) if timed and result.scores else result


def figures_of(results: Iterable[PairResult]) -> dict[str, float]:
    """The averages over a set; InputError when it is empty."""
    results = list(results)
    if not results:
        raise InputError("There are no pairs to evaluate; give a set with at least two consecutive frames.")
    labelled = [result.tallies for result in results if result.tallies is not None]
    scored = [result.scores for result in results if result.scores is not None]
    figures = summarise(labelled) if labelled else {}
    if scored:
        figures["label_free_pairs"] = len(scored)
        names = dict.fromkeys(name for scores in scored for name in scores)
        figures |= {name: float(np.mean([scores[name] for scores in scored if name in scores])) for name in names}
    return figures


def _evaluate_pair(predictor: AnyPredictor, sample: Sample, label_free: bool) -> PairResult:
    labelled = sample.flow12 is not None
    require_same_size(sample)
    if labelled and not label_free:
        flow, seconds = _timed_flow(predictor, sample)
        return PairResult(sample.name, tally(flow, sample), None, seconds)
    image1, image2 = image_tensor(sample.image1), image_tensor(sample.image2)
    both = predictor.both(image1, image2)
    device = both.flow12.device
    scores = label_free_scores(image1.to(device), image2.to(device), both.flow12, both.flow21)
    with unwatched():
        hidden = guess_error(both, _flows_of_middle(predictor, image1, image2))
    if hidden is not None:
        scores["hidden"] = hidden
    flow = both.flow12[0].permute(1, 2, 0).cpu().numpy()
    return PairResult(sample.name, tally(flow, sample) if labelled else None, scores)


def _timed_flow(predictor: AnyPredictor, sample: Sample) -> tuple[np.ndarray, float]:
    start = time.perf_counter()
    return predictor(sample.image1, sample.image2), time.perf_counter() - start


def _flows_of_middle(predictor: AnyPredictor, image1: Tensor, image2: Tensor) -> BothDirections:
    """Both flows of the frames' `middle`. A file for one size of frames gets that middle with its border repeated."""
    cut = middle(image1), middle(image2)
    if not getattr(predictor, "size", None):
        return predictor.both(*cut)
    top, left = ((whole - part) // 2 for whole, part in zip(image1.shape[2:], cut[0].shape[2:], strict=True))
    both = predictor.both(*(F.pad(one, (left, left, top, top), mode="replicate") for one in cut))
    return BothDirections(*(middle(torch.as_tensor(one)) for one in both))
