"""MDFlow's stages 2 and 3: teacher and student teach each other over augmented video (Kong & Yang, TCSVT 2022)."""

import math
from functools import partial
from typing import Any

import torch
from torch import Tensor

from mdflow.config import _ONLINE_ONLY, DistillConfig
from mdflow.data.batches import Batch, _Covering, batches
from mdflow.data.previous import require_previous
from mdflow.data.sample import Dataset, _Pairs, evenly
from mdflow.errors import InputError
from mdflow.evaluation._validation import Validation
from mdflow.evaluation.examine import Examiner
from mdflow.networks.network import FlowNetwork
from mdflow.ops.occlusion import visible_inside
from mdflow.training._clock import Clock
from mdflow.training._rounds import Rounds, Turn
from mdflow.training.loop import train
from mdflow.training.pretrain import cut_coloured, cut_crops
from mdflow.training.pseudo_labels._offline import Labeller, hard_batches, label_terms
from mdflow.training.pseudo_labels.confidence import reliable_mask
from mdflow.training.pseudo_labels.imitation import imitation_loss, pseudo_labels
from mdflow.training.pseudo_labels.multi_frame import hidden_labels
from mdflow.training.pseudo_labels.uncertainty import foretelling, sureness
from mdflow.training.runs.folder import RunFolder, flat
from mdflow.training.unsupervised import unsupervised_loss

_LABELLING = 0.15  # the share of a turn's time in which pairs are labelled
_SAMPLES_OF_A_PAIR = 8  # in a turn of given steps


def teach_student(
    teacher: FlowNetwork, student: FlowNetwork, config: DistillConfig, batch: Batch, progress: float
) -> dict[str, Tensor]:
    """Stage 2: the student sees only augmented frames, and only the teacher's reliable labels.

    With config.multi_frame also labels of what the next frame hides, from the frame before (SMURF).
    """
    image1, image2 = batch["image1"], batch["image2"]
    flow12, flow21 = pseudo_labels(teacher, image1, image2)
    weight1 = reliable_mask(image1, image2, flow12, flow21, config.confidence)
    weight2 = reliable_mask(image2, image1, flow21, flow12, config.confidence)
    if config.multi_frame:
        visible1 = visible_inside(flow12, flow21)
        seen_before = hidden_labels(teacher, batch["image0"], image1, flow12, visible1, batch["known0"])
        flow12 = torch.where(seen_before[1] > 0, seen_before[0], flow12)
        weight1 = torch.maximum(weight1, config.multi_frame * seen_before[1])
    coloured = (batch["coloured1"], batch["coloured2"])
    loss = imitation_loss(student, coloured, (flow12, flow21), (weight1, weight2), config.augment, config.supervised)
    return {"supervised": loss}


def teach_teacher(
    student: FlowNetwork, teacher: FlowNetwork, config: DistillConfig, batch: Batch, progress: float
) -> dict[str, Tensor]:
    """Stage 3: the light network learns from the student's labels and, on the clean frames, without labels.

    The labels are masked by the light network's own current occlusion, and if asked for weighted by how sure the
    student is of them (U2Flow). The second term is the paper's multi-target learning: it is what gave its best result.
    """
    crops, window = cut_crops(batch, config.augment)
    labels12, labels21 = pseudo_labels(student, batch["image1"], batch["image2"])
    labels = (window.cut(labels12), window.cut(labels21))
    flows12, flows21 = teacher.both_directions(crops.image1, crops.image2)
    terms, weights = unsupervised_loss(crops, flows12, flows21, config.loss, progress, teacher.stepwise)
    terms = {name: config.unsupervised * value for name, value in terms.items()} if config.unsupervised else {}
    if config.confidence.deviation is not None:
        sure1, sure2 = sureness(student, batch["image1"], batch["image2"], config.confidence.deviation)
        weights = (weights[0] * window.cut(sure1), weights[1] * window.cut(sure2))
    judged = config.supervised.model_copy(update={"uncertainty": 0.0})  # the student alone foretells its error
    coloured = cut_coloured(batch, window)
    supervised = imitation_loss(teacher, coloured, labels, weights, config.augment, judged)
    return terms | {"supervised": config.labels * supervised}


