"""Presets and FastFlowNets as the bytes of a .mdflow file, which the core loads; core/src/model.h has the layout."""

import struct
import zlib
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np
from torch import Tensor

from mdflow.inference._core_network import steps_of
from mdflow.inference.refiner.backward import adviser
from mdflow.inference.refiner.plans import _PLANAR, Meet, Reverse, Search, Settle, Solve, Step, Vote, _PlanarSettle
from mdflow.kernels.ladder import HIDDEN, LAYERS
from mdflow.networks.convolution import Convolution
from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.ladderflow import LadderFlow
from mdflow.networks.layers import Activated

MAGIC, VERSION = b"MDFLOW\r\n", 3
KINDS = (LadderFlow, Search, Vote, Settle, Solve, Reverse, Meet)


class Recipe(NamedTuple):
    """A LadderFlow that sees frames at 1/shrink of their size, the plan behind it, and that plan's weights."""

    network: Any
    shrink: int
    plan: Sequence[Step]
    weights: Mapping[str, np.ndarray]


def parameters_of(network: Any) -> list[Tensor]:
    """What the core needs of a network, in its order; nothing if it cannot compute that network."""
    if type(network) is not LadderFlow or (network.hidden, network.fine_steps, network.shrink) != (HIDDEN, 0, 1):
        return []
    # Asked at every frame: a module's attributes and indices take several times as long as its dictionaries.
    blocks: list[Any] = [*map(network._modules.get, LAYERS), network.upsampling.weights]
    layers: list[Any] = [block._modules["0"] if isinstance(block, Activated) else block for block in blocks]
    if not all(type(layer) is Convolution and "weight" in layer._parameters for layer in layers):
        return []
    return [layer._parameters[name] for layer in layers for name in ("weight", "bias")]


def packed(presets: Mapping[str, Recipe | FastFlowNet]) -> bytes:
    """The file; what presets share is in it once, and the first is the default.

    It has the oldest version that can hold them, so that a library which is already deployed reads it.
    """
    version = max(map(_version_for, presets.values()), default=1)
    arrays: dict[bytes, int] = {}
    plans = [
        struct.pack("16s", name.encode())
        + (_plan(one, arrays, version) if isinstance(one, Recipe) else _network_plan(one, arrays))
        for name, one in presets.items()
    ]
    body = b"".join([_wholes(len(arrays)), *arrays, _wholes(len(plans)), *plans])
    return MAGIC + struct.pack("<3I", version, len(MAGIC) + 12 + len(body), zlib.adler32(body)) + body


def _version_for(one: Recipe | FastFlowNet) -> int:
    """The first version of the format that can hold it: 3 added FastFlowNet."""
    return max(map(_version_of, one.plan), default=1) if isinstance(one, Recipe) else 3


def _version_of(step: Step) -> int:
    """The first version of the format that has the step: 2 added local planes."""
    votes_on_planes = isinstance(step, Vote) and any(one.field == _PLANAR for one in step.candidates)
    return 2 if votes_on_planes or isinstance(step, _PlanarSettle) else 1


def _plan(recipe: Recipe, arrays: dict[bytes, int], version: int) -> bytes:
    def place_of(weights: np.ndarray | None) -> int:
        return -1 if weights is None else arrays.setdefault(_array(weights), len(arrays))

    def of_network(network: Any) -> bytes:
        weights = np.concatenate([one.detach().float().cpu().numpy().ravel() for one in parameters_of(network)])
        return _wholes(place_of(weights), network.coarse_steps, network.finest_steps)

    parts = [_wholes(1 + len(recipe.plan), KINDS.index(LadderFlow), recipe.shrink), of_network(recipe.network)]
    for place, step in enumerate(recipe.plan):
        parts.append(_wholes(KINDS.index(Settle if isinstance(step, Settle) else type(step)), step.cell))
        if isinstance(step, Reverse):
            parts.append(of_network(adviser()))
        else:
            parts += [_wholes(place_of(recipe.weights.get(str(place)))), _settings(step, version)]
    return b"".join(parts)


def _network_plan(network: FastFlowNet, arrays: dict[bytes, int]) -> bytes:
    steps = [
        _wholes(kind, cell, arrays.setdefault(_array(weights.float().cpu().numpy()), len(arrays)), *settings)
        for kind, cell, weights, settings in steps_of(network)
    ]
    return b"".join([_wholes(len(steps)), *steps])


def _settings(step: Search | Vote | Settle | Solve | Meet, version: int) -> bytes:
    if isinstance(step, Vote):
        candidates = b"".join(_wholes(*candidate) for candidate in step.candidates)
        return struct.pack("<ifi", step.hidden, step.calm, len(step.candidates)) + candidates
    if isinstance(step, Solve):
        return struct.pack("<iif", step.points, step.sweeps, step.softness)
    if isinstance(step, Settle) and version > 1:
        return _wholes(*step[1:], isinstance(step, _PlanarSettle))
    return _wholes(*step[1:])


def _array(weights: np.ndarray) -> bytes:
    """In 16 bits if that loses nothing."""
    with np.errstate(over="ignore"):
        halves = weights.astype("<f2")
    stored = halves if np.array_equal(halves, weights) else weights.astype("<f4")
    return _wholes(8 * stored.itemsize, stored.size) + stored.tobytes() + bytes(-stored.nbytes % 4)


def _wholes(*numbers: int) -> bytes:
    return struct.pack(f"<{len(numbers)}i", *numbers)
