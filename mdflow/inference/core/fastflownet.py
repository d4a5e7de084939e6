"""The core's plan of a FastFlowNet, with or without its head."""

from collections.abc import Iterator
from typing import Any

import numpy as np
from torch import Tensor, nn

from mdflow.inference.core.plan import (
    CAMERA_STEP,
    LAST_STEP,
    WITH_CAMERA_STEP,
    WITH_LAST_STEP,
    PackedStep,
    Plan,
    in_a_row,
    wholes,
)
from mdflow.networks import last_step
from mdflow.networks.fastflownet import COARSEST, FINEST, FastFlowNet
from mdflow.networks.head import HEAD, STILL_LIMITS
from mdflow.ops.camera_step import CELL

SETTLE, FASTFLOWNET, STILL = 3, 7, 8  # kinds of steps
FIRST, WITH_BINNING, WITH_SEEN_SIDE = 3, 4, 6  # versions of the format


def fastflownet_plan(network: FastFlowNet) -> Plan:
    """The network, then the steps of its head."""
    options = options_of(network)
    head: Any = network.get_submodule(HEAD) if network.head else None
    last = head.last() if network.head else None
    follows_camera = network.head and head.follows_camera() and head._camera_step
    # The core takes the finer cells by itself behind a binning, and earlier libraries read only those of 4.
    compared = CELL if network.binning > 1 else network._camera_cell()

    def steps(version: int) -> Iterator[PackedStep]:
        settings = wholes(*options[: len(options) - (version < WITH_BINNING) - (version < WITH_SEEN_SIDE)])
        yield PackedStep(FASTFLOWNET, network.shrink, in_a_row(weights_of(network)), settings)
        if network.head:
            for step in head.steps:
                yield PackedStep(SETTLE, step.shape.cell, step.packed(), wholes(*step.shape[1:], True))
            if follows_camera:
                yield PackedStep(CAMERA_STEP, compared, None)
            elif head.follows_camera():
                yield PackedStep(STILL, 2, np.array(STILL_LIMITS.values, np.float32).ravel())
            elif head.limits() is not None:
                yield PackedStep(STILL, 2, in_a_row([head.limits()]))
        if last is not None:
            yield PackedStep(LAST_STEP, last_step.CELL, last.packed())

    tensors, settings = (
        [*network.parameters(), *network.buffers()],
        (network.shrink, network.head, options, follows_camera, compared),
    )
    version = WITH_CAMERA_STEP if follows_camera else WITH_BINNING if network.binning > 1 else FIRST
    version = WITH_LAST_STEP if last is not None else WITH_SEEN_SIDE if options[-1] else version
    return Plan(version, steps, tensors, settings)


def options_of(network: FastFlowNet) -> tuple[int, ...]:
    """The fields of FastFlowNet::Options in core/src/network.h."""
    passes = -1 if network.coarse_passes is None else network.coarse_passes
    marks = network.normalize, network.activate_costs, network.preprocessing == "bgr", network.border == "replicate"
    finest_decoder = network._head_cell() != 2 ** (FINEST + 1) * network.shrink
    seen_side = network.seen_side * network.follows_frames()
    return *map(bool, marks), passes, network.fine_iterations, finest_decoder, network.binning, seen_side


def weights_of(network: FastFlowNet) -> list[Tensor]:
    """The weights of the encoder, of each level and of the upsamplings."""
    names = [name for name in network._modules if name.startswith("pconv")]
    names += [f"{part}{level}" for level in range(FINEST, COARSEST + 1) for part in ("rconv", "decoder")]
    names += [f"up{level}" for level in range(FINEST + 1, COARSEST + 1)]
    parts = (part for name in names for _, part in network.get_submodule(name).named_modules(remove_duplicate=False))
    layers: list[Any] = [part for part in parts if isinstance(part, nn.Conv2d | nn.ConvTranspose2d)]
    first, *others = (one for layer in layers for one in (layer.weight, layer.bias))
    return [first.flip(1) if network.preprocessing == "bgr" else first, *others]
