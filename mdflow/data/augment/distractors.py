"""What seems to move otherwise than it does, put into labelled pairs: wallpaper, shadows, a lens's dark corners.

Each function changes a batch in place. Its "image1" and "image2" are in [0,1], and "flow12" is their flow.
"""

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.data.augment.geometry import Size, transform
from mdflow.data.batches import Batch
from mdflow.data.pool import uploaded
from mdflow.ops.geometry import coordinate_grid, sample

KNOTS, FINER = 12, 4  # random values along a side of `draw_waves`, and the pixels between two of them
PERIOD, FINEST_PERIOD = 3, 2.2  # pixels, of a wall's pattern
FITTED = 12  # pixels between the vectors to which a wall's motion is fitted


def draw_waves(count: int, rng: np.random.Generator, device: torch.device) -> Tensor:
    """Smooth noise of about unit strength, which `waves_at` reads."""
    knots = uploaded(rng.standard_normal((count, 1, KNOTS, KNOTS)), device)
    return F.interpolate(knots, scale_factor=FINER, mode="bicubic")


def waves_at(waves: Tensor, points: Tensor, lengths: np.ndarray) -> Tensor:
    """That noise (B,1,h,w) at points (B,2,h,w), stretched so that it changes within `lengths` (B,) pixels."""
    return sample(waves, points * uploaded(FINER / lengths, waves.device).view(-1, 1, 1, 1), padding="reflection")


def grid_of(batch: Batch) -> tuple[Tensor, Size]:
    """The pixels (1,2,h,w) of a batch's images, and their size."""
    height, width = batch["image1"].shape[2:]
    return coordinate_grid(height, width, batch["image1"].device), (height, width)


def add_walls(batch: Batch, rng: np.random.Generator) -> None:
    """Cover a side of each pair with a wall that moves as the rest does. Its fine pattern may be too faint to see."""
    flow, (grid, (height, width)), count = batch["flow12"], grid_of(batch), len(batch["flow12"])
    rows, columns = np.mgrid[:height:FITTED, :width:FITTED].reshape(2, -1)
    fit = uploaded(np.linalg.pinv(np.c_[columns, rows, np.ones_like(rows)]), flow.device)
    motion = transform((flow[:, :, None, ::FITTED, ::FITTED].flatten(3) * fit).sum(3), grid)
    # The pattern is two plane waves at right angles.
    numbers = 2 * np.pi / (PERIOD * rng.lognormal(0, 0.4, count)).clip(FINEST_PERIOD)
    along = numbers[:, None] * np.exp(2j * np.pi * rng.random((count, 1))) * [1, 1j]
    to_phases = uploaded(np.stack([along.real, along.imag, rng.uniform(0, 2 * np.pi, (count, 2))], 2), flow.device)
    swings = rng.normal(0, 0.15, (count, 3, 2)) * rng.random((count, 1, 1)) ** 2
    to_colours = uploaded(np.dstack([swings, rng.uniform(0.2, 0.8, (count, 3))]), flow.device)[..., None, None]
    normal = rng.normal([0, -1], 0.6, (count, 2))
    normal /= np.hypot(*normal.T)[:, None]
    edge = np.c_[normal, -(normal * rng.uniform(0.3, 0.8, (count, 2)) * [width, height]).sum(1)]
    for name, points in ("image2", grid), ("image1", grid + motion):
        swing = transform(to_phases, points).sin_()
        wall = to_colours[:, :, 0] * swing[:, :1] + to_colours[:, :, 1] * swing[:, 1:] + to_colours[:, :, 2]
        share = transform(uploaded(edge[:, None], flow.device), points).clamp_(0, 1)
        batch[name].lerp_(wall.clamp_(0, 1), share)
    flow.lerp_(motion, share.round_())


def add_shadows(batch: Batch, paces: np.ndarray, rng: np.random.Generator) -> None:
    """Put soft shadows on each pair, which move by about half of `paces` (B,) pixels against its mean flow."""
    flow, (grid, (height, _)), count = batch["flow12"], grid_of(batch), len(paces)
    waves, lengths = draw_waves(count, rng, flow.device), height / rng.uniform(2, 6, count)
    drawn = np.c_[rng.normal(0, paces[:, None] / 2, (count, 2)), rng.uniform([0.8, 0.15], [5, 0.6], (count, 2))]
    way, sharpness, depth = uploaded(drawn, flow.device)[..., None, None].split([2, 1, 1], 1)
    for name, points in ("image1", grid), ("image2", grid - way - flow.mean((2, 3), keepdim=True)):
        shade = ((waves_at(waves, points, lengths) - 0.7) * sharpness).clamp_(0, 1)
        batch[name].mul_(1 - depth * shade)


def add_vignettes(batch: Batch, rng: np.random.Generator) -> None:
    """Let each pair grow darker towards its corners, however the scene moves."""
    count, _, height, width = batch["image1"].shape
    down, right = (np.linspace(-1, 1, side) + rng.normal(0, 0.15, (count, 1)) for side in (height, width))
    strength, device = rng.uniform(0.05, 0.5, (count, 1)), batch["image1"].device
    rows = uploaded(1 + strength * rng.uniform(0.3, 1, (count, 1)) * down**2, device)
    dimming = rows[:, None, :, None] + uploaded(strength * right**2, device)[:, None, None]
    for name in "image1", "image2":
        batch[name].div_(dimming)
