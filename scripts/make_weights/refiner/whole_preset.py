"""A preset as the training loop sees it: LadderFlow and the refiner's learned steps in one module, and its batches."""

import copy
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from itertools import count
from typing import cast

import numpy as np
import torch
from torch import Tensor, nn

from mdflow.config import SupervisedConfig
from mdflow.data.batches import Batch
from mdflow.data.sample import Sample
from mdflow.inference.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor, image_tensor, shrunk_to
from mdflow.inference.presets import PRESETS, SHRINK
from mdflow.inference.refiner.plans import Settle, Vote
from mdflow.inference.refiner.stored import plan_of
from mdflow.networks.ladderflow import LadderFlow
from mdflow.networks.network import FlowNetwork
from mdflow.ops.losses import supervised_loss
from scripts.make_weights.refiner.files import with_plan
from scripts.make_weights.refiner.lighting import evenly_lit
from scripts.make_weights.refiner.pipeline import Review, sketch
from scripts.make_weights.refiner.train import (
    CELLS,
    Lesson,
    Scorer,
    examples_of,
    fusion_loss,
    settling_loss,
    settling_patches,
)
from scripts.make_weights.refiner.variational import Settler

FIRST, KEPT = 8, 48  # pairs that a turn begins with, and the latest ones that batches are drawn from
RENEWED = 8  # steps after which new pairs go through the newest weights
PATCH, PATCHES = 28, 4  # of a learned variational step: cells a side, and how many such are kept of a pair
VOTERS = 96  # cells of a candidate fusion in a batch, for each patch
NETWORK = "network"  # among the places of a plan
NETWORK_WEIGHT = 0.1  # of its loss: all gradients are clipped together

# For each part of a preset, tensors whose rows are training samples.
Samples = dict[str, Sequence[Tensor]]


class WithNetwork(AtSpeed):
    """A preset behind a given network, which may have a refiner of its own."""

    def __init__(self, network: FlowNetwork, speed: str) -> None:
        super().__init__(speed)
        self.network, self.name = network, network.name

    def predictor(self) -> Predictor:
        return Predictor(self.network, speed=self.speed)


