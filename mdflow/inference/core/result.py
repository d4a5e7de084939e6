"""A result of `distill` as the core reads it, made of its file without PyTorch."""

import json
import struct
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import numpy as np
from safetensors import SafetensorError
from safetensors.numpy import load

from mdflow.inference.core.fastflownet import Options, fastflownet_steps, marks_of
from mdflow.inference.core.plan import Kind, PackedStep, Plan, packed, unpacked, wholes
from mdflow.inference.setup import Setup
from mdflow.kernels.building import PRESETS
from mdflow.migrations.weights import UNNAMED, all_options
from mdflow.stored.fastflownet import HEAD, STEPS, State, network_weights, part_of, step_weights
from mdflow.stored.shipped import PRESET_NETWORK
from mdflow.stored.weights import checksum, head_in, metadata_of

TELLING = 64  # so many of a step's last weights tell it from the other steps


def packed_result(setup: Setup, content: bytes) -> tuple[bytes, int] | None:
    """The .mdflow file of a setup whose weights have this content, and the network's binning.

    None unless it is an intact FastFlowNet with a head. PyTorch opens all others, and says what is wrong with them.
    """
    with suppress(ValueError, LookupError, TypeError, AttributeError, SafetensorError, struct.error):
        options, state = _read(metadata_of(Path(str(setup.weights.file))), content)
        if setup.preset.refiner or not options["finest_iterations"]:
            steps = _in_preset(setup, options, state) if setup.preset.refiner else fastflownet_steps(options, state)
            return packed({"own": Plan(lambda: steps, [], None)}), options["binning"]
    return None


def _read(metadata: dict[str, str], content: bytes) -> tuple[Options, State]:
    options = all_options("fastflownet", json.loads(metadata["options"]))
    weights, head = load(content), head_in(metadata)
    is_intact = (checksum(weights), checksum(head)) == (metadata["sha256"], metadata["head_sha256"])
    is_plain = all(key.endswith((".weight", ".bias")) for key in weights)  # neither quantised, nor with a refiner
    if not (is_intact and is_plain and options["head"] is True and options.keys() == UNNAMED["fastflownet"].keys()):
        raise ValueError("not a result")
    return options, _in_float32(weights | head)


def _in_float32(state: State) -> State:
    return {key: one.astype(np.float32, copy=False) for key, one in state.items()}


def _in_preset(setup: Setup, options: Options, state: State) -> Iterator[PackedStep]:
    """The steps that the core's own file has for the preset, with this network and head in place of the default's."""
    first, *stages = unpacked(PRESETS.read_bytes())[str(setup.preset.refiner)]
    marks = wholes(*marks_of(options))
    weights = network_weights(state, options["preprocessing"])
    yield first._replace(weights=weights, settings=first.settings[: -len(marks)] + marks)
    heads = _head_steps(_in_float32(head_in(metadata_of(PRESET_NETWORK)))), _head_steps(state)
    replaced = {usual[-TELLING:].tobytes(): own for usual, own in zip(*heads, strict=True)}
    for step in stages:
        if step.weights is not None and step.kind == Kind.SETTLE:
            usual = step.weights.astype(np.float32)
            own = replaced.get(usual[-TELLING:].tobytes(), usual)
            further_sweeps = usual[: -len(own)]
            yield step._replace(weights=np.concatenate([further_sweeps, own]))
        elif setup.fusion or step.kind != Kind.VOTE:
            yield step


def _head_steps(state: State) -> list[np.ndarray]:
    return [step_weights(part_of(state, f"{HEAD}.steps.{number}")) for number in range(len(STEPS))]
