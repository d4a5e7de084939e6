"""Training with labels: a network's own published recipe, or the synthetic set's exact flow."""

from collections.abc import Callable, Generator
from contextlib import closing
from functools import partial

import torch
from torch import nn

from mdflow.config import AugmentConfig, SuperviseConfig
from mdflow.data.augment.geometry import draw_boxes, draw_geometry, erase
from mdflow.data.augment.samples import MOST_SHRUNK, Labelled, hard_views
from mdflow.data.batches import Batch, Covering
from mdflow.data.loader import Frames
from mdflow.data.sample import Dataset
from mdflow.evaluation.examine import Examiner
from mdflow.evaluation.validation import validated_size
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import as_flow_network
from mdflow.system import ranks
from mdflow.training.loop import train
from mdflow.training.pseudo_labels.uncertainty import judged_loss
from mdflow.training.runs.folder import RunFolder
from mdflow.training.stream import batches, pooled


def supervised_step(network: FlowNetwork, config: SuperviseConfig, batch: Batch) -> dict:
    """The loss of an augmented batch against its labels."""
    if config.freeze_batch_norm:
        freeze_batch_norm(network)
    images, labels = (batch["image1"], batch["image2"]), (batch["flow12"], batch["valid1"])
    return {"supervised": judged_loss(network, *images, *labels, config.loss)}


def augmented(batch: Batch, config: AugmentConfig) -> Batch:
    """Random crops of a batch's coloured frames, with the labels augmented alike."""
    image1, image2 = batch["coloured1"], batch["coloured2"]
    geometry = draw_geometry(len(image1), (image1.shape[2], image1.shape[3]), config, image1.device)
    return {
        "image1": geometry.image1(image1),
        "image2": erase(geometry.image2(image2), draw_boxes(len(image2), geometry.crop, config, image2.device)),
        "flow12": geometry.flow12(batch["flow12"]),
        "valid1": geometry.mask1(batch["valid1"]),
    }


def collage_batches(dataset: Dataset, config: SuperviseConfig, start: int) -> Generator[Batch]:
    """The endless stream of hard views from step `start` on, of pairs of a little over twice the crop's size."""
    height, width = (round(MOST_SHRUNK * side) for side in config.augment.crop)
    frames = Frames(dataset, (height, width), True, config.seed, config.augment.colour, labels=True)
    with closing(pooled(frames, config, start)) as stream:
        for pairs, rng in stream:
            clean = list(zip(pairs["image1"], pairs["image2"], strict=True))
            degraded = zip(pairs["coloured1"], pairs["coloured2"], strict=True) if frames.colour else clean
            labels = torch.cat([pairs["flow12"], *[pairs["valid1"]] * 3], 1)
            own = rng.spawn(ranks.count())[ranks.number()]
            yield hard_views(list(map(Labelled, clean, degraded, labels, strict=True)), config.augment, own)


def freeze_batch_norm(network: nn.Module) -> None:
    """Let batch normalisation use its running statistics and leave them as they are, until network.train()."""
    for module in network.modules():
        if isinstance(module, nn.BatchNorm2d):
            module.eval()


def run(config: SuperviseConfig, network: nn.Module, dataset: Dataset, held_out: Dataset, folder: RunFolder) -> None:
    """Train `network` in place on `dataset`, judged on `held_out`, both with labels."""
    learner = as_flow_network(network)
    stream: Callable[..., Generator[Batch]] = partial(batches, draws=[augmented], labels=True)
    stream = collage_batches if config.collages else stream
    train(
        learner=learner,
        step=lambda batch, progress: supervised_step(learner, config, batch),
        stream=partial(stream, dataset, config),
        examine=Examiner(Covering(held_out, validated_size(config, learner)), config.score_pairs, by_labels=True),
        config=config,
        steps=config.steps,
        folder=folder,
        stage="supervise",
    )
