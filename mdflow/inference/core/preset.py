"""The core's plan of a preset: FastFlowNet and the preset's stages, or another network and the refiner."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache, partial
from pathlib import Path
from typing import Any

import numpy as np
import torch
from safetensors.numpy import load_file

from mdflow.inference.core.fastflownet import marks_of, options_of, state_of
from mdflow.inference.core.plan import ONE_MODEL, WITH_PLANES, WITH_SUPPORT, Kind, PackedStep, Plan, wholes
from mdflow.inference.presets import PRESETS, SHRINK
from mdflow.inference.refiner import plans
from mdflow.inference.refiner.stored import Refiner, Weights
from mdflow.inference.stages import FAR, FAR_STEP, FAR_SWEEPS, FUSION, LAST, STAGES, SWEEPS, Stage
from mdflow.kernels.core_library import in_a_row
from mdflow.kernels.ladderflow import convolution_weights
from mdflow.networks.checkpoint import load_network
from mdflow.networks.head import HEAD
from mdflow.stored.fastflownet import network_weights
from mdflow.stored.shipped import PRESET_LADDERFLOW, PRESET_NETWORK, PRESET_STAGES

CONFIDENCE = "confidence"  # in PRESET_STAGES, the two layers of core/src/pipeline/confidence.h
OVER_RELAXATION, FAR_OVER_RELAXATION = 1.85, 1.95  # of a sweep that has not learned its own
KINDS = {
    plans.Search: Kind.SEARCH,
    plans.Vote: Kind.VOTE,
    plans.Solve: Kind.SOLVE,
    plans.Meet: Kind.MEET,
    plans.CameraStep: Kind.CAMERA_STEP,
    plans.Pyramid: Kind.PYRAMID,
    plans.Backward: Kind.BACKWARD,
}


@cache
def shipped(file: Path, **options: object) -> Any:
    """A network of the presets, on the CPU and in float32, whatever modes its first caller is in."""
    with torch.random.fork_rng([]), torch.inference_mode(False), torch.device("cpu"):
        return load_network(file, **options).float().eval()


def backward_network() -> Any:
    """The LadderFlow that gives a Reverse its backward flow."""
    return shipped(PRESET_LADDERFLOW, coarse_steps=3)


def with_sweeps(step: Any, sweeps: int, over_relaxation: float = OVER_RELAXATION) -> np.ndarray:
    """The weights of a head's step, which takes further sweeps before its own until it has so many."""
    return np.concatenate([np.full(2 * (sweeps - step.shape.sweeps), over_relaxation, np.float32), step.packed()])


def stage_weights(head: Any, fusion: np.ndarray, last_step: np.ndarray) -> dict[str, np.ndarray]:
    """The weights of all stages, by the names that STAGES gives them."""
    found = {f"head/{number}": with_sweeps(step, SWEEPS[number]) for number, step in enumerate(head.steps)}
    found[FAR] = with_sweeps(head.steps[FAR_STEP], FAR_SWEEPS, FAR_OVER_RELAXATION)
    found |= {f"best/{place}": one for place, one in plans.weights_of("best").items()}
    return found | {FUSION: fusion, LAST: last_step}


def shipped_stage_weights(network: Any = None) -> dict[str, np.ndarray]:
    """The default's `stage_weights`, with the head of a FastFlowNet that has one. No training changes the others."""
    default, stored = shipped(PRESET_NETWORK).get_submodule(HEAD), load_file(PRESET_STAGES)
    head = network.get_submodule(HEAD) if getattr(network, "head", False) else default
    return stage_weights(head, stored[FUSION], np.concatenate([default.last().packed(), stored[CONFIDENCE]]))


def with_weights(stages: Sequence[Stage], weights: Weights) -> Refiner:
    """The steps of some stages, and by their places the weights that the stages name."""
    by_place = {str(place): weights[name] for place, (_, name) in enumerate(stages) if name}
    return tuple(step for step, _ in stages), by_place


def stages_of(
    speed: str, camera_step: bool = True, last: bool = True, refine: int = 0, fusion: bool = True
) -> list[Stage]:
    """A preset's stages, less those that are turned off, and behind them a plain step of `refine` points."""
    left_out = (plans.CameraStep,) * (not camera_step) + (plans.LastStep,) * (not last) + (plans.Vote,) * (not fusion)
    kept = [stage for stage in STAGES[speed] if not isinstance(stage.step, left_out)]
    return [*kept, Stage(plans.Solve(1, refine))] if refine else kept


