"""The core's plan of a FastFlowNet, with or without its head."""

from collections.abc import Iterator
from typing import Any

import numpy as np
from torch import Tensor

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
from mdflow.kernels.core_library import in_a_row
from mdflow.kernels.ladderflow import convolution_weights
from mdflow.networks import last_step
from mdflow.networks.fastflownet import COARSEST, FINEST, PREPROCESSINGS, FastFlowNet
from mdflow.networks.head import HEAD, STILL_LIMITS
from mdflow.ops.camera_step import CELL


def fastflownet_plan(network: FastFlowNet) -> Plan:
    """The network, then the steps of its head."""
    options = options_of(network)
    head: Any = network.get_submodule(HEAD) if network.head else None
    last = head.last() if network.head else None
    follows_camera = network.head and head.follows_camera() and head._camera_step
    # The core takes the finer cells by itself behind a binning, and earlier libraries read only those of 4.
    compared = CELL if network.binning > 1 else network._camera_cell()

    def steps() -> Iterator[PackedStep]:
        *settings, binning, seen_side = options
        added = {WITH_BINNING: wholes(binning), WITH_SEEN_SIDE: wholes(seen_side)}
        version = WITH_SEEN_SIDE if seen_side else WITH_BINNING if binning > 1 else 1
        version = ONE_MODEL if network.preprocessing == "each" else version
        weights = in_a_row(weights_of(network))
        yield PackedStep(Kind.FASTFLOWNET, network.shrink, weights, wholes(*settings), added, version)
        if network.head:
            for step in head.steps:
                cell, *shape = step.shape
                yield PackedStep(Kind.SETTLE, cell, step.packed(), wholes(*shape), {WITH_PLANES: wholes(True)})
            if follows_camera:
                yield PackedStep(Kind.CAMERA_STEP, compared)
            elif head.follows_camera():
                yield PackedStep(Kind.STILL, 2, np.array(STILL_LIMITS.values, np.float32).ravel())
            elif head.limits() is not None:
                yield PackedStep(Kind.STILL, 2, in_a_row([head.limits()]))
        if last is not None:
            yield PackedStep(Kind.LAST_STEP, last_step.CELL, last.packed(), added={ONE_MODEL: wholes(False)})

    tensors = [*network.parameters(), *network.buffers()]
    return Plan(steps, tensors, (network.shrink, network.head, options, follows_camera, compared))


def options_of(network: FastFlowNet) -> tuple[int, ...]:
    """The fields of FastFlowNet::Options in core/src/network.h."""
    passes = -1 if network.coarse_passes is None else network.coarse_passes
    preprocessing = PREPROCESSINGS.index(network.preprocessing)
    marks = network.normalize, network.activate_costs, preprocessing, network.border == "replicate"
    finest_decoder = network._head_cell() != 2 ** (FINEST + 1) * network.shrink
    seen_side = network.seen_side * network.follows_frames()
    return *map(int, marks), passes, network.fine_iterations, finest_decoder, network.binning, seen_side


def weights_of(network: FastFlowNet) -> list[Tensor]:
    """The weights of the encoder, of each level and of the upsamplings."""
    names = [name for name in network._modules if name.startswith("pconv")]
    names += [f"{part}{level}" for level in range(FINEST, COARSEST + 1) for part in ("rconv", "decoder")]
    names += [f"up{level}" for level in range(FINEST + 1, COARSEST + 1)]
    first, *others = (one for name in names for one in convolution_weights(network.get_submodule(name)))
    return [first.flip(1) if network.preprocessing == "bgr" else first, *others]