def run(
    config: DistillConfig,
    teacher: FlowNetwork,
    student: FlowNetwork,
    dataset: Dataset,
    held_out: Dataset,
    folder: RunFolder,
    clock: Clock | None = None,
    validation: Validation | None = None,
) -> list[str]:
    """Let both networks learn in place, in turn, for up to `config.rounds` rounds; judged by label-free scores.

    Gives a sentence for each turn that config.never_worse left out or took back. `clock` and `validation` are made here
    unless given. InputError if config.multi_frame is set and no pair has a frame before it, or
    config.confidence.deviation and the student does not estimate its uncertainty.
    """
    _check(config)
    if config.multi_frame:
        require_previous(dataset, "multi_frame")
    if config.confidence.deviation is not None:
        foretelling(student)
    validation = validation or (
        Validation(held_out, config.score_pairs, config.data.frame) if config.never_worse else None
    )
    clock = clock or (Clock(config.minutes, folder) if config.minutes else None)
    examine = Examiner(_Covering(held_out, config.data.frame) if config.offline else held_out, config.score_pairs)
    labeller = Labeller(dataset, config, [] if config.data.held_out else evenly(len(dataset), config.score_pairs))

    def teach(turn: Turn) -> None:
        seconds = clock.allot(turn.stage, turn.share) if clock else math.inf
        saved = folder.restore(f"last_{turn.stage}") if config.offline else None
        finished = saved is not None and saved.get("step") == (clock.done.get(turn.stage) if clock else turn.steps)
        if config.offline:
            way = _offline(config, turn, _Pairs([]) if finished else _labels(config, turn, labeller, seconds))
        else:
            way = _online(config, turn, dataset, student)
        steps, replan = clock.plan(turn.stage) if clock else (turn.steps, None)
        rate = config.optimiser.model_copy(update={"learning_rate": turn.rate * config.optimiser.learning_rate})
        settings = config.model_copy(update={"optimiser": rate})
        train(
            turn.learner,
            examine=examine,
            config=settings,
            steps=steps,
            folder=folder,
            stage=turn.stage,
            replan=replan,
            **way,
        )

    return Rounds(config, teacher, student, teach, validation if config.never_worse else None).run()


def _online(config: DistillConfig, turn: Turn, dataset: Dataset, student: FlowNetwork) -> dict[str, Any]:
    """The steps and batches of a turn as the paper has them: the other network labels each batch."""
    forward = turn.learner is student
    previous = forward and config.multi_frame > 0
    return {
        "step": partial(teach_student if forward else teach_teacher, turn.other, turn.learner, config),
        "stream": partial(batches, dataset, config, labels=False, shift=turn.shift, previous=previous),
    }


def _labels(config: DistillConfig, turn: Turn, labeller: Labeller, seconds: float) -> Dataset:
    """The pseudo-labels of a turn of so many seconds. The teacher's own flow counts where it fits better."""
    networks = [turn.other, turn.learner] if turn.stage.endswith("teacher") else [turn.other]
    most = config.pairs if config.minutes else turn.steps * config.batch_size // _SAMPLES_OF_A_PAIR
    return labeller(networks, most, _LABELLING * seconds)


def _offline(config: DistillConfig, turn: Turn, labels: Dataset) -> dict[str, Any]:
    """The steps and batches of a turn whose pseudo-labels were made first."""
    return {
        "step": lambda batch, progress: label_terms(config, turn.learner, batch),
        "stream": partial(hard_batches, labels, config, turn.shift),
    }


def _check(config: DistillConfig) -> None:
    """InputError for settings that do not go together."""
    if not config.offline:
        return
    usual, own = (flat(one.model_dump()) for one in (DistillConfig(), config))
    changed = [key for key in usual if _only_online(key) and own[key] != usual[key]]
    if changed:
        raise InputError(f"{', '.join(changed)} would have no effect with offline=true; leave out one or the other.")


def _only_online(key: str) -> bool:
    """Whether a setting is one that only the paper's way has."""
    return f"{key}.".startswith(tuple(f"{one}." for one in _ONLINE_ONLY)) and key != "augment.crop"
