"""The layer that reads the confidence from the features of the finished last step. It changes no flow."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.kernels.core_library import open_context
from mdflow.networks.last_step import LastStep
from mdflow.ops.arrays import length
from mdflow.ops.confidence import RIGHT_WITHIN
from mdflow.ops.last_step_evidence import CELL
from scripts.make_weights.stages.inputs import StageInputs, shrink

PRESETS = "balanced", "fast", "fastest"  # by their last step's cells of 8, 16 and 32 pixels, each of which has a logit
BLIND = 0.25  # the share of the pairs that are also shown with next to no contrast
# An area of one colour looks the same whether it moves or not, so a right vector there counts only by this share.
FLAT_SHARE, FLAT_SIDE, FLAT_LEVELS = 0.5, 65, 1  # the area's side in pixels, and the gray levels within it
CELLS = 300  # that are drawn of a pair, so that small and large frames count alike


class Examples(NamedTuple):
    """Of n cells, the features (n,144) of the 3×3 cells around each, and its share (n) of right vectors."""

    features: Tensor
    right: Tensor
    logit: int


def remove_contrast(images: Sequence[np.ndarray], rng: np.random.Generator) -> list[np.ndarray]:
    """Two frames as in the dark, in glare or before a blank wall. Their scene moves or stands as it did."""
    level = rng.uniform(0, 25) if rng.random() < 0.5 else rng.uniform(25, 255) * rng.normal(1, 0.05, 3)
    contrast, noise = np.exp(rng.uniform(np.log(5e-4), np.log(0.08))), rng.uniform(0, 4) * (rng.random() < 0.7)
    faint = (level + contrast * (image - images[0].mean()) + rng.normal(0, noise, image.shape) for image in images)
    return [image.round().clip(0, 255).astype(np.uint8) for image in faint]


def find_flat(image: np.ndarray) -> np.ndarray:
    """The mask (H,W) of the pixels in the middle of an area of one colour."""
    levels = cv2.morphologyEx(np.ascontiguousarray(image), cv2.MORPH_GRADIENT, np.ones((FLAT_SIDE,) * 2, np.uint8))
    return np.asarray(levels.max(2) <= FLAT_LEVELS)


class Sampler:
    """Runs each preset on a pair, and draws cells of which the truth is known."""

    def __init__(self, step: LastStep, inputs_of: StageInputs, rng: np.random.Generator) -> None:
        self.step, self.inputs_of, self.rng = step, inputs_of, rng
        self.contexts = {speed: open_context(inputs_of.files[speed]) for speed in PRESETS}

    def __call__(self, images: Sequence[np.ndarray], truth: np.ndarray, known: np.ndarray) -> Iterator[Examples]:
        for shown in [images, remove_contrast(images, self.rng)] if self.rng.random() < BLIND else [images]:
            credit = known * np.where(find_flat(shown[0]), FLAT_SHARE, 1)
            yield from (self.draw(speed, shown, truth, credit) for speed in PRESETS)

    @torch.no_grad()
    def draw(self, speed: str, images: Sequence[np.ndarray], truth: np.ndarray, credit: np.ndarray) -> Examples:
        """For one preset, from two frames (H,W,3), their true flow, and what a right vector counts; 0 if unknown."""
        (flow,), (evidence, *_) = self.contexts[speed].compute(images, False), self.inputs_of(speed, images)
        features = self.step.features(torch.from_numpy(evidence.flows)[None])
        masks = credit * (length(flow - truth) < RIGHT_WITHIN), credit > 0
        right, count = (shrink(mask, evidence.cell).ravel() for mask in masks)
        chosen = self.rng.permutation(np.flatnonzero(count > 0.5))[:CELLS]
        around = F.unfold(features, 3, padding=1)[0].T[torch.from_numpy(chosen)].half()
        logit = min(evidence.cell // (2 * CELL), len(PRESETS) - 1)
        return Examples(around, torch.from_numpy(right[chosen] / count[chosen]), logit)


def fit_layer(examples: Sequence[Examples]) -> np.ndarray:
    """The layer's weights in a row, by a logistic regression for each logit."""
    fitted = []
    for logit in range(len(PRESETS)):
        own = [one for one in examples if one.logit == logit]
        fitted.append(regress(torch.cat([one.features for one in own]).float(), torch.cat([one.right for one in own])))
    weights = torch.stack(fitted)
    return torch.cat([weights[:, :-1].flatten(), weights[:, -1]]).half().numpy()


def regress(features: Tensor, right: Tensor) -> Tensor:
    """The weights and then the bias of a logistic regression, by Newton's method."""
    features = F.pad(features, (0, 1), value=1)
    weights, ridge = features.new_zeros(features.shape[1]), torch.eye(features.shape[1])
    for _ in range(10):
        said = (features @ weights).sigmoid()
        hessian = (features.T * said * (1 - said)) @ features + ridge
        weights -= torch.linalg.solve(hessian, features.T @ (said - right) + weights)
    return weights