def model_plan(network: Any, speed: str, stages: Sequence[Stage], weights: Weights | None = None) -> Plan:
    """A FastFlowNet at a preset's scale, and behind it some stages; by default with `shipped_stage_weights`."""
    preset, marks = PRESETS[speed], marks_of(options_of(network))

    def first() -> PackedStep:
        settings, added = wholes(True, preset.least_side), {ONE_MODEL: wholes(*marks)}
        own = network_weights(state_of(network), network.preprocessing)
        return PackedStep(Kind.SHRUNK, SHRINK[preset.fit], own, settings, added, ONE_MODEL)

    return stages_plan(first, (speed, marks), network, stages, weights)


@cache
def built_in_plan(speed: str, camera_step: bool = True, last: bool = True) -> Plan:
    """A preset with the shipped weights. No program can change them, so a predictor need not watch them."""
    return model_plan(shipped(PRESET_NETWORK), speed, stages_of(speed, camera_step, last))._replace(tensors=[])


def given_model_plan(network: Any, takes_pyramid: bool, stages: Sequence[Stage]) -> Plan:
    """Some stages behind a FastFlowNet that runs in PyTorch."""
    return stages_plan(partial(given_step, takes_pyramid), takes_pyramid, network, stages)


def stages_plan(
    first: Callable[[], PackedStep],
    settings: object,
    network: Any,
    stages: Sequence[Stage],
    weights: Weights | None = None,
) -> Plan:
    """Stages with a FastFlowNet's head behind a `first` step, which depends on these `settings`."""

    def steps() -> Iterable[PackedStep]:
        return refiner_plan(first, settings, *with_weights(stages, weights or shipped_stage_weights(network))).steps()

    return Plan(steps, [*network.parameters(), *network.buffers()], (settings, stages))


def preset_plan(network: Any, shrink: int, steps: Sequence[plans.Step], weights: Weights) -> Plan:
    """A LadderFlow that sees frames at 1/shrink of their size, and behind it a refiner's steps with their weights."""
    settings = shrink, network.coarse_steps, network.finest_steps
    plan = refiner_plan(lambda: ladderflow_step(Kind.INITIAL, shrink, network), settings, steps, weights)
    return plan._replace(tensors=convolution_weights(network))


def given_plan(takes_pyramid: bool, steps: Sequence[plans.Step], weights: Weights) -> Plan:
    """A refiner behind a network that runs in PyTorch. One that `takes_pyramid` gets smaller frames from 1080p on."""
    return refiner_plan(partial(given_step, takes_pyramid), takes_pyramid, steps, weights)


def given_step(takes_pyramid: bool) -> PackedStep:
    """The step that calls a network in PyTorch."""
    return PackedStep(Kind.GIVEN, 1, None, wholes(takes_pyramid))


def refiner_plan(
    first: Callable[[], PackedStep], settings: object, plan: Sequence[plans.Step], weights: Weights
) -> Plan:
    """A refiner's steps behind a `first` one, which depends on these `settings`."""

    def steps() -> Iterator[PackedStep]:
        yield first()
        yield from (packed_step(step, weights.get(str(place))) for place, step in enumerate(plan))

    return Plan(steps, [], (settings, plan, id(weights)))


def packed_step(step: plans.Step, weights: np.ndarray | None) -> PackedStep:
    """A step of the refiner as the core reads it."""
    if isinstance(step, plans.Reverse):
        return ladderflow_step(Kind.REVERSE, step.cell, backward_network())
    if isinstance(step, plans.LastStep):  # with the two layers for the confidence
        return PackedStep(Kind.LAST_STEP, step.cell, weights, wholes(2), version=WITH_SUPPORT)
    settings = plans.settings_of(step)
    if isinstance(step, plans.Settle):
        planes = isinstance(step, plans.PlanarSettle)
        added = {WITH_PLANES: wholes(planes)}
        return PackedStep(Kind.SETTLE, step.cell, weights, settings, added, WITH_PLANES if planes else 1)
    planes = isinstance(step, plans.Vote) and any(one.field == plans.PLANAR for one in step.candidates)
    return PackedStep(KINDS[type(step)], step.cell, weights, settings, version=WITH_PLANES if planes else 1)


def ladderflow_step(kind: Kind, cell: int, network: Any) -> PackedStep:
    """A step that runs a LadderFlow."""
    weights = in_a_row(convolution_weights(network))
    return PackedStep(kind, cell, weights, wholes(network.coarse_steps, network.finest_steps))
