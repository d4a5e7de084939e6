"""The full RAFT from the shipped small one.

What fits is copied, and the rest is found layer by layer, by least squares. Then it is trained on the small one's
inner maps (Romero et al., FitNets, ICLR 2015) and flow, and last as a whole, on synthetic scenes and on video.
"""

from functools import partial
from typing import Any

import torch
import torch.nn.functional as F
from safetensors.torch import load_file, save_file
from torch import Tensor

from mdflow.data.batches import Batch
from mdflow.networks.parts import PartsHead
from mdflow.networks.raft import FACTOR, Refinement
from mdflow.system import ranks
from mdflow.system.local_ranks import run_on
from scripts.make_weights.students import Stage
from scripts.make_weights.students.descent import Losses, descend, distance, soap, unexplained
from scripts.make_weights.students.drives import Drives, flow_loss
from scripts.make_weights.students.layers import embed, fit
from scripts.make_weights.students.mixed import mixed_batches
from scripts.make_weights.students.pairs import batches
from scripts.make_weights.students.raft_encoders import measure_statistics, solve_blocks
from scripts.make_weights.students.raft_update import HIDDEN, WIDE, solve_grus, solve_motion
from teachers import load

CONTEXT = [*range(HIDDEN), *range(WIDE, WIDE + 64)]  # where the small context encoder's outputs lie
UNROLLED = 2  # iterations with a gradient
FIRST, LATER, SKIPPED = 2, 2, 6  # of the whole network: so many learn, and between them up to so many only run
ROAD_SKIPPED = 4  # the same on drives, behind one iteration that learns
ROAD_PIXELS, ROAD_CROP = (45_000, 90_000), 64_000  # of a drive's frames, and the most of a sample


def teacher() -> Any:
    """The shipped small RAFT, without fine iterations."""
    return load("raft_small", fine_iterations=0, finest_iterations=0).requires_grad_(False)


def doubled(features: Tensor) -> Tensor:
    """Twice the channels, with the same matching costs."""
    return torch.cat([features, features], 1) / 2**0.25


@torch.no_grad()
def solve_encoders(network: Any, stage: Stage) -> None:
    """Both encoders, by least squares."""
    small, images = teacher(), 2 * next(batches(stage, stage.pairs, 0.25))["image1"] - 1
    x, wanted = solve_blocks(network.features, small.features, images)
    fit(network.features.conv2, x, doubled(wanted))
    network.context.conv2.weight *= 0.1
    fit(network.context.conv2, *solve_blocks(network.context, small.context, images), CONTEXT)
    measure_statistics(network.context, images)


@torch.no_grad()
def solve_update(network: Any, stage: Stage) -> None:
    """The update operator and the upsampling, from two of the small one's iterations on each pair."""
    small, source, seen = teacher(), batches(stage, 1, 0.7), []
    for head, theirs in (
        (network.update.flow, small.update.flow),
        (network.upsampling.weights, small.upsampling.weights),
    ):
        embed(head[0], theirs[0])
        embed(head[2], theirs[2])
    calls: list[tuple[Tensor, ...]] = []
    small.update.register_forward_pre_hook(lambda _, inputs: calls.append(inputs))
    for number in range(stage.pairs):
        batch, small.iterations = next(source), 4 + number % 5
        small(batch["image1"], batch["image2"], last_only=True)
        contexts = [one.context(2 * batch["image1"] - 1)[:, one.hidden :].relu() for one in (small, network)]
        seen += [(hidden, cost, flow, *contexts) for hidden, _, cost, flow in (calls[number % 3], calls[-1])]
        calls.clear()
    hidden, cost, flow, their_context, context = map(torch.cat, zip(*seen, strict=True))
    ours = solve_motion(network.update.motion, small.update, cost, flow), context
    solve_grus(
        network.update.grus, small.update.grus[0], hidden, (small.update.motion(cost, flow), their_context), ours
    )


def train_features(network: Any, stage: Stage) -> None:
    """The last stage of the feature encoder, where least squares leave most of their error."""
    encoder, small, source = network.requires_grad_(False).features, teacher(), batches(stage, stage.batch_size, 0)

    def losses() -> Losses:
        images = 2 * next(source)["image1"].contiguous(memory_format=torch.channels_last) - 1
        return {"features": unexplained(encoder(images), doubled(small.features(images)))}

    descend(losses, [soap(encoder.layer3, encoder.conv2)], stage)


def train_update(network: Any, stage: Stage) -> None:
    """The GRUs, in a few iterations from one of the network's own states."""
    small, source = teacher(), batches(stage, stage.batch_size)
    network.requires_grad_(False)
    descend(lambda: update_losses(network, small, next(source)), [soap(network.update.grus)], stage)


