"""LightFlow from nothing, level by level.

It has no cost volume, and as a whole it stays at zero flow for thousands of pairs. Its finest levels alone learn small
motion of smooth textures within seconds, and the coarser ones can then join them.
"""

from collections.abc import Iterator
from typing import Any

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.data.io import read_image
from mdflow.data.texture_bank import image_files
from mdflow.ops.arrays import pixel_grid
from mdflow.training.muon import Orthogonal
from scripts.make_weights.students import Stage
from scripts.make_weights.students.descent import Losses, descend, distance

# The heads end with a LeakyReLU. These outputs at rest, coarsest first, keep each on one straight side of it, and
# cancel in the heads' mean.
AT_REST = (-12.0, 3.0, 3.0, 3.0, 3.0)
SLOPE = 0.1
NARROW = 128  # channels: Muon would take longer for a wider layer than its gradient does
TEXTURE = (384, 512)


@torch.no_grad()
def initialize(network: Any, stage: Stage) -> None:
    """Begin with differences and sums of the blurred frames, weak coarse levels, and nearly zero flow."""
    blur, norm, _, mix, *_ = network.down[0]
    binomial = torch.tensor([0.25, 0.5, 0.25])
    blur.weight.copy_(binomial.outer(binomial))
    norm.running_var.fill_(1 / 16)
    norm.bias.fill_(2)  # above the activation's bend
    mix.weight[:, 3:] = mix.weight[:, :3]
    mix.weight[::2, 3:] *= -1
    for coarser, finer in zip(network.up, network.up[1:], strict=False):
        finer[3].weight[:, : coarser[3].out_channels] *= 0.1
    for head, rest in zip(network.predict, AT_REST, strict=True):
        gain = 1 if rest > 0 else 1 / SLOPE
        head[3].weight *= 0.04
        head[4].weight.fill_(gain * min(1, 32 / head[3].in_channels))
        head[4].bias.fill_(gain * rest)


def train_levels(network: Any, stage: Stage) -> None:
    """Supervise the levels from the finest to `stage.level`."""
    network.train(not stage.fixed_statistics)
    for fixed in (*network.down[0][:2], *(head[4] for head in network.predict)):
        fixed.eval().requires_grad_(False)
    weights = [weight for weight in network.parameters() if weight.requires_grad]
    narrow = {one: None for one in weights if one.dim() == 4 and 1 < min(one.shape[:2]) <= NARROW}
    others = [one for one in weights if one not in narrow]
    pairs = warped_pairs(stage)

    def losses() -> Losses:
        batch = zip(*(next(pairs) for _ in range(stage.batch_size)), strict=True)
        image1, image2, truth = (torch.from_numpy(np.stack(part)).movedim(-1, 1).float() for part in batch)
        images = torch.stack([image1, image2]) / 255
        images += torch.randn_like(images[:, :1]) * 0.012 * torch.rand(len(truth), 1, 1, 1) ** 2
        flow, truth = partial_flow(network, images[0], images[1], stage.level), F.avg_pool2d(truth, 4)
        return {"flow": distance(flow, truth, 0.8) / distance(0 * truth, truth, 0.8)}

    descend(losses, [Orthogonal(list(narrow)), torch.optim.AdamW(others, fused=True)], stage)


def partial_flow(network: Any, image1: Tensor, image2: Tensor, coarsest: int) -> Tensor:
    """The flow at 1/4, in pixels of the images, without the levels beyond `coarsest`."""
    x, skips = torch.cat([one[0] for one in network.encode(image1, image2)], 1), []
    x = x.contiguous(memory_format=torch.channels_last)
    for level, layer in enumerate(network.down[:coarsest], start=1):
        x = getattr(network.refine, str(level), nn.Identity())(layer(x))
        skips.append(x)
    flows: list[Tensor] = []
    for place in range(len(network.down) - coarsest, len(network.up)):
        layer, skip = network.up[place], skips.pop()
        if flows:
            x = layer(torch.cat([F.interpolate(x, scale_factor=2), skip], 1))
        else:
            x = layer(F.pad(skip, (0, 0, 0, 0, layer[0].in_channels - skip.shape[1], 0)))
        flows.append(network.predict[place](x) - AT_REST[place])
    total = torch.stack([F.interpolate(flow, x.shape[-2:]) for flow in flows]).sum(0)
    return total * (network.div_flow / len(AT_REST))


def waves(rng: np.random.Generator, knots: tuple[int, int, int], size: tuple[int, int]) -> np.ndarray:
    """Smooth noise of `size` through normal values on a grid of (rows, columns, channels)."""
    return np.atleast_3d(cv2.resize(rng.standard_normal(knots, np.float32), size[::-1], interpolation=cv2.INTER_CUBIC))


def noise_texture(rng: np.random.Generator) -> np.ndarray:
    """A texture with gradients everywhere, and no detail that a strided layer would alias."""
    grids = [(TEXTURE[0] // step, TEXTURE[1] // step) for step in (8, 16, 32)]
    octaves = [waves(rng, (*grid, 1), TEXTURE) + waves(rng, (*grid, 3), TEXTURE) / 2 for grid in grids]
    return np.clip(128 + 30 * np.sum(octaves, 0), 0, 255).astype(np.uint8)


def warped_pairs(stage: Stage) -> Iterator[tuple[np.ndarray, np.ndarray, np.ndarray]]:
    """Two images and their exact flow, without end. Synthetic scenes would take longer than this network's step."""
    rng, grid = np.random.default_rng(stage.seed), pixel_grid(stage.size)
    files = image_files(stage.textures)
    frames = [cv2.resize(read_image(file), TEXTURE[::-1], interpolation=cv2.INTER_AREA) for file in files]
    noise = [noise_texture(rng) for _ in range(12)]
    while True:
        textures = noise if rng.random() < stage.noise else frames
        texture = cv2.flip(textures[rng.integers(len(textures))], int(rng.integers(-1, 2)))
        flow = 0.7 * rng.standard_normal(2, np.float32) + 0.3 * waves(rng, (2, 2, 2), stage.size)
        if textures is frames and rng.random() < 0.4:  # a motion boundary
            flow += (waves(rng, (3, 3, 1), stage.size) > 0.4) * rng.standard_normal(2, np.float32) / 2
        flow *= np.exp(rng.uniform(*np.log(stage.motion)))
        top, left = rng.integers(np.subtract(TEXTURE, stage.size) + 1)
        columns, rows = cv2.split(grid + flow)
        first = cv2.remap(texture, columns + int(left), rows + int(top), cv2.INTER_LINEAR, None, cv2.BORDER_REFLECT)
        yield first, texture[top : top + stage.size[0], left : left + stage.size[1]], flow
