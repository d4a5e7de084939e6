"""Textures and labelled pairs on the device, and the batches that kernels/scenes.cpp renders from them."""

from collections.abc import Sequence
from enum import IntEnum
from itertools import batched

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from scripts.make_weights.gpu.layers import to_nchw, to_nhwc
from scripts.make_weights.gpu.native import DEVICE, launch, library

MOST_ENTRIES, UNIT_WEIGHT = 1 << 17, 32  # as in kernels/pool.h
SLOT = 4 * 310_000  # pixels of all maps of a pair


class Source(IntEnum):
    """Where a sample's background comes from. The pool holds the first three, and the others are rendered anew."""

    DRIVES = 0
    SCENES = 1
    VIDEO = 2
    PLANES = 3
    WORLDS = 4


ROOM = {Source.DRIVES: 0.56, Source.SCENES: 0.33, Source.VIDEO: 0.11}  # shares of the pool's memory
# The maps that are frame 1, frame 2 and the flow in each use of a pair. Drives go forwards twice as often.
FORWARD, BACKWARD = (0, 1, 2), (1, 0, 3)
USES = {Source.DRIVES: [FORWARD, FORWARD, BACKWARD], Source.SCENES: [FORWARD], Source.VIDEO: [FORWARD, BACKWARD]}


def pack_colours(colours: Tensor) -> Tensor:
    """Four channels (...,4) from 0 to 255 as the bytes of one int32 (...)."""
    return colours.float().round().clamp(0, 255).to(torch.uint8).contiguous().view(torch.int32)[..., 0]


def pack_pair(images: Tensor, weights: Tensor, flows: Tensor) -> Tensor:
    """The maps (2+N,H,W) of images (2,H,W,3) from 0 to 255, the weights (2,H,W) of their flows, and flows (N,H,W,2)."""
    halves = flows.nan_to_num().clamp(-6e4, 6e4).half().contiguous().view(torch.int32)[..., 0]
    return torch.cat([pack_colours(torch.cat([images, UNIT_WEIGHT * weights[..., None]], 3)), halves])


def make_mipmaps(textures: Sequence[np.ndarray]) -> Tensor:
    """A row for each texture (512,512,3), with all its levels."""
    maps = to_nchw(F.pad(torch.from_numpy(np.stack(textures)).to(DEVICE).float(), (0, 1)))
    return torch.cat([pack_colours(to_nhwc(F.avg_pool2d(maps, 2**level))).flatten(1) for level in range(10)], 1)


class Pool:
    """Takes `size` bytes. Each source has a ring of slots there, in which a new pair replaces the oldest."""

    def __init__(self, textures: Sequence[np.ndarray], size: float) -> None:
        self.texels = torch.cat([make_mipmaps(some) for some in batched(textures, 64)])  # noqa: B911
        self.slots = [max(int(share * size / 4 / SLOT), 1) for share in ROOM.values()]
        # A step on another stream may read an entry while it changes, and then reads past that slot's end.
        self.pixels = torch.zeros(sum(self.slots) + 2, SLOT, dtype=torch.int32, device=DEVICE)
        self.entries = torch.zeros(len(ROOM), MOST_ENTRIES, 5, dtype=torch.long, device=DEVICE)
        self.counts, self.added = torch.zeros(len(ROOM), dtype=torch.int32, device=DEVICE), [0] * len(ROOM)

    def add(self, source: Source, maps: Tensor) -> None:
        """Store the maps of `pack_pair`, which have at most SLOT pixels."""
        place, uses = self.added[source] % self.slots[source], USES[source]
        slot = sum(self.slots[:source]) + place
        self.pixels[slot, : maps.numel()] = maps.flatten()
        rows = [[*(slot * SLOT + number * maps[0].numel() for number in use), *maps.shape[1:]] for use in uses]
        self.entries[source, place * len(uses) : (place + 1) * len(uses)] = torch.tensor(rows)
        self.added[source] += 1
        self.counts[source] = min(self.added[source], self.slots[source]) * len(uses)

    def render(
        self, seed: Tensor, shares: Tensor, count: int, height: int, width: int
    ) -> tuple[Tensor, Tensor, Tensor]:
        """Images (2B,3,H,W), their flow with its weight (B,3,H,W), and each pair's `Source`.

        `shares` are those of the pool's three sources, and then that of the worlds among the other samples.
        """
        images, flows = (torch.empty(many, height, width, 3, device=DEVICE) for many in (2 * count, count))
        sources = torch.empty(count, dtype=torch.int32, device=DEVICE)
        scenes = torch.empty(count * library("scenes").scene_bytes(), dtype=torch.uint8, device=DEVICE)
        stored = self.texels, len(self.texels), self.pixels, self.entries, self.counts
        launch("scenes", "render", scenes, seed, *stored, shares, count, height, width, images, flows, sources)
        copy_blocks(images.nan_to_num_()[:count], images[count:], sources)
        return to_nchw(images), to_nchw(flows), sources


def copy_blocks(first: Tensor, second: Tensor, sources: Tensor) -> None:
    """Give some second frames (B,H,W,3) the first one's blocks where they differ little, as a codec does."""
    chance, amount = torch.rand(2, len(sources), device=DEVICE)
    odds = 0.25 * (sources == Source.DRIVES) + 0.1 * (sources >= Source.PLANES)
    limits = ((chance < odds) * 0.7 / 255 * (1.8 * amount).exp()).view(-1, 1, 1, 1, 1, 1)
    for one, two, limit, side in zip(first.chunk(2), second.chunk(2), limits.chunk(2), (4, 8), strict=False):
        one, two = (frame.unflatten(2, (-1, side)).unflatten(1, (-1, side)) for frame in (one, two))
        two.copy_(torch.where((one - two).square_().mean((2, 4, 5), keepdim=True) < limit.square(), one, two))
