"""The two layers of core/src/pipeline/confidence.h, which give a preset's confidence. They change no flow."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.kernels.core_library import in_a_row, open_context
from mdflow.networks.last_step import LastStep, Layer
from mdflow.ops.arrays import length
from mdflow.ops.confidence import RIGHT_WITHIN
from scripts.make_weights.stages.descent import descend
from scripts.make_weights.stages.inputs import StageInputs, support_of

PRESETS = "balanced", "fast", "fastest"  # their last steps have cells of 8, 16 and 32 pixels
INPUTS, HIDDEN, FINE = 64, 32, 4  # planes, as in core/src/network.cpp
BLIND = 0.25  # the share of the pairs that are also shown with next to no contrast
# Where the flow is assumed and not seen, a right vector counts only by this share.
UNSEEN_SHARE, UNSEEN_SIDE, UNSEEN_SLOPE = 0.6, 41, 0.2  # the side of such an area, and its gray levels a pixel
PIXELS = 3000  # that are drawn of a pair, so that small and large frames count alike
PAIRS = 4  # of a batch


class Example(NamedTuple):
    """The layers' `inputs` (INPUTS,h,w) of a pair, and of n pixels their `fine` planes (FINE,n) and target (n).

    The pixels' `places` (n,2) go from -1 to 1 across the inputs.
    """

    inputs: Tensor
    places: Tensor
    fine: Tensor
    right: Tensor


class Confidence(nn.Module):
    """For each cell, a factor of each fine plane, and a constant."""

    def __init__(self) -> None:
        super().__init__()
        self.layers = nn.Sequential(Layer(INPUTS, HIDDEN), Layer(HIDDEN, FINE + 1, slope=1))

    def forward(self, example: Example) -> Tensor:
        """The logits (n) of the example's pixels."""
        on_cells, places = self.layers(example.inputs[None].float()), example.places[None, None]
        factors = F.grid_sample(on_cells, places, padding_mode="border", align_corners=False)[0, :, 0]
        return (factors[:FINE] * example.fine).sum(0) + factors[FINE]


def remove_contrast(images: Sequence[np.ndarray], rng: np.random.Generator) -> list[np.ndarray]:
    """Two frames as in the dark, in glare or before a blank wall. Their scene moves or stands as it did."""
    level = rng.uniform(0, 25) if rng.random() < 0.5 else rng.uniform(25, 255) * rng.normal(1, 0.05, 3)
    contrast, noise = np.exp(rng.uniform(np.log(5e-4), np.log(0.08))), rng.uniform(0, 4) * (rng.random() < 0.7)
    faint = (level + contrast * (image - images[0].mean()) + rng.normal(0, noise, image.shape) for image in images)
    return [image.round().clip(0, 255).astype(np.uint8) for image in faint]


def find_unseen(image: np.ndarray) -> np.ndarray:
    """The mask (H,W) of the pixels around which nothing shows the motion in some direction.

    Those are blank areas, also with even shading and a little noise, and straight edges and stripes.
    """
    soft = cv2.GaussianBlur(image.astype(np.float32), (0, 0), 1.5)
    across, down = (cv2.Sobel(soft, -1, dx, 1 - dx, scale=1 / 8) for dx in (1, 0))
    xx, xy, yy = (cv2.blur(one.mean(2), (UNSEEN_SIDE,) * 2) for one in (across**2, across * down, down**2))
    return np.asarray((xx + yy) / 2 - np.hypot((xx - yy) / 2, xy) < UNSEEN_SLOPE**2)


def draw_pixels(chances: np.ndarray, rng: np.random.Generator) -> np.ndarray:
    """The rows and columns (2,PIXELS) of pixels, each drawn in proportion to its value (H,W)."""
    sums = chances.cumsum(dtype=np.float64)
    return np.array(np.unravel_index(sums.searchsorted(sums[-1] * rng.random(PIXELS), "right"), chances.shape))


class Sampler:
    """Runs each preset on a pair, and draws pixels of which the truth is known."""

    def __init__(self, step: LastStep, inputs_of: StageInputs, rng: np.random.Generator) -> None:
        self.step, self.inputs_of, self.rng = step, inputs_of, rng
        self.contexts = {speed: open_context(inputs_of.files[speed]) for speed in PRESETS}

    def __call__(self, images: Sequence[np.ndarray], truth: np.ndarray, weight: np.ndarray) -> Iterator[Example]:
        """From two frames (H,W,3), their true flow, and each pixel's weight (H,W), which is 0 without truth."""
        if not weight.any():
            return
        for shown in [images, remove_contrast(images, self.rng)] if self.rng.random() < BLIND else [images]:
            credit = np.where(find_unseen(shown[0]), UNSEEN_SHARE, 1)
            yield from (self.make_example(speed, shown, truth, weight, credit) for speed in PRESETS)

    @torch.no_grad()
    def make_example(
        self, speed: str, images: Sequence[np.ndarray], truth: np.ndarray, weight: np.ndarray, credit: np.ndarray
    ) -> Example:
        """Of one preset, where a right vector counts by its `credit` (H,W).

        Pixels that match badly are drawn more often, since a small missed thing has few.
        """
        (flow,), (evidence, *_) = self.contexts[speed].compute(images, False), self.inputs_of(speed, images)
        fine, coarse = support_of(images, flow, evidence.cell)
        seen = torch.from_numpy(evidence.flows)
        inputs = torch.cat([self.step.features(seen[None])[0], seen, torch.from_numpy(coarse.flows)])
        mismatch = np.exp(fine.flows[-1]).repeat(fine.cell, 0).repeat(fine.cell, 1)[: len(flow), : flow.shape[1]]
        y, x = draw_pixels(weight * (mismatch + mismatch.mean()), self.rng)
        cells = np.stack([x, y], 1) // fine.cell
        places = 2 * (cells + 0.5) * fine.cell / coarse.cell / inputs.shape[:0:-1] - 1
        right = credit[y, x] * (length(flow[y, x] - truth[y, x]) < RIGHT_WITHIN)
        pixels = places, fine.flows[:, cells[:, 1], cells[:, 0]], right
        return Example(inputs.half(), *(torch.from_numpy(one).float() for one in pixels))


def train_confidence(examples: Sequence[Example], minutes: float, rng: np.random.Generator) -> np.ndarray:
    """The weights in a row, trained from random ones by the cross-entropy."""
    network = Confidence()

    def loss() -> Tensor:
        batch = (examples[index] for index in rng.integers(len(examples), size=PAIRS).tolist())
        return torch.stack([F.binary_cross_entropy_with_logits(network(one), one.right) for one in batch]).mean()

    descend("confidence", loss, network, minutes)
    return in_a_row(network.parameters()).astype(np.float16)
