"""Training the scorer of a candidate fusion, on pairs with exact flow."""

from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor, nn

from mdflow.inference.refiner.cells import Grid
from scripts.make_weights.stages.inputs import FEATURES, SECOND, shrink_truth

CELLS, BATCH = 400, 768  # cells that are taken of a pair, and for a step
DECIDED = 0.1  # weight of the candidates' own errors: a right mean of wrong motions is luck
HOPELESS = 30.0  # below the best score: smaller shares give denormal gradients, which slow every step
SMALL = 0.3  # pixels of mean error: beyond it a pair counts less, so that a few lost ones do not decide


class Examples(NamedTuple):
    """Of n cells with K candidates: evidence (n,K,FEATURES), motion less the truth (n,K,2) in pixels, weight (n,)."""

    evidence: Tensor
    errors: Tensor
    weights: Tensor


class Scorer(nn.Module):
    """The plain twin of the scorer in fusion.h; it standardises its inputs as those of `typical` (n,K,FEATURES)."""

    def __init__(self, typical: Tensor, hidden: int) -> None:
        super().__init__()
        self.mean, self.deviation = typical.mean((0, 1)), typical.std((0, 1)) + 1e-3
        self.of_candidate, self.of_own = (nn.Linear(FEATURES, hidden, bias=False) for _ in range(2))
        self.biases = nn.Parameter(torch.zeros(typical.shape[1], hidden))
        self.second, self.last = nn.Linear(hidden, SECOND), nn.Linear(SECOND, 1, bias=False)
        nn.init.constant_(self.second.bias, 0.5)  # of so few units none may start dead

    def forward(self, evidence: Tensor) -> Tensor:
        """The share (n,K) of each candidate."""
        evidence = (evidence - self.mean).div_(self.deviation)
        # Candidates differ little from the cell's own motion, so the difference is learned from.
        own = evidence[:, :1]
        units = self.of_candidate(evidence - own) + self.of_own(own) + self.biases
        scores = self.last(self.second(units.relu_()).relu())[..., 0]
        return (scores - scores.detach().amax(1, keepdim=True)).clamp(min=-HOPELESS).softmax(1)

    @torch.no_grad()
    def packed(self) -> np.ndarray:
        """The weights as the kernel reads them, for evidence as it comes."""
        candidate, own = self.of_candidate.weight / self.deviation, self.of_own.weight / self.deviation
        parts = candidate.T, (own - candidate).T, self.second.weight.T, self.second.bias, self.last.weight
        return torch.cat([part.flatten() for part in (*parts, self.biases - own @ self.mean)]).numpy()

    @torch.no_grad()
    def unpack(self, packed: np.ndarray) -> None:
        """Take on the weights that `packed` gave."""
        hidden = self.biases.shape[1]
        sizes = [FEATURES * hidden, FEATURES * hidden, hidden * SECOND, SECOND, SECOND]
        *parts, biases = torch.tensor(packed).split([*sizes, len(packed) - sum(sizes)])
        candidate, shared = (part.view(FEATURES, hidden).T for part in parts[:2])
        self.of_candidate.weight.copy_(candidate * self.deviation)
        self.of_own.weight.copy_((candidate + shared) * self.deviation)
        self.second.load_state_dict({"weight": parts[2].view(hidden, SECOND).T, "bias": parts[3]})
        self.last.weight.copy_(parts[4])
        self.biases.copy_(biases.view(-1, hidden) + (candidate + shared) @ self.mean)


def draw_examples(inputs: Grid, truth: np.ndarray, weight: np.ndarray, rng: np.random.Generator) -> Examples:
    """About CELLS cells of a pair with a true flow (H,W,2): wrong ones are drawn more often, and count as much less."""
    planes, cell = inputs
    seen = planes.reshape(-1, 2 + FEATURES, *planes.shape[1:]).transpose(2, 3, 0, 1)
    truth, weight = shrink_truth(truth, weight, cell)
    errors = cell * seen[..., :2] - truth[:, :, None]
    known = (weight > 0) & np.isfinite(errors[..., 0, 0])
    error = np.where(known, np.linalg.norm(errors[..., 0, :], axis=2), 0)  # the first candidate is the flow so far
    need = (error + 0.5 * error.mean() + 0.01) ** 0.8
    chance = np.minimum(CELLS * need / need.sum(), 1)
    chosen = known & (rng.random(chance.shape, np.float32) < chance)
    weights = CELLS / (chance * chance.size * (error.mean() + SMALL) ** 0.75)
    return Examples(*(torch.from_numpy(one[chosen]) for one in (seen[..., 2:].astype(np.float16), errors, weights)))


def fusion_loss(scorer: Scorer, evidence: Tensor, errors: Tensor, weights: Tensor) -> Tensor:
    """The weighted error of each cell of some `Examples`."""
    shares = scorer(evidence.float())
    voted = (shares[:, None] * errors.transpose(1, 2).contiguous()).sum(2).norm(dim=1)
    return weights * (voted + DECIDED * (shares * errors.norm(dim=2)).sum(1))
