"""Quantisation-aware training without labels: a float network teaches its own integer version."""

import torch
from torch import Tensor

from mdflow.config import QuantizeConfig
from mdflow.data.augment.geometry import with_window
from mdflow.data.batches import Batch
from mdflow.data.sample import Dataset
from mdflow.evaluation.validation import examiner_of
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import for_shrunk_frames
from mdflow.ops.losses import supervised_loss
from mdflow.training.devices import pick_device
from mdflow.training.loop import train
from mdflow.training.pretrain import cut_coloured
from mdflow.training.runs.folder import RunFolder
from mdflow.training.stream import batches


def qat_step(teacher: FlowNetwork, learner: FlowNetwork, config: QuantizeConfig, batch: Batch) -> dict[str, Tensor]:
    """Distance of the integer network's last flow from the float network's on the same coloured crops.

    Unlike a student, the learner is meant to become the teacher, errors included: it sees what the teacher sees. The
    coarser flows are not judged: the teacher's own are far from its last, and this distance would outweigh rounding.
    """
    teacher, learner = (for_shrunk_frames(one, config.data.resize) for one in (teacher, learner))
    images = cut_coloured(batch, config.augment)
    with torch.no_grad():
        target = teacher(*images, last_only=True)[-1].float()
    learner.eval()  # the grids were laid for the running statistics that the float network uses
    flow = learner(*images, last_only=True)[-1].float()
    return {"imitation": supervised_loss([flow], target, torch.ones_like(target[:, :1]), config.loss)}


def run(
    config: QuantizeConfig,
    teacher: FlowNetwork,
    learner: FlowNetwork,
    dataset: Dataset,
    held_out: Dataset,
    folder: RunFolder,
) -> None:
    """Train the quantised `learner` in place on unlabelled pairs, judged by label-free scores."""
    device = pick_device(config.device)
    teacher.to(device).eval()
    learner.to(device)
    train(
        learner=learner,
        step=lambda batch, progress: qat_step(teacher, learner, config, batch),
        stream=lambda start: batches(dataset, config, start, [with_window]),
        examine=examiner_of(held_out, config),
        config=config,
        steps=config.steps,
        folder=folder,
        stage="qat",
        may_record=False,  # the teacher may be any network
    )
