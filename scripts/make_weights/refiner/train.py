"""Training the networks of a review (mdflow.inference.refiner), one step after the other, on pairs with exact flow."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

import numpy as np
import torch
from torch import Tensor, nn
from tqdm import tqdm

from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.plans import PlanarSettle, Settle, Step, Vote
from mdflow.kernels.variational import EVIDENCE
from mdflow.training.muon import Orthogonal
from scripts.make_weights.refiner.kernels import FEATURES, SECOND
from scripts.make_weights.refiner.pipeline import Review, shrunk
from scripts.make_weights.refiner.variational import Settler

CELLS, BATCH = 700, 384  # cells that are taken of a pair, and for a step
RATE, AGAIN = 1e-2, 0.4  # the learning rate, and its share for weights that were trained before
PATCH, PATCHES, AT_ONCE = 40, 3, 6  # for a settling: cells a side, how many such of a pair, and for a step
DECIDED = 0.1  # weight of the candidates' own errors: a right mean of wrong motions is luck
_HOPELESS = 30.0  # below the best score: smaller shares give denormal gradients, which slow every step
SMALL = 0.3  # pixels of mean error: beyond it a pair counts less, so that a few lost ones do not decide


class Lesson(NamedTuple):
    """A review under way, the true flow (2,H,W) in pixels, and where that is known (H,W)."""

    review: Review
    truth: np.ndarray
    known: np.ndarray

    def on(self, cell: int) -> tuple[np.ndarray, np.ndarray]:
        """The true flow on such cells, and those where all of it is known."""
        truth = self.review.on(cell, Grid(self.truth.astype(np.float32), 1))
        return truth, shrunk(self.known.astype(np.float32), cell) == 1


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
        return (scores - scores.detach().amax(1, keepdim=True)).clamp(min=-_HOPELESS).softmax(1)

    @torch.no_grad()
    def packed(self) -> np.ndarray:
        """The weights as the kernel reads them, for evidence as it comes."""
        candidate, own = self.of_candidate.weight / self.deviation, self.of_own.weight / self.deviation
        parts = candidate.T, (own - candidate).T, self.second.weight.T, self.second.bias, self.last.weight
        return torch.cat([part.flatten() for part in (*parts, self.biases - own @ self.mean)]).numpy()

    @torch.no_grad()
    def unpack(self, packed: np.ndarray) -> None:
        """Take on the weights that `packed` gave; candidates that were added since begin as the second one."""
        hidden = self.biases.shape[1]
        sizes = [FEATURES * hidden, FEATURES * hidden, hidden * SECOND, SECOND, SECOND]
        *parts, biases = torch.tensor(packed).split([*sizes, len(packed) - sum(sizes)])
        candidate, shared = (part.view(FEATURES, hidden).T for part in parts[:2])
        self.of_candidate.weight.copy_(candidate * self.deviation)
        self.of_own.weight.copy_((candidate + shared) * self.deviation)
        self.second.load_state_dict({"weight": parts[2].view(hidden, SECOND).T, "bias": parts[3]})
        self.last.weight.copy_(parts[4])
        biases = (biases.view(-1, hidden) + (candidate + shared) @ self.mean)[: len(self.biases)]
        self.biases[:] = biases[1]
        self.biases[: len(biases)] = biases


def examples_of(lesson: Lesson, vote: Vote, count: int, rng: np.random.Generator) -> Examples:
    """About so many cells of a pair: wrong ones are drawn more often, and count as much less."""
    review = lesson.review
    fields, back = review.fields(vote)
    truth, known = lesson.on(vote.cell)
    error = vote.cell * np.linalg.norm(fields[0] - truth, axis=0) * known
    need = (error + 0.5 * error.mean() + 0.01) ** 0.8
    chance = np.minimum(count * need / need.sum(), 1)
    chosen = known & (rng.random(chance.shape, np.float32) < chance)
    motions, evidence = review.pair(vote.cell).evidence(fields, back, vote.candidates, vote.calm / vote.cell, chosen)
    errors = vote.cell * (motions - truth[:, chosen].T[:, None])
    weights = count / (chance[chosen] * chance.size * (error.mean() + SMALL) ** 0.75)
    votes = np.isfinite(errors[:, 0, 0])
    seen, off, counts = (torch.from_numpy(each[votes]) for each in (evidence, errors, weights))
    return Examples(seen.half(), off, counts)


def fit(parts: Sequence[Examples], hidden: int, steps: int, start: np.ndarray | None = None) -> Scorer:
    """A scorer that brings the vote near to the truth, from the weights `start` on."""
    evidence, errors, weights = (torch.cat(column) for column in zip(*parts, strict=True))
    scorer = Scorer(evidence[:: len(evidence) // 10_000 + 1].float(), hidden)
    if start is not None:
        scorer.unpack(start)

    def loss() -> Tensor:
        batch = torch.randint(len(evidence), (BATCH,))
        return fusion_loss(scorer, *(column.index_select(0, batch) for column in (evidence, errors, weights)))

    descend(scorer, loss, steps, RATE if start is None else AGAIN * RATE)
    return scorer


def fusion_loss(scorer: Scorer, evidence: Tensor, errors: Tensor, weights: Tensor) -> Tensor:
    """The weighted error of each cell of some `Examples`."""
    shares = scorer(evidence.float())
    voted = (shares[:, None] * errors.transpose(1, 2).contiguous()).sum(2).norm(dim=1)
    return weights * (voted + DECIDED * (shares * errors.norm(dim=2)).sum(1))


def settling_loss(settler: Settler, patches: Tensor) -> Tensor:
    """The weighted error of each cell of patches (C,B,H,W)."""
    evidence, flow, truth, weights = patches.split([sum(EVIDENCE), 2, 2, 1])
    return weights * ((settler(evidence, flow) - truth).square().sum(0) + 1e-6).sqrt()


def descend(network: nn.Module, loss: Callable[[], Tensor], steps: int, rate: float) -> None:
    """Lower the mean of a loss; gradients are all clipped to one length, since a few are very large."""
    optimiser = Orthogonal(network.parameters(), rate, betas=(0.9, 0.99), weight_decay=0.01, fused=True)
    for step in range(steps):
        optimiser.param_groups[0]["lr"] = rate * min((step + 1) / 30, 1 - step / steps)
        optimiser.zero_grad()
        loss().mean().backward()
        nn.utils.clip_grad_norm_(network.parameters(), 0.1, foreach=True)
        optimiser.step()


def patches_of(lesson: Lesson, step: Settle, rng: np.random.Generator) -> list[Tensor]:
    """Parts (C,PATCH,PATCH) of a pair: evidence, flow, truth, and how much each cell counts.

    Fine cells are for the last part of a pixel, so there a pair with large errors counts still less.
    """
    return settling_patches(lesson, step, PATCH, PATCHES, rng)


def settling_patches(lesson: Lesson, step: Settle, side: int, count: int, rng: np.random.Generator) -> list[Tensor]:
    review = lesson.review
    flow = review.on(step.cell, review.flow)
    truth, known = lesson.on(step.cell)
    error = step.cell * np.linalg.norm(flow - truth, axis=0) * known
    weights = step.cell * known[None] / np.float32(error.mean() + SMALL) ** (0.75 if step.cell > 4 else 1)
    planar = review._planar(step.cell) if isinstance(step, PlanarSettle) else None
    evidence = review.overlay(step.cell, flow, planar).evidence()
    if planar is not None:  # the solver smooths what is left
        flow, truth = flow - planar, truth - planar
    maps = evidence, flow, truth, weights.astype(np.float32)
    room = np.maximum(np.array(known.shape) - side, 0)
    corners = rng.integers(-side // 4, room + side // 4, (count, 2)).clip(0, room)  # or the rim would be rare
    return [torch.from_numpy(np.concatenate([one[:, y : y + side, x : x + side] for one in maps])) for y, x in corners]


def fit_settler(patches: Sequence[Tensor], step: Settle, steps: int, start: np.ndarray | None = None) -> Settler:
    """A settler that brings the flow near to the truth, from the weights `start` on."""
    settler = Settler(step, torch.stack(list(patches[:: len(patches) // 200 + 1]), 1))
    if start is not None:
        settler.unpack(start)

    def loss() -> Tensor:
        batch = torch.stack([patches[index] for index in torch.randint(len(patches), (AT_ONCE,))], 1)
        return settling_loss(settler, batch)

    descend(settler, loss, steps, 2 * (RATE if start is None else AGAIN * RATE))
    return settler


def with_weights(plan: Sequence[Step], weights: Mapping[str, np.ndarray]) -> list[tuple[Step, np.ndarray]]:
    """The learned steps of a plan."""
    return [(step, weights[str(place)]) for place, step in enumerate(plan) if str(place) in weights]


def _most_similar(step: Vote | Settle, learned: Sequence[tuple[Step, np.ndarray]]) -> np.ndarray | None:
    """The latest weights of an equal step, else of one whose network has the same shape."""

    def shape(one: Step) -> tuple[object, ...]:
        return (one.hidden,) if isinstance(one, Vote) else one[1:]

    equal = [weights for other, weights in learned if other == step]
    alike = [weights for other, weights in learned if shape(other) == shape(step)]
    return [None, *alike, *equal][-1]


def trained_steps(
    plan: Sequence[Step],
    lessons: Sequence[Lesson],
    steps: int,
    seed: int,
    kept: Mapping[str, np.ndarray],
    start: Mapping[str, np.ndarray],
    learned: Sequence[tuple[Step, np.ndarray]] = (),
) -> Iterator[dict[str, np.ndarray]]:
    """The weights of a plan by their places, each time that one more is learned from what those before left.

    A vote learns in so many steps, a settling in a quarter of them, from its weights in `start` if it has some.
    Otherwise it starts from the most similar step before it, in this plan or among those `learned` for others.
    Those that are `kept` do not learn.
    """
    weights, done = dict(kept), 0

    def brought_to(place: int) -> Iterator[Lesson]:
        for lesson in tqdm(lessons, desc=f"step {place + 1} of {len(plan)}", disable=None):
            lesson.review.follow(plan[:place], weights, done)
            yield lesson
            lesson.review.forget_images()

    for place, step in enumerate(plan):
        if str(place) in kept or not isinstance(step, Vote | Settle):
            continue
        before = [*learned, *with_weights(plan[:place], weights)]
        rng, begun = np.random.default_rng([seed, place]), start.get(str(place), _most_similar(step, before))
        torch.manual_seed(int(rng.integers(2**31)))
        if isinstance(step, Vote):
            parts = [examples_of(lesson, step, CELLS, rng) for lesson in brought_to(place)]
            weights[str(place)] = fit(parts, step.hidden, steps, begun).packed()
            del parts
        else:
            patches = [patch for lesson in brought_to(place) for patch in patches_of(lesson, step, rng)]
            weights[str(place)] = fit_settler(patches, step, steps // 4, begun).packed()
            del patches
        done = place
        yield dict(weights)
