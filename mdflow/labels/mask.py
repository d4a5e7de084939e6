"""The stage that drops the pseudo-labels which a pair's frames do not confirm."""

import torch

from mdflow.config import ConfidenceConfig
from mdflow.data.batches import planes
from mdflow.inference.predictor import image_tensor
from mdflow.labels.confidence import reliable_mask
from mdflow.labels.labels import LabelledPair
from mdflow.ops.geometry import inside_frame


def masked(confidence: ConfidenceConfig, device: torch.device, pair: LabelledPair) -> LabelledPair:
    """The pair with only those of its own labels that the confidence mask keeps. Added labels all stay."""
    images = {number: image_tensor(pair.images[number]).to(device) for number in (1, 2)}
    flows = {direction: planes(labels.flow)[None].to(device) for direction, labels in pair.labels.items()}
    for (start, end), labels in pair.labels.items():
        flow = flows[start, end]
        if (end, start) in flows:
            kept = reliable_mask(images[start], images[end], flow, flows[end, start], confidence)
        else:  # without a backward flow, the census distance alone has to find occlusions
            census = confidence.model_copy(update={"occlusion": False})
            kept = reliable_mask(images[start], images[end], flow, flow, census)
            kept = kept * inside_frame(flow) if confidence.occlusion else kept
        pair = pair.with_labels((start, end), labels.without(labels.own() & ~(kept[0, 0].cpu().numpy() > 0)))
    return pair
