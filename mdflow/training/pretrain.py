"""MDFlow's stage 1: a light network learns from raw video alone."""

import copy
import math
from functools import partial

import torch
from torch import Tensor

from mdflow.config import AugmentConfig, PretrainConfig
from mdflow.data.augment.geometry import cropped, with_geometry, with_window
from mdflow.data.batches import Batch
from mdflow.data.sample import Dataset
from mdflow.evaluation.validation import examiner_of
from mdflow.networks.network import FlowNetwork
from mdflow.networks.one_decoder import one_decoder
from mdflow.networks.own import as_flow_network
from mdflow.networks.sizes import for_shrunk_frames
from mdflow.ops.geometry import inside_frame, resize_flow
from mdflow.ops.losses import endpoint_error, masked_mean
from mdflow.ops.occlusion import visible_inside
from mdflow.training.clock import Clock
from mdflow.training.devices import training_modes
from mdflow.training.loop import train
from mdflow.training.pseudo_labels.imitation import Pair, imitation_loss, pseudo_labels
from mdflow.training.runs.folder import RunFolder
from mdflow.training.stream import batches
from mdflow.training.unsupervised import Crops, changes_of, unsupervised_loss

HIDDEN = 0.2  # how much the anchor holds what is not visible, against what leaves the frame
SELF_RAMP = 0.1  # the share of the run over which the self-supervised term grows (UFlow, SMURF)
RAMP_STAIRS = 4  # in which it does so where the step is recorded


def pretrain_step(
    network: FlowNetwork, config: PretrainConfig, batch: Batch, progress: float, start: FlowNetwork | None = None
) -> dict[str, Tensor]:
    """Photometric and smoothness terms on the clean crops; later also the network's own flow on augmented ones.

    The self-supervised term is ARFlow's (Liu et al., CVPR 2020): the flow of the clean pass, masked by its
    own occlusion, is the label of a second pass over the augmented pair. `start`, a frozen network, anchors what is not
    visible, and labels what is.
    """
    crops = cut_crops(batch, config.augment)
    flows12, flows21 = network.both_directions(crops.image1, crops.image2)
    terms, visible = unsupervised_loss(crops, flows12, flows21, config.loss, progress, network.stepwise)
    if start is not None:
        known, seen = known_flows(start, batch, config.augment)
        flows = torch.cat([flows12[-1], flows21[-1]]).float()
        if config.anchor:
            terms["anchor"] = config.anchor * anchor_loss(known, crops, flows, visible)
        if config.labels:
            terms["labels"] = config.labels * label_loss(known, seen, flows)
    ramp = min(max((progress - config.self_from) / SELF_RAMP, 0), 1)
    if config.self_weight and ramp:
        size = crops.image1.shape[-2:]
        labels = (resize_flow(flows12[-1].float(), size), resize_flow(flows21[-1].float(), size))
        coloured = cut_coloured(batch, config.augment)
        own = imitation_loss(network, coloured, labels, visible, batch, config.augment, config.self_loss)
        terms["self"] = ramp * config.self_weight * own
    return terms


def known_flows(start: FlowNetwork, batch: Batch, config: AugmentConfig) -> Pair:
    """A frozen network's flows of the whole frames, cut to the crops, and where they are visible; flow12 first.

    (2B,2,h,w) and (2B,1,h,w). With fine iterations and whole frames it knows more than the network that learns sees.
    """
    flow12, flow21 = pseudo_labels(start, batch["image1"], batch["image2"])
    visible1, visible2 = visible_inside(flow12, flow21), visible_inside(flow21, flow12)
    cut = [cropped(maps, batch, config) for maps in (flow12, flow21, visible1, visible2)]
    return torch.cat(cut[:2]), torch.cat(cut[2:])


def anchor_loss(known: Tensor, crops: Crops, flows: Tensor, visible: Pair) -> Tensor:
    """Mean distance, in pixels, from the flow of the start where nothing visible says more, both directions.

    Where that flow leaves the frame no photometric term ever speaks, and smoothness alone makes a pixel as slow as its
    neighbours; a start that was taught with labels knows better. What is merely not visible counts less: it may be
    wrong and be mended yet. (Not in MDFlow, which starts from nothing.)
    """
    leaves = 1 - inside_frame(known, crops.frame1.shape[-2:], torch.cat([crops.origin, crops.origin]))
    weight = torch.maximum(leaves, HIDDEN * (1 - torch.cat(visible)))
    return masked_mean(endpoint_error(resize_flow(flows, known.shape[-2:]), known) * weight)


def label_loss(known: Tensor, seen: Tensor, flows: Tensor) -> Tensor:
    """Distance, in pixels, from the start's flow where that is visible, both ways; divided by all pixels.

    The teacher is the start itself, and the network learns to see in a crop what that sees in the whole frame by fine
    iterations. (Not in MDFlow, whose labels come from another network.)
    """
    return masked_mean(endpoint_error(resize_flow(flows, known.shape[-2:]), known) * seen)


def cut_crops(batch: Batch, config: AugmentConfig) -> Crops:
    """The crops of `with_window` of the clean frames."""
    frames = batch["image1"], batch["image2"]
    image1, image2 = (cropped(frame, batch, config) for frame in frames)
    return Crops(image1, image2, *frames, batch["corners"].float())


def cut_coloured(batch: Batch, config: AugmentConfig) -> Pair:
    """The same crops of the coloured frames."""
    return cropped(batch["coloured1"], batch, config), cropped(batch["coloured2"], batch, config)


def sees_itself_from(config: PretrainConfig) -> int | None:
    """The step from which on the network may be shown its own flow on coloured frames, if it ever is."""
    if not config.self_weight:
        return None
    return 0 if config.minutes else math.floor(config.self_from * config.steps)


@training_modes()
def run(
    config: PretrainConfig,
    network: torch.nn.Module,
    dataset: Dataset,
    held_out: Dataset,
    folder: RunFolder,
    clock: Clock | None = None,
) -> None:
    """Train `network` in place on unlabelled pairs, judged on `held_out` by label-free scores.

    `clock`: of config.minutes, where it runs already.
    """
    network = as_flow_network(network)
    is_anchored = config.anchor or config.labels
    start = for_shrunk_frames(copy.deepcopy(network).eval(), config.data.resize) if is_anchored else None
    steps, replan = config.steps, None
    if config.minutes:
        clock = clock or Clock(config.minutes, folder)
        clock.allot("pretrain", 1)
        steps, replan = clock.plan("pretrain")
    draws = (with_window, with_geometry) if config.self_weight else (with_window,)
    stairs = [config.self_from + SELF_RAMP * stair / RAMP_STAIRS for stair in range(RAMP_STAIRS + 1)]
    with one_decoder(network, config.one_decoder):
        train(
            learner=network,
            step=lambda batch, progress: pretrain_step(network, config, batch, progress, start),
            stream=partial(batches, dataset, config, draws=draws, coloured_from=sees_itself_from(config)),
            examine=examiner_of(held_out, config),
            config=config,
            steps=steps,
            folder=folder,
            stage="pretrain",
            replan=replan,
            changes_at=changes_of(config.loss) + stairs * bool(config.self_weight),
        )
