"""DEQ-Flow from the shipped RAFT: only the update block learns, to make RAFT's last state its fixed point.

As in Bai et al. (CVPR 2022), the solver runs without a gradient, and two states are supervised through a phantom
gradient: the fixed point, and one on the way there, which the paper calls fixed-point correction. A pair's fixed point
is reused when the pair is drawn again. The labels are RAFT's states, since a short training on the true flow loses
accuracy. The penalty on the fixed point's change is ours.
"""

import itertools
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import numpy as np
import torch
from torch import Tensor

from mdflow.data.batches import Batch
from mdflow.networks.fixed_point import Function, Stop, phantom_gradient, solve
from scripts.make_weights.students import Stage
from scripts.make_weights.students.descent import Losses, descend, distance, soap, unexplained
from scripts.make_weights.students.mixed import mixed_batches
from teachers import load
from teachers.from_raft import as_deqflow

KEPT, DRAWS = 48, 3  # pairs that are kept, and steps until the next one comes
UNROLLED = 2  # iterations of the phantom gradient
HIDDEN, CHANGE = 1.0, 8.0  # weights of the hidden state's error, and of the fixed point's change


@dataclass
class Pair:
    """What the frozen encoders make of a pair, RAFT's state after each iteration, and where our solver stands."""

    maps: tuple[Tensor, Tensor, Tensor]
    labels: list[Tensor]
    state: Tensor


def train_update(network: Any, stage: Stage) -> None:
    """The update block, from RAFT's, on the synthetic scenes and the video that RAFT learned from."""
    network.requires_grad_(False).load_state_dict(as_deqflow(load("raft").state_dict()))
    descend(losses(network, stage).__next__, [soap(network.update)], stage)


@torch.no_grad()
def labelled(raft: Any, batch: Batch) -> Pair:
    """RAFT's run on a batch."""
    contexts: list[Tensor] = []
    features1, features2 = raft.encode_pair(batch["image1"], batch["image2"])
    with raft.context.register_forward_hook(lambda *call: contexts.append(call[-1])):
        states = [torch.cat([hidden, flow], 1) for flow, hidden in raft.iterate(features1, features2)]
    # At many cells RAFT ends by jumping between two states. The fixed point lies between them.
    labels = states[:UNROLLED] + [(one + other) / 2 for one, other in itertools.pairwise(states[UNROLLED:])]
    return Pair((features1[0], features2[0], contexts[0][:, raft.hidden :].relu()), labels, labels[-1])


def losses(network: Any, stage: Stage) -> Iterator[Losses]:
    """The losses of each step, on one of the latest pairs."""
    raft, source, rng = load("raft"), mixed_batches(stage), np.random.default_rng(stage.seed)
    kept = deque[Pair](maxlen=KEPT)
    for step in itertools.count():
        if step % DRAWS == 0 or step < KEPT // DRAWS:
            kept.append(labelled(raft, next(source)))
        pair = kept[int(rng.integers(len(kept)))]
        function, skipped = network._dynamics_of(*pair.maps), int(rng.choice([0, 0, 1, 2, 3, 5, 8]))
        early = function(before_last(function, torch.zeros_like(pair.state), skipped))
        # The late state goes on from the early one in half of the first draws, and else from RAFT's.
        is_own = pair.state is pair.labels[-1] and rng.random() < 0.5
        start, steps = (
            (early, len(pair.labels) - skipped - UNROLLED) if is_own else (pair.state, int(rng.integers(2, 7)))
        )
        late = function(before := before_last(function, start, steps))
        pair.state = late.detach()
        yield {
            "early": error(network, early, pair.labels[skipped + UNROLLED - 1]),
            "late": error(network, late, pair.labels[-1]),
            "change": CHANGE * (late - before).norm() / pair.state.norm(),
        }


def before_last(function: Function, start: Tensor, skipped: int) -> Tensor:
    """The state after so many iterations without a gradient, and all but the last of those with one."""
    return phantom_gradient(function, solve(function, start, "naive", Stop(skipped)).state, UNROLLED - 1)


def error(network: Any, state: Tensor, label: Tensor) -> Tensor:
    """How far a state's flow and hidden channels are from RAFT's."""
    (hidden, flow), (their_hidden, their_flow) = (one.tensor_split([network.hidden], dim=1) for one in (state, label))
    return distance(network.stride * flow, network.stride * their_flow) + HIDDEN * unexplained(hidden, their_hidden)
