"""The two kinds of training sample that are cut from labelled pairs in a pool: plain crops and hard views.

Both give a batch of "image1" and "image2" in [0,1], "flow12", its mask "valid1", the "weight" of each label, and
"own1", which marks the labels that come from the pair's own two frames.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor

from mdflow.config import AugmentConfig
from mdflow.data.augment.colour import draw_tones, toned
from mdflow.data.augment.copy_paste import log_uniform, paste_things
from mdflow.data.augment.distractors import add_shadows, add_vignettes, add_walls, draw_waves, waves_at
from mdflow.data.augment.geometry import Geometry, source_matrix
from mdflow.data.batches import Batch
from mdflow.data.pool import stacked, uploaded
from mdflow.ops.geometry import coordinate_grid, sample

COVERED = 0.45  # the share of a sample's pixel that must have labels
SHIFT = 6  # pixels by which the second frame's crop may lie beside the first's, or a steady motion would be memorised
# Real pairs stay among the views: with warps of single frames alone, slow scenes get much worse.
EXACT = 0.3  # share of the views that show one frame twice: their flow is exact, on blank surfaces too
ZOOM, MOST_SHRUNK = 0.65, 2.2  # the smallest view as a share of the largest, which shrinks by no more, or it aliases
PACES = 0.003, 0.1  # the slowest and the fastest added motion, as shares of the view's width
TURN, BEND = 0.8, 0.35  # turns and zooms, and bending, for each share of the pace
THINGS, THING_PACES = 5, (1.5, 18)  # at most in a view, and their slowest and fastest typical motion in pixels
WALLED, SHADOWED, VIGNETTED = 0.15, 0.2, 0.3  # shares of the views


class Labelled(NamedTuple):
    """One direction of a pair in a pool.

    `clean` are its frames (3,H,W) from 0 to 255, and `degraded` the same with blur and noise. `labels` (5,H,W) are the
    flow, its mask, the weight and the mask of the pair's own labels; all are zero where there is no label.
    """

    clean: tuple[Tensor, Tensor]
    degraded: tuple[Tensor, Tensor]
    labels: Tensor

    def at_rest(self) -> Labelled:
        """Frame 1 twice, with its exact flow."""
        labels = torch.ones_like(self.labels)
        labels[:2] = 0
        return Labelled((self.clean[0],) * 2, (self.degraded[0],) * 2, labels)


def plain_crops(
    pairs: Sequence[Labelled], shrinks: np.ndarray, low: np.ndarray, config: AugmentConfig, rng: np.random.Generator
) -> Batch:
    """Crops that show the pairs as a network will meet them: shrunk by `shrinks` (B,), in their own colours and noise.

    Frames that are too small are enlarged. Where `low` (B,) is set, the crop holds the lower edge, and half of the time
    a corner; it has no SHIFT then, which would move a bonnet.
    """
    size, whole, count = np.array(config.crop[::-1]), sizes_of(pairs), len(pairs)
    scales = np.minimum(shrinks, (whole / size).min(1))[:, None]
    room = (whole / scales - size + 1e-6).astype(int)
    shift = room.clip(max=SHIFT)
    corners = rng.integers(room - shift + 1) + rng.integers(shift + 1, size=(2, count, 2))
    lowest = (room * np.c_[rng.uniform(-0.5, 1.5, count).clip(0, 1), np.ones(count)]).round()
    middles = scales * (np.where(low[:, None], lowest, corners) + size / 2) - 0.5
    scales = np.broadcast_to(scales * draw_flips(count, config, rng), middles.shape)
    matrices = to_sources(middles, scales, np.zeros((2, count)), np.zeros_like(middles), size, pairs[0].labels.device)
    return warped([one.clean for one in pairs], [one.labels for one in pairs], Geometry(*matrices, config.crop))


def hard_views(pairs: Sequence[Labelled], config: AugmentConfig, rng: np.random.Generator) -> Batch:
    """Views with a camera's motion and a smooth warp added, slow to fast, with pasted things and in other colours.

    No photometric loss reaches large motion or what leaves the frame; here both have labels (Stone et al., CVPR 2021).
    """
    count = len(pairs)
    pairs = [one.at_rest() if rng.random() < EXACT else one for one in pairs]
    batch = warped([one.degraded for one in pairs], [one.labels for one in pairs], draw_cameras(pairs, config, rng))
    paces, things = log_uniform(THING_PACES, count, rng), rng.integers(-2, THINGS + 1, count)
    change_some(batch, rng.random(count) < WALLED, lambda some, _: add_walls(some, rng))
    change_some(batch, rng.random(count) < SHADOWED, lambda some, places: add_shadows(some, paces[places], rng))
    for before in range(THINGS):
        change_some(batch, things > before, lambda some, places: paste_things(some, paces[places], rng))
    change_some(batch, rng.random(count) < VIGNETTED, lambda some, _: add_vignettes(some, rng))
    if config.colour:
        tones = draw_tones(count, config, rng)
        batch |= {name: toned(batch[name], tones[:, place]) for place, name in enumerate(("image1", "image2"))}
    return batch


def draw_cameras(pairs: Sequence[Labelled], config: AugmentConfig, rng: np.random.Generator) -> Geometry:
    """For each pair two views between which the camera moves. The first is also bent, as by parallax."""
    size, whole, count, device = np.array(config.crop[::-1]), sizes_of(pairs), len(pairs), pairs[0].labels.device
    paces = log_uniform(PACES, count, rng)[:, None]
    largest = (whole / size).min(1, keepdims=True).clip(max=MOST_SHRUNK)
    scales = largest * ZOOM ** rng.random((count, 1)) * rng.uniform(0.85, 1, (count, 2))
    middles = (whole - 1) / 2 + (whole - scales * size) * rng.uniform(-0.5, 0.5, (count, 2))
    ways = scales * paces * rng.normal(size=(count, 2)) * size / 2
    second = np.stack([0 * paces, TURN * paces])  # which alone turns, zooms, stretches and shears against the first
    zooms = np.exp(second * (rng.normal(size=(count, 1)) + rng.normal(0, 0.4, (count, 2))))
    angles = np.degrees(rng.normal(0, 0.08, count) + second[..., 0] * rng.normal(0, 0.5, count))
    scales, shears = scales * draw_flips(count, config, rng) * zooms, second * rng.normal(0, 0.4, (count, 2))
    matrices = to_sources(np.stack([middles - ways, middles + ways]), scales, angles, shears, size, device)
    lengths = size[0] * rng.uniform(0.25, 1, count)
    depths = waves_at(draw_waves(count, rng, device), coordinate_grid(*config.crop, device), lengths)
    bends = uploaded(BEND * paces * lengths[:, None] * rng.normal(size=(count, 2)), device)
    return Geometry(*matrices, config.crop, depths * bends[..., None, None])


def sizes_of(pairs: Sequence[Labelled]) -> np.ndarray:
    """The width and height (B,2) of each pair."""
    return np.array([one.labels.shape[:0:-1] for one in pairs])


def draw_flips(count: int, config: AugmentConfig, rng: np.random.Generator) -> np.ndarray:
    """The signs (count,2) of x and y."""
    return np.where(rng.random((count, 2)) < [config.flip_horizontal, config.flip_vertical], -1, 1)


def to_sources(
    middles: np.ndarray,
    scales: np.ndarray,
    angles: np.ndarray,
    shears: np.ndarray,
    size: np.ndarray,
    device: torch.device,
) -> tuple[Tensor, Tensor]:
    """`source_matrix` of both frames on a device, from arrays (2,B,...) with a row for each frame."""
    middle, scale, angle, shear = (torch.tensor(one).flatten(0, 1) for one in (middles, scales, angles, shears))
    first, second = uploaded(source_matrix(middle, scale, angle, torch.tensor(1.0 * size), shear), device).chunk(2)
    return first, second


def warped(frames: Sequence[tuple[Tensor, Tensor]], labels: Sequence[Tensor], geometry: Geometry) -> Batch:
    """The batch that a geometry cuts. A label is the mean of the known ones around it, so unknown ones do not bleed."""
    image1, image2 = (stacked(images, "replicate") for images in zip(*frames, strict=True))
    flow, share, weight, own = sample(stacked(labels, "constant"), geometry.source1).split([2, 1, 1, 1], 1)
    valid, share = (share > COVERED).float(), share.clamp(min=1e-3)
    return {
        "image1": geometry.image1(image1).div_(255),
        "image2": geometry.image2(image2).div_(255),
        "flow12": geometry.between_crops(flow / share),
        "valid1": valid,
        "weight": valid * weight / share,
        "own1": valid * (own > 0.99 * share),
    }


def change_some(batch: Batch, chosen: np.ndarray, change: Callable[[Batch, np.ndarray], None]) -> None:
    """Let a function change the `chosen` (B,) samples of a batch in place. It is given them, and their places."""
    if chosen.all():
        change(batch, np.arange(len(chosen)))
    elif chosen.any():
        index = uploaded(places := np.flatnonzero(chosen), batch["image1"].device)
        change(some := {name: maps.index_select(0, index) for name, maps in batch.items()}, places)
        for name, maps in some.items():
            batch[name].index_copy_(0, index, maps)
