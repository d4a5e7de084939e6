"""What a pool holds of a labelled pair."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor

from mdflow.data.augment.head_crops import PooledExample
from mdflow.data.augment.samples import Labelled
from mdflow.data.batches import planes, reverse
from mdflow.data.pool import uploaded
from mdflow.data.sample import Sample, added_in
from mdflow.ops.motion_weights import motion_weights

# For each pixel: both frames twice with the labels of both directions; the pair at another speed; the head's example.
PAIR_BYTES, FASTER_BYTES, HEAD_BYTES = 32, 16, 14
LONGEST = 6e4  # pixels; half precision holds no longer flow


class Entry(NamedTuple):
    """A pair with pseudo-labels on a device. Its plain crops show it shrunk by `shrink`.

    `faster` is the pair with its ground at another speed, and `head` what a refinement head learns of it.
    """

    directions: Sequence[Labelled]
    shrink: float = 1
    faster: Labelled | None = None
    head: Sequence[PooledExample] = ()


def directions_of(
    pair: Sample, device: torch.device, degraded: Sequence[np.ndarray] = (), weighs_motion: bool = False
) -> list[Labelled]:
    """A labelled pair on a device, and played backwards too if its flow is known that way.

    `degraded` are its frames with blur and noise. With `weighs_motion`, small moving things count more.
    """
    first, second, *others = (uploaded(planes(image), device) for image in (pair.image1, pair.image2, *degraded))
    third, fourth = others or (first, second)
    found = [Labelled((first, second), (third, fourth), uploaded(labels_of(pair, weighs_motion), device))]
    if pair.flow21 is not None:
        found += [Labelled((second, first), (fourth, third), uploaded(labels_of(reverse(pair), weighs_motion), device))]
    return found


def labels_of(pair: Sample, weighs_motion: bool) -> Tensor:
    """The maps (5,H,W) of `Labelled.labels` in half precision, which keeps a flow of 64 px to 0.03 px."""
    assert pair.flow12 is not None  # it is labelled
    known, flow = pair.known1, np.nan_to_num(pair.flow12).clip(-LONGEST, LONGEST)
    weight = known * motion_weights(flow) if weighs_motion else known
    masks = np.stack([known, weight, known & ~added_in(pair)])
    return torch.cat([(planes(flow) * torch.from_numpy(known)).half(), torch.from_numpy(masks).half()])
