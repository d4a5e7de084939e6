"""The confidence mask of labelled pairs: it drops the pseudo-labels that a pair's frames do not confirm."""

from collections.abc import Sequence
from itertools import groupby

import numpy as np
import torch
from torch import Tensor

from mdflow.config import ConfidenceConfig
from mdflow.data.pool import uploaded
from mdflow.labels.confidence import reliable_mask
from mdflow.labels.labels import LabelledPair
from mdflow.ops.geometry import inside_frame


def masked(confidence: ConfidenceConfig, device: torch.device, pairs: Sequence[LabelledPair]) -> list[LabelledPair]:
    """The pairs with only those of their own labels that the mask keeps. Added labels all stay."""
    alike = groupby(pairs, lambda pair: (pair.images[1].shape, len(pair.labels)))
    return [pair for _, group in alike for pair in masked_together(confidence, device, list(group))]


def masked_together(
    confidence: ConfidenceConfig, device: torch.device, pairs: list[LabelledPair]
) -> list[LabelledPair]:
    """The same of pairs of one size, as one batch."""

    def batch_of(maps: list[np.ndarray]) -> Tensor:
        return uploaded(np.stack(maps).transpose(0, 3, 1, 2), device)

    images = {number: batch_of([pair.images[number] for pair in pairs]) / 255 for number in (1, 2)}
    flows = {way: batch_of([pair.labels[way].flow for pair in pairs]) for way in pairs[0].labels}
    for (start, end), flow in flows.items():
        if (end, start) in flows:
            kept = reliable_mask(images[start], images[end], flow, flows[end, start], confidence)
        else:  # without a backward flow, the census distance alone has to find occlusions
            census = confidence.model_copy(update={"occlusion": False})
            kept = reliable_mask(images[start], images[end], flow, flow, census)
            kept = kept * inside_frame(flow) if confidence.occlusion else kept
        for place, is_kept in enumerate((kept[:, 0] > 0).cpu().numpy()):
            labels = pairs[place].labels[start, end]
            pairs[place] = pairs[place].with_labels((start, end), labels.without(labels.own() & ~is_kept))
    return pairs
