"""How the weights of a FastFlowNet and of its head are named, and in which order the core reads them."""

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

import numpy as np

State = Mapping[str, np.ndarray]  # a state dict

FINEST, COARSEST = 2, 6  # pyramid levels, at 1/4 and 1/64 of the image
PREPROCESSINGS = "centred", "bgr", "each"  # as the core numbers them
HEAD = "refinement"  # the name of a FastFlowNet's submodule, with which the keys of the head's weights begin
LAST = "last_step"  # the name of a head's submodule, which not every head has
LOUD = 2.0  # octaves for a unit of a variational step's last layer, which has far to go
USUAL_LIMITS = (0.3, 0.8), (0.05, 0.25), (0.06, 0.12), (0.125, 0.375)  # of `held_still`, as in core/src/model.cpp


class Shape(NamedTuple):
    """A step on cells of so many pixels a side; `VariationalStep` explains the other values."""

    cell: int
    hidden: int
    depth: int
    sweeps: int


# Stored heads have the weights of exactly these steps. On five cameras, three steps with 24 sweeps had 5.5 % more error
# than five steps with 76, and these four with 32 had 2 % more.
STEPS = Shape(8, 32, 4, 10), Shape(8, 32, 4, 10), Shape(4, 16, 4, 8), Shape(2, 16, 1, 4)


def part_of(state: State, name: str) -> dict[str, np.ndarray]:
    """The state dict of a submodule."""
    return {key.removeprefix(f"{name}."): one for key, one in state.items() if key.startswith(f"{name}.")}


def layers_in(state: State, parts: Iterable[str]) -> list[np.ndarray]:
    """The weights and then the biases of each layer, part by part, and within a part by the layers' names."""
    names = (key for part in parts for key in sorted(state) if key.startswith(part) and key.endswith(".weight"))
    return [state[key] for name in names for key in (name, f"{name.removesuffix('weight')}bias")]


def network_weights(state: State, preprocessing: str) -> np.ndarray:
    """The weights of the encoder, of each level and of the upsamplings, in a row."""
    levels = (f"{part}{level}." for level in range(FINEST, COARSEST + 1) for part in ("rconv", "decoder"))
    first, *others = layers_in(state, ["pconv", *levels, "up"])
    return np.concatenate([first[:, ::-1] if preprocessing == "bgr" else first, *others], axis=None)


def last_step_weights(state: State) -> np.ndarray:
    """The weights of a last step in a row."""
    return np.concatenate(layers_in(state, ["down", "whole", "up", "last"]), axis=None)


def step_layers(state: Mapping[str, Any]) -> list[tuple[Any, Any]]:
    """Biases and weights of each layer of a variational step, for clues as they come; of arrays or of tensors."""
    first, depth = state["first.weight"] / state["deviation"], sum(key.startswith("between.") for key in state) // 2
    return [
        # Not `@`: each BLAS kernel rounds in its own way, and the result is written to .mdflow and ONNX files.
        (state["first.bias"] - (first * state["mean"]).sum(1), first),
        *((state[f"between.{number}.bias"], state[f"between.{number}.weight"]) for number in range(depth)),
        (LOUD * state["last.bias"], LOUD * state["last.weight"]),
    ]


def step_weights(state: State) -> np.ndarray:
    """The float32 weights of a variational step in a row.

    They are computed in float64 and rounded once, since the last bit of NumPy's `exp` depends on the processor.
    """
    state = {name: one.astype(np.float64) for name, one in state.items()}
    with np.errstate(all="ignore"):  # the core says so if they are no numbers
        layers = (one for bias, weight in step_layers(state) for one in (bias, weight.T))
        return np.concatenate([2 / (1 + np.exp(-state["beyond"])), *layers], axis=None, dtype=np.float32)