def update_losses(network: Any, small: Any, batch: Batch) -> Losses:
    """How far the iterations are from the small network's, and from the truth."""
    images, skipped = (batch["image1"], batch["image2"]), max(0, int(torch.randint(-1, 6, ())))
    wanted = list(small.refine(None, *small.encode_pair(*images), skipped + UNROLLED))
    (features1, image1), (features2, _) = network.encode_pair(*images)
    hidden, context = network.context(image1).chunk(2, 1)
    refine = Refinement(network, features1, features2, context.relu(), "fastest", len(wanted))
    hidden, flow, terms = hidden.tanh(), torch.zeros_like(wanted[0][0]), []
    for number, (their_flow, their_hidden) in enumerate(wanted):
        with torch.set_grad_enabled(number >= skipped):
            hidden, increment = refine(hidden, flow.detach())
            flow = flow.detach() + increment
            terms.append((unexplained(hidden[:, :HIDDEN], their_hidden), distance(FACTOR * flow, FACTOR * their_flow)))
    hints, imitation = (torch.stack(term).mean() for term in zip(*terms[skipped:], strict=True))
    truth = distance(small.upsampling(flow, hidden[:, :HIDDEN]), batch["flow12"], valid=batch["valid1"])
    return {"hints": hints, "imitation": imitation / 2, "truth": truth}


def train_whole(network: Any, stage: Stage) -> None:
    """All weights, with BatchNorm's statistics fixed."""
    run_on(stage.processes, partial(train_as_rank, network, stage))


def train_as_rank(network: Any, stage: Stage) -> None:
    """All ranks skip as many iterations, so that none waits; each has pairs of its own."""
    torch.manual_seed(stage.seed)
    torch.set_flush_denormal(True)
    source = mixed_batches(stage.model_copy(update={"seed": stage.seed * ranks.count() + ranks.number()}))
    descend(lambda: whole_losses(network, next(source)), [soap(network)], stage)


def whole_losses(network: Any, batch: Batch) -> Losses:
    """The errors of the first iterations, which find large motion, and of later ones, which must settle."""
    (features1, image1), (features2, _) = network.encode_pair(batch["image1"], batch["image2"])
    learns = [True] * FIRST + [False] * int(torch.randint(SKIPPED + 1, ())) + [True] * LATER
    hidden, context = network.context(image1).chunk(2, 1)
    refine = Refinement(network, features1, features2, context.relu(), "fastest", len(learns))
    hidden, flow, errors = hidden.tanh(), torch.zeros_like(features1[:, :2]), []
    for has_gradient in learns:
        with torch.set_grad_enabled(has_gradient):
            hidden, increment = refine(hidden, flow.detach())
            flow = flow.detach() + increment
        if has_gradient:
            errors.append(distance(network.upsampling(flow, hidden), batch["flow12"], valid=batch["valid1"]))
    return {"first": torch.stack(errors[:FIRST]).mean() / 2, "later": torch.stack(errors[FIRST:]).mean()}


def train_roads(network: Any, stage: Stage) -> None:
    """All but the matching features on small frames of rendered drives, together with the output for their parts."""
    parts, file = PartsHead(), stage.drives / "parts.safetensors"
    if file.exists():
        parts.load_state_dict(load_file(file))
    drives, others = Drives(stage, reuse=6), batches(stage, 1, synthetic=0.7)
    network.requires_grad_(False)

    def losses() -> Losses:
        is_drive = drives.rng.random() >= stage.synthetic
        if not is_drive:
            return road_losses(network, parts, next(others))
        pair = drives.pair().scaled(ROAD_PIXELS, drives.rng)
        return road_losses(network, parts, pair.batch(ROAD_CROP, FACTOR, drives.rng))

    descend(losses, [soap(network.context, network.update, network.upsampling, parts)], stage)
    save_file(parts.state_dict(), file)


def road_losses(network: Any, parts: PartsHead, batch: Batch) -> Losses:
    """The errors of the first iteration and of two later ones, and the last one's cross entropy of the parts."""
    (features1, image1), (features2, _) = network.encode_pair(batch["image1"], batch["image2"])
    learns = [True] + [False] * int(torch.randint(ROAD_SKIPPED + 1, ())) + [True] * LATER
    hidden, context = network.context(image1).chunk(2, 1)
    refine = Refinement(network, features1, features2, context.relu(), "fastest", len(learns))
    hidden, flow, errors = hidden.tanh(), torch.zeros_like(features1[:, :2]), []
    for number, has_gradient in enumerate(learns, 1):
        with torch.set_grad_enabled(has_gradient):
            hidden, increment = refine(hidden, flow.detach())
            flow = flow.detach() + increment
        if has_gradient:
            errors.append(flow_loss(network.upsampling(flow, hidden) if number == len(learns) else flow, batch))
    entropy = 0 * flow.sum()
    if "parts" in batch:
        scores = parts(hidden, context)
        entropy = F.cross_entropy(F.interpolate(scores, image1.shape[2:], mode="bilinear"), batch["parts"][:, 0].long())
    return {"earlier": torch.stack(errors[:-1]).mean(), "last": errors[-1], "parts": 2 * entropy}