class Learner(WithNetwork):
    """A trainable copy of a preset, which learns from the pairs that `pair_of` gives by their numbers.

    Each step of the refiner learns from its own error, on what the steps before it make of a pair at that time.
    """

    def __init__(self, start: WithNetwork, pair_of: Callable[[int], Sample], first_place: int = 0) -> None:
        """With a `first_place` the steps before it stay as they are, and so does the network."""
        super().__init__(copy.deepcopy(start.network).requires_grad_(not first_place), start.speed)
        self.pair_of, self.first_place, self.steps = pair_of, first_place, nn.ModuleDict()
        ladder = cast(LadderFlow, self.network)
        self.coarse_steps, ladder.coarse_steps = ladder.coarse_steps, 1  # one decoder takes them all, so one teaches it
        self.first = [self.samples_of(start.network, number) for number in range(FIRST)]
        plan, weights = plan_of(self.speed, self.network)
        for place in sorted(self.first[0].keys() - {NETWORK}, key=int):
            step, typical = plan[int(place)], torch.cat([samples[place][0] for samples in self.first]).float()
            if isinstance(step, Settle):
                module: Scorer | Settler = Settler(step, typical.transpose(0, 1))
            elif isinstance(step, Vote) and len(typical) >= VOTERS:  # in slow video hardly a cell may have a vote
                module = Scorer(typical, step.hidden)
            else:
                continue
            module.unpack(weights[place])
            self.steps[place] = module

    def preset(self) -> WithNetwork:
        """The weights of now, as a `Predictor` takes them; the network's in 16 bits, as the shipped ones."""
        network = copy.deepcopy(self.network).half().float().eval()
        cast(LadderFlow, network).coarse_steps = self.coarse_steps
        learned = {place: step.packed() for place, step in self.steps.items() if isinstance(step, Scorer | Settler)}
        plan, weights = plan_of(self.speed, network)
        network._refiners = {self.speed: with_plan(plan, {**weights, **learned})}
        return WithNetwork(network, self.speed)

    def samples_of(self, network: FlowNetwork, number: int) -> Samples:
        """Run the preset of this network on a pair, and keep some of what each of its parts is given."""
        pair, rng = self.pair_of(number), np.random.default_rng(number)
        assert pair.flow12 is not None  # it is synthetic
        initial = sketch(Predictor(network, speed=self.speed), pair.image1, pair.image2)
        review = Review(*evenly_lit(pair.image1, pair.image2), initial)
        lesson = Lesson(review, pair.flow12.transpose(2, 0, 1).copy(), pair.known1)
        found: Samples = {} if self.first_place else {NETWORK: for_network(lesson, self.speed)}
        plan, weights = plan_of(self.speed, network)
        for place, step in enumerate(plan):
            if place >= self.first_place and isinstance(step, Vote):
                found[str(place)] = examples_of(lesson, step, CELLS, rng)
            elif place >= self.first_place and isinstance(step, Settle):
                found[str(place)] = [torch.stack(settling_patches(lesson, step, PATCH, PATCHES, rng))]
            review.take(step, weights.get(str(place)))
        return found

    def batches(self, size: int, start: int) -> Iterator[Batch]:
        """From the step `start` on: one new pair for the network, and `size` patches of the latest for each step."""
        kept = deque(self.first, KEPT)
        for number in count(start):
            if (number - start) % RENEWED == 0:
                network = self.preset().network
            kept.append(self.samples_of(network, FIRST + number))
            rng = np.random.default_rng(number)
            drawn = {NETWORK: kept[-1].get(NETWORK, ())}
            for place, step in self.steps.items():
                pairs, rows = (size, 1) if isinstance(step, Settler) else (3 * size, VOTERS // 3)
                parts = [some_of(kept[index][place], rows, rng) for index in rng.choice(len(kept), pairs).tolist()]
                drawn[place] = [torch.cat(column) for column in zip(*parts, strict=True)]
            yield {f"{part}/{index}": column for part in drawn for index, column in enumerate(drawn[part])}


def losses(learner: FlowNetwork, batch: Batch) -> dict[str, Tensor]:
    """The error of each part of a `Learner`."""
    assert isinstance(learner, Learner)

    def of(part: str) -> list[Tensor]:
        return [column for name, column in batch.items() if name.startswith(f"{part}/")]

    terms = {}
    if of(NETWORK):
        image1, image2, truth, known = of(NETWORK)
        terms[NETWORK] = NETWORK_WEIGHT * supervised_loss(
            learner.network(image1, image2), truth, known, SupervisedConfig()
        )
    for place, step in learner.steps.items():
        if isinstance(step, Settler):
            terms[f"step {place}"] = settling_loss(step, of(place)[0].transpose(0, 1).contiguous()).mean()
        elif isinstance(step, Scorer) and len(of(place)[0]):
            terms[f"step {place}"] = fusion_loss(step, *of(place)).mean()
    return terms


def for_network(lesson: Lesson, speed: str) -> list[Tensor]:
    """Both images, their flow and where it is known, at the size that the preset's network sees."""
    truth, known = lesson.on(SHRINK[PRESETS[speed].fit])
    images = [image_tensor(shrunk_to(image, known.shape)) for image in lesson.review.images]
    return [*images, torch.from_numpy(truth)[None], torch.from_numpy(known)[None, None].float()]


def some_of(columns: Sequence[Tensor], rows: int, rng: np.random.Generator) -> list[Tensor]:
    """Up to so many rows, the same of each column."""
    chosen = torch.from_numpy(rng.permutation(len(columns[0]))[:rows])
    return [column.index_select(0, chosen) for column in columns]
