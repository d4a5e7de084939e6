"""What the last step learns from, and its loss."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.inference.refiner.cells import Grid
from mdflow.networks.last_step import CANDIDATES, FINER, LastStep
from mdflow.ops.geometry import enlarge
from scripts.make_weights.stages.inputs import shrink_truth

POWER = 0.7  # of an error, so that small ones count too
# The other candidates' errors count by this share more, and by this amount. So the refined flow wins a tie, since real
# video has details that the synthetic scenes lack; and it keeps a faint motion, where zero would gain little.
HANDICAP, LEAST_GAIN = 0.2, 0.15
CONFIDENCE = 0.5  # the weight of its loss
AGAINST_SURROUNDINGS = 6  # more weight of a pixel that moves otherwise than those around it


class Example(NamedTuple):
    """A pair for training; all lengths are in pixels.

    On the step's cells: the evidence (INPUTS,h,w), and the network's and the camera's flow (4,h,w). On cells that are
    FINER: the refined flow's error (2,H,W), the true flow (2,H,W) and each cell's weight (1,H,W).
    """

    evidence: Tensor
    others: Tensor
    missed: Tensor
    truth: Tensor
    weight: Tensor

    def mirrored(self) -> Example:
        """With its columns reversed. No evidence and no error depends on the sign of a horizontal motion."""
        return Example(*(one.flip(-1) for one in self))


def make_example(inputs: Sequence[Grid], truth: np.ndarray, weight: np.ndarray) -> Example:
    """The example of the step's inputs, with the true flow (H,W,2) and each pixel's weight (H,W)."""
    evidence, refined, first, camera = inputs
    (flow, weight), (rows, columns) = shrink_truth(truth, weight, refined.cell), first.flows.shape[1:]
    unusual = np.linalg.norm(flow - cv2.blur(flow, (33, 33)), axis=2) / (1 + np.linalg.norm(flow, axis=2) / 4)
    counts = weight * (1 + AGAINST_SURROUNDINGS * (unusual - 0.5).clip(0, 1))
    planes = flow.transpose(2, 0, 1)
    fine = torch.from_numpy(np.concatenate([refined.cell * refined.flows - planes, planes, counts[None]]))
    fine = F.pad(fine, (0, FINER * columns - fine.shape[2], 0, FINER * rows - fine.shape[1]))
    others = first.cell * torch.from_numpy(np.concatenate([first.flows, camera.flows]))
    return Example(torch.from_numpy(evidence.flows).half(), others, *fine.half().split([2, 2, 1]))


def last_step_loss(step: LastStep, example: Example, confidence: Callable[[Tensor], Tensor]) -> Tensor:
    """The logarithm of the blended flow's error, and a cross-entropy towards each cell's best candidates.

    By the logarithm a tenth of the error counts alike in slow and in fast video. Without the cross-entropy, a candidate
    whose share has once fallen to zero would get no gradient any more.
    `confidence` gives a logit (1,1,h,w) of the step's features, and learns where the blended flow is right.
    """
    evidence, others, missed, truth, weight = (one.float()[None] for one in example)
    weight = weight / weight.mean().clamp(min=1e-3)
    with torch.no_grad():
        misses = [missed, *(flow - truth for flow in enlarge(others, FINER).chunk(2, 1)), truth]
        errors = F.avg_pool2d(weight * torch.cat([powered(miss) for miss in misses], 1), FINER)
        handicaps = (HANDICAP * errors + LEAST_GAIN * F.avg_pool2d(weight, FINER)) * (
            1 - torch.eye(CANDIDATES)[0].view(1, -1, 1, 1)
        )
        least = (errors + handicaps).amin(1, keepdim=True)
        regret = errors + handicaps - least
    logs = step.last(features := step.features(evidence)).log_softmax(1).clamp(min=-30)
    shares = logs.exp()
    taken = torch.cat([shares[:, :1], shares[:, 1:2] * others[:, :2] + shares[:, 2:3] * others[:, 2:]], 1)
    kept, added = enlarge(taken, FINER).split([1, 2], 1)
    miss = kept * (missed + truth) + added - truth
    error = (weight * powered(miss)).mean() + (shares * handicaps).sum(1).mean() + 0.2
    matters = ((shares * regret).sum(1) / error).detach().clamp(max=3)
    loss = error.log() - 0.1 * (matters * ((-regret / (0.05 + 0.1 * least)).softmax(1) * logs).sum(1)).mean()
    return loss + CONFIDENCE * confidence_loss(confidence(features), miss, weight > 0)


def confidence_loss(logits: Tensor, miss: Tensor, known: Tensor) -> Tensor:
    """The cross-entropy against each cell's share of known vectors whose `miss` is below a pixel."""
    is_right = miss.detach().square().sum(1, keepdim=True) < 1
    right, count = (F.avg_pool2d(one.float(), FINER) for one in (is_right & known, known))
    return F.binary_cross_entropy_with_logits(logits, right / count.clamp(min=1e-3), count)


def powered(miss: Tensor) -> Tensor:
    """The POWER of the lengths (B,1,H,W) of vectors (B,2,H,W)."""
    return (miss[:, :1].square() + miss[:, 1:].square() + 1e-4).pow(POWER / 2)


def rounded(weights: np.ndarray) -> np.ndarray:
    """In half precision with a mantissa of 7 bits, which compresses better: the core's wheel stays below 5 MB."""
    bits = weights.astype(np.float16).view(np.uint16)
    return ((bits + 4) & 0xFFF8).view(np.float16)
