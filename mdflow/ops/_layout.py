"""Where the channels of maps lie in memory."""

import torch
from torch import Tensor

# With channels last, Apple's GPUs raise, abort or compute wrongly in BatchNorm, pooling and grid_sample
# (pytorch#175189, #188371, #175190 and #174339).
CHANNELS_FIRST = ("mps",)


def needs_channels_first(maps: Tensor) -> bool:
    """Whether they are on a device that fails on maps with their channels last."""
    return maps.device.type in CHANNELS_FIRST


def in_fast_layout(maps: Tensor) -> Tensor:
    """Maps (B,C,H,W) with their channels last, as convolutions want them; first, where the device needs that."""
    return maps.contiguous() if needs_channels_first(maps) else maps.contiguous(memory_format=torch.channels_last)


def in_safe_layout(maps: Tensor) -> Tensor:
    """Maps (B,C,H,W) as they are; with their channels first, where the device needs that."""
    return maps.contiguous() if needs_channels_first(maps) else maps
