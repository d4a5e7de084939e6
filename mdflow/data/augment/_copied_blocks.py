"""Blank blocks that a codec has copied from frame 1 in place. Their faint texture stands still, whatever moves.

A network learns to see through them only if its samples have such blocks, and its pseudo-labels do not follow them.
"""

from dataclasses import replace

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.data.sample import Sample

SIDES = 4, 8, 16  # of a sample's blocks, in pixels; samples show the frames at several scales
LIMITS = 1, 6  # gray levels: a sample's blocks are copied if they differ by less than a limit between these
WINDOW = 17, 17  # pixels, over which the range of 3×3 gray levels and the change between the frames are averaged
BLANK, TEXTURED, UNCHANGED = 3, 8, 1.5  # gray levels
MOVING, SLOWER = 1, 0.5  # pixels of the texture's median motion, and the share of it below which a label is in doubt


def with_copied_blocks(image1: Tensor, image2: Tensor, rng: np.random.Generator) -> Tensor:
    """Image 2 (3,H,W) uint8, with those blocks of image 1 that hardly differ from it. The true flow stays."""
    side, (height, width) = int(rng.choice(SIDES)), image1.shape[1:]
    apart = F.avg_pool2d((image1.float() - image2).abs().mean(0, keepdim=True), side, ceil_mode=True)
    copied = (apart < rng.uniform(*LIMITS)).repeat_interleave(side, 1).repeat_interleave(side, 2)
    return torch.where(copied[:, :height, :width], image1, image2)


def without_copied_labels(pair: Sample) -> Sample:
    """A labelled pair whose flows are not valid where only copied blocks support them."""

    def valid(one: np.ndarray, two: np.ndarray, flow: np.ndarray | None, known: np.ndarray | None) -> np.ndarray | None:
        return known if flow is None else ~seems_copied(one, two, flow) & (True if known is None else known)

    one, two = pair.image1, pair.image2
    return replace(
        pair, valid1=valid(one, two, pair.flow12, pair.valid1), valid2=valid(two, one, pair.flow21, pair.valid2)
    )


def seems_copied(image1: np.ndarray, image2: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """The mask (H,W) of blank, unchanged areas whose flow is much slower than that of moving texture."""
    gray1, gray2 = (cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in (image1, image2))
    ranges = cv2.morphologyEx(gray1, cv2.MORPH_GRADIENT, np.ones((3, 3), np.uint8))
    rough, change = (cv2.blur(one.astype(np.float32), WINDOW) for one in (ranges, cv2.absdiff(gray1, gray2)))
    speed = np.abs(flow[..., 0]) + np.abs(flow[..., 1])
    on_texture = speed[rough > TEXTURED]
    pace = np.median(on_texture) if on_texture.size else 0
    return np.asarray((rough < BLANK) & (change < UNCHANGED) & (speed < SLOWER * pace) & (pace > MOVING))
