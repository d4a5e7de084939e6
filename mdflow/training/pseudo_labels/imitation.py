"""One network learns to see in augmented frames what is known of the clean ones."""

import torch
from torch import Tensor

from mdflow.config import AugmentConfig, SupervisedConfig
from mdflow.data.augment.geometry import Geometry, crop_inside, erase
from mdflow.data.batches import Batch
from mdflow.networks.network import FlowNetwork
from mdflow.ops.padding import pad
from mdflow.training.pseudo_labels.uncertainty import judged_loss

Pair = tuple[Tensor, Tensor]


def pseudo_labels(network: FlowNetwork, image1: Tensor, image2: Tensor) -> Pair:
    """A frozen network's (flow12, flow21) on clean frames of any size, without gradients."""
    network.eval()
    fit_frames = pad((image1.shape[2], image1.shape[3]), network.stride)
    with torch.no_grad():
        flows12, flows21 = network.both_directions(fit_frames.apply(image1), fit_frames.apply(image2), last_only=True)
    return fit_frames.undo(flows12[-1].float()), fit_frames.undo(flows21[-1].float())


def imitation_loss(
    network: FlowNetwork,
    images: Pair,
    flows: Pair,
    weights: Pair,
    drawn: Batch,
    augment: AugmentConfig,
    config: SupervisedConfig,
) -> Tensor:
    """Distance of the network's flows on A(images) to A(flows) where A(weights) is set, both directions.

    images: (image1, image2), (B,3,H,W), photometrically augmented; flows: (flow12, flow21), the labels of the clean
    pair on the same grid; weights: their masks (B,1,H,W). `drawn` has the geometric part of A, by
    `with_geometry`; the eraser takes boxes out of the frame that is looked up, so that the network learns to
    guess what it cannot see (SMURF).
    """
    first, second = drawn["to_source1"], drawn["to_source2"]
    crop = crop_inside((images[0].shape[2], images[0].shape[3]), augment)
    geometry = Geometry(torch.cat([first, second]), torch.cat([second, first]), crop)
    target = geometry.flow12(torch.cat(flows).detach())
    weight = geometry.mask1(torch.cat(weights))
    seen1 = geometry.image1(torch.cat(images))
    seen2 = erase(geometry.image2(torch.cat(images[::-1])), torch.cat([drawn["boxes2"], drawn["boxes1"]]))
    return judged_loss(network, seen1, seen2, target, weight, config)
