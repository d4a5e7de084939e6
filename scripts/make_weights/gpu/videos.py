"""Real video: its frames as textures, and its pairs with RAFT's pseudo-labels under the forward-backward check."""

from collections.abc import Sequence
from pathlib import Path

import cv2
import numpy as np
import torch

from mdflow.data.decoding.video import Video
from mdflow.data.io import write_image
from scripts.make_weights.gpu.costs import warp
from scripts.make_weights.gpu.layers import Weights, to_nchw, to_nhwc
from scripts.make_weights.gpu.native import DEVICE
from scripts.make_weights.gpu.pool import SLOT, Pool, Source, pack_pair
from scripts.make_weights.gpu.raft import Raft

MOST_FRAMES, TEXTURE_FRAMES = 240, 20  # of a clip
LONGER_SIDE = 640  # of labelled frames; most samples then shrink them, which makes the labels more exact
GAPS = 1, 1, 1, 2, 2, 3, 5  # frames from the first of a pair to the second
ITERATIONS = 10
RELATIVE, ABSOLUTE = 0.004, 0.3  # the limits of the check (Sundaram et al., ECCV 2010, have 0.01 and 0.5)


def read_clip(file: Path, textures: Path) -> np.ndarray:
    """A clip's frames (T,H,W,3) at the size for labelling. Some of them are written to `textures` at their own size."""
    video = Video(file)
    frames = [video[number] for number in range(min(len(video), MOST_FRAMES))]
    for number in np.linspace(0, len(frames) - 1, TEXTURE_FRAMES).astype(int):
        write_image(textures / f"{file.stem}_{number}.ppm", frames[number])
    height, width = frames[0].shape[:2]
    scale = min(1, LONGER_SIDE / max(height, width), (SLOT / 4 / height / width) ** 0.5)
    size = [int(side * scale) // 8 * 8 for side in (width, height)]
    return np.stack([cv2.resize(frame, size, interpolation=cv2.INTER_AREA) for frame in frames])


@torch.no_grad()
def label(pool: Pool, clips: Sequence[np.ndarray], weights: Weights, rng: np.random.Generator, count: int) -> None:
    """Add so many pairs of one of the clips to the pool, labelled both ways by a RAFT of these weights."""
    frames, gaps = clips[int(rng.integers(len(clips)))], rng.choice(GAPS, count)
    starts = rng.integers(len(frames) - gaps)
    images = torch.from_numpy(frames[np.r_[starts, starts + gaps]]).to(DEVICE).float()
    both_ways = to_nchw(torch.cat([images, images.roll(count, 0)])) / 255
    flows = to_nhwc(Raft().estimate(weights, both_ways, ITERATIONS))
    backward = warp(flows.roll(count, 0), flows, False)
    limit = RELATIVE * (flows.square() + backward.square()).sum(3) + ABSOLUTE
    agrees = (flows + backward).square().sum(3) < limit
    for number in range(count):
        pool.add(Source.VIDEO, pack_pair(images[number::count], agrees[number::count], flows[number::count]))
