"""The core's plan of a FastFlowNet, with or without its head. It needs no PyTorch."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np

from mdflow.inference.core.plan import (
    ONE_MODEL,
    WITH_BINNING,
    WITH_PLANES,
    WITH_SEEN_SIDE,
    Kind,
    PackedStep,
    Plan,
    wholes,
)
from mdflow.migrations.weights import UNNAMED
from mdflow.stored.fastflownet import (
    HEAD,
    LAST,
    PREPROCESSINGS,
    STEPS,
    USUAL_LIMITS,
    Shape,
    State,
    last_step_weights,
    network_weights,
    part_of,
    step_weights,
)

Options = Mapping[str, Any]  # all those of FastFlowNet's constructor

CAMERA_CELL, LAST_CELL = 4, 8  # of a head's last two steps, as core/src/model.h has them


def fastflownet_plan(network: Any) -> Plan:
    """The plan of a module."""
    options, head = options_of(network), network.get_submodule(HEAD) if network.head else None
    # The core takes the finer cells by itself behind a binning, and earlier libraries read only those of 4.
    compared = CAMERA_CELL if network.binning > 1 else network._camera_cell(network.input_scale)
    camera_cell = compared if head is not None and head._camera_step else None

    def steps() -> Iterator[PackedStep]:
        shapes = [] if head is None else [step.shape for step in head.steps]
        return fastflownet_steps(options, state_of(network), shapes, camera_cell)

    return Plan(steps, [*network.parameters(), *network.buffers()], (options, camera_cell))


def options_of(network: Any) -> Options:
    """A module's options as they are now."""
    return {name: getattr(network, name) for name in UNNAMED["fastflownet"]}


def state_of(network: Any) -> State:
    """A module's weights as they are now."""
    return {key: one.float().cpu().numpy() for key, one in network.state_dict().items()}


def marks_of(options: Options) -> tuple[int, ...]:
    """The first four fields of FastFlowNet::Options in core/src/network.h, which are all that a preset takes."""
    preprocessing, replicates = PREPROCESSINGS.index(options["preprocessing"]), options["border"] == "replicate"
    return tuple(map(int, (options["normalize"], options["activate_costs"], preprocessing, replicates)))


def fastflownet_steps(
    options: Options, state: State, shapes: Sequence[Shape] = STEPS, camera_cell: int | None = CAMERA_CELL
) -> Iterator[PackedStep]:
    """The network, then the steps of its head. Without a `camera_cell` the camera step is left out."""
    head, shrink, binning = part_of(state, HEAD), options["shrink"], options["binning"]
    limits = head.get("still_limits", np.zeros(0))  # mdflow.networks.head.Head says what their sign means
    # As `_head_replaces_decoder` and `follows_frames` of ScaledFastFlowNet have it.
    finest_decoder = not limits.sum() or shrink > 1 or options["fine_iterations"] > 0
    seen_side = options["seen_side"] if shrink == binning == 1 else 0
    passes = -1 if options["coarse_passes"] is None else options["coarse_passes"]
    settings = wholes(*marks_of(options), passes, options["fine_iterations"], finest_decoder)
    added = {WITH_BINNING: wholes(binning), WITH_SEEN_SIDE: wholes(seen_side)}
    version = WITH_SEEN_SIDE if seen_side else WITH_BINNING if binning > 1 else 1
    version = ONE_MODEL if options["preprocessing"] == "each" else version
    weights = network_weights(state, options["preprocessing"])
    yield PackedStep(Kind.FASTFLOWNET, shrink, weights, settings, added, version)
    for number, (cell, *shape) in enumerate(shapes):
        weights = step_weights(part_of(head, f"steps.{number}"))
        yield PackedStep(Kind.SETTLE, cell, weights, wholes(*shape), {WITH_PLANES: wholes(True)})
    if limits.sum() < 0 and camera_cell:
        yield PackedStep(Kind.CAMERA_STEP, camera_cell)
    elif limits.sum():
        yield PackedStep(Kind.STILL, 2, np.array(USUAL_LIMITS if limits.sum() < 0 else limits, np.float32).ravel())
    if last := part_of(head, LAST):
        yield PackedStep(Kind.LAST_STEP, LAST_CELL, last_step_weights(last), added={ONE_MODEL: wholes(False)})
