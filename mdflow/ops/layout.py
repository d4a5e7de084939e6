"""Where the channels of maps lie in memory."""

import torch
from torch import Tensor

from mdflow.ops import geometry


def needs_channels_first(maps: Tensor) -> bool:
    """Whether they are on a device that fails on maps with their channels last."""
    return maps.device.type in geometry.CHANNELS_FIRST


def in_fast_layout(maps: Tensor) -> Tensor:
    """Maps (B,C,H,W) with their channels last, as convolutions want them; first, where the device needs that."""
    return maps.contiguous() if needs_channels_first(maps) else maps.contiguous(memory_format=torch.channels_last)


def in_safe_layout(maps: Tensor) -> Tensor:
    """Maps (B,C,H,W) as they are; with their channels first, where the device needs that."""
    return maps.contiguous() if needs_channels_first(maps) else maps
