"""The one place that decides which network, weights, fit, refiner and back end a call gets.

PyTorch is imported by the functions that need it alone: an exported network runs where there is none.
"""

from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from mdflow.errors import InputError
from mdflow.inference.presets import DEFAULT, PRESETS, Preset
from mdflow.inference.setup import MODEL, Device, PresetOptions, Setup, Weights, is_core_file
from mdflow.kernels import core_library
from mdflow.kernels.core_library import has_core
from mdflow.migrations.adapted import file_at, is_run
from mdflow.stored.trained_for import TrainedFor
from mdflow.stored.weights import REFINER, opened
from mdflow.system.values import named

if TYPE_CHECKING:
    from torch.nn import Module

PRESET_OPTIONS = {"coarse_passes"}  # of FastFlowNet: those with which it can run at a preset's scale
LIGHT_NETWORKS = (MODEL, "ladderflow")  # those behind which the refiner was trained


def resolve(
    speed: str | None = None,
    network: str | Module | None = None,
    checkpoint: Path | str | None = None,
    options: Mapping[str, object] | None = None,
    *,
    fit: str | None = None,
    size: tuple[int, int] | None = None,
    refine: bool | int | None = None,
    review: bool | None = None,
    background: str = "still",
    camera_step: bool = True,
    device: Device = Device(),  # noqa: B008  # it is frozen
    for_core: bool = False,
) -> Setup:
    """What runs for the arguments of `Predictor`: what is given wins, and the preset settles the rest.

    `network` is a module, or a name with the `options` of its constructor. On a GPU a preset's FastFlowNet runs with
    its head alone. `for_core`: the result is exported to a core elsewhere, so this machine needs none. Raises
    InputError for an unknown preset, a refiner without the core, and a `background` that would be ignored.
    """
    if is_core_file(checkpoint):
        if fit not in (None, "pad") or size or review is not None or device.is_gpu or device != Device(device.name):
            raise InputError(
                f"'{checkpoint}' runs as it was exported, on the processor; leave out fit, size, compile, review, "
                "precision and device."
            )
        preset = PresetOptions(speed, refine=int(refine or 0), background=background, camera_step=camera_step)
        return Setup(Weights("exported", str(checkpoint)), preset, device)
    is_fitted, options = fit not in (None, "pad") or bool(size), options or {}
    speed, weights = choose_weights(speed, network, checkpoint, options, is_fitted)
    row, stages = PRESETS[speed] if speed else Preset("pad"), bool(speed and weights.network == MODEL)
    adds_step = bool(speed) and refine is True  # which keeps the preset's own steps; False and numbers replace them
    refine = None if adds_step else refine
    has_refiner = weights.network in row.options and not (stages and device.is_gpu)
    wants_refiner = has_refiner and review is None and refine is None
    if review and not has_core():
        raise InputError("The refiner needs mdflow's kernels (a wheel, or g++ or Clang); leave it out here.")
    refiner = (speed or "best") if review or (wants_refiner and (for_core or has_core())) else None
    check_background(background, weights, refiner)
    if refine is None:
        has_learned_steps = stages and (refiner or weights.is_default or device.is_gpu)
        refine = 0 if has_learned_steps and not adds_step else row.refine
    if sets_scale := stages and not is_fitted and options.keys() <= PRESET_OPTIONS:
        fit = row.fit
    elif speed and not fit:
        fit = "resize" if size else row.fit if weights.is_default or weights.network == "ladderflow" else row.other_fit
    preset = PresetOptions(speed, fit, size, sets_scale, refiner, int(refine), background, bool(camera_step))
    warnings = missing_core(speed) if wants_refiner and not refiner else []
    if not (refiner and is_run(checkpoint)):  # a folder serves some presets by another's network
        warnings += unused_refiners(weights, refiner)
    return Setup(weights, preset, device, tuple(warnings))


def choose_weights(
    speed: str | None,
    network: str | Module | None,
    checkpoint: Path | str | None,
    options: Mapping[str, object],
    is_fitted: bool,
) -> tuple[str | None, Weights]:
    """The preset and the weights.

    The default and a result of `distill` bring their preset, unless options make another network of them. A module
    leaves it also if it `is_fitted` to the frames in another way, as training does with those that label.
    """
    if checkpoint is not None and not Path(checkpoint).exists():
        from mdflow.config import SHIPPED  # here, since the settings' models take long to import

        checkpoint = None if str(checkpoint) == SHIPPED else checkpoint
    is_module = not (network is None or isinstance(network, str))
    keeps_preset = options.keys() <= PRESET_OPTIONS and not (is_module and is_fitted)
    is_model = network is None or (speed and isinstance(network, str) and name_of(network) == MODEL)
    if is_model and checkpoint is None and (speed or keeps_preset):
        return known_preset(speed or DEFAULT), Weights(MODEL, options=tuple(options.items()), is_default=True)
    file = checkpoint
    if checkpoint and network is None and is_run(checkpoint):
        file = file_at(Path(checkpoint), speed := known_preset(speed or DEFAULT))
    metadata, refiners = read_header(file)
    trained_for = getattr(network, "_trained_for", None) if is_module else TrainedFor.of(metadata)
    own_speed = trained_for.speed if trained_for else adapted_speed(refiners) if network is None else None
    speed = speed or (own_speed if keeps_preset else None)
    name = name_of(network) if network is not None else MODEL if metadata.get("network") == MODEL else network_in(file)
    usual = PRESETS[known_preset(speed)].options.get(name, {}) if speed else {}
    merged = tuple(options_of(name if network is None else network, usual, options).items())
    trained_for = trained_for if trained_for and trained_for.speed == speed else None
    file = None if file is None else str(file)
    return speed, Weights(name, file, merged, trained_for=trained_for, refiners=refiners, own_speed=own_speed)


def adapted_speed(refiners: tuple[str, ...]) -> str | None:
    """The preset in which a file runs that has the weights of these presets' refiners."""
    return DEFAULT if DEFAULT in refiners else next(iter(refiners), None)


def check_background(background: str, weights: Weights, refiner: str | None) -> None:
    """InputError for a moving background where FastFlowNet would hold it still all the same."""
    if background == "moving" and weights.network == MODEL and not refiner:
        raise InputError(
            "A moving background needs the stages of a preset, which do not run in ONNX, on a GPU, without the refiner "
            "or behind a network alone; choose a preset (speed) on the CPU, or leave out the background."
        )


def known_preset(speed: str) -> str:
    """The name itself; InputError if no preset has it."""
    if speed not in PRESETS:
        raise InputError(f"Unknown preset '{speed}'; choose from {', '.join(PRESETS)}.")
    return speed


def name_of(network: str | Module) -> str:
    """The name by which a preset knows its network."""
    if isinstance(network, str):
        return named(network, LIGHT_NETWORKS)
    ours = hasattr(network, "both_directions")  # another module's `name` may mean anything
    return str(network.name) if ours and hasattr(network, "name") else type(network).__name__


def options_of(network: str | Module, usual: Mapping[str, object], given: Mapping[str, object]) -> dict[str, object]:
    """The given options over the preset's `usual` ones. A module keeps those that it was made with."""
    if isinstance(network, str) or not usual:
        return {**usual, **given}
    return {key: value for key, value in getattr(network, "options", {}).items() if key in usual}


def network_in(file: Path | str | None) -> str:
    """The network that a file of weights names, as those that mdflow wrote and its networks' state dicts do."""
    if file is None or not Path(file).is_file() or Path(file).suffix.lower() in (".onnx", ".mdflow"):
        return MODEL
    from mdflow.networks.checkpoint import described_in, read_network
    from mdflow.system.pickled import read_states

    if is_safetensors(path := Path(file)):
        return read_network(path)[0]
    names = [name for state in read_states(path) for name, *_ in described_in(state, path)]
    return names[0] if names and MODEL not in names else MODEL


def read_header(file: Path | str | None) -> tuple[dict[str, str], tuple[str, ...]]:
    """The metadata of a .safetensors file, and the presets for whose refiner it has weights; of other files nothing."""
    if file is None or not is_safetensors(file):
        return {}, ()
    with opened(Path(file)) as weights:
        refiners = dict.fromkeys(found[1] for found in map(REFINER.fullmatch, weights.keys()) if found)
        return weights.metadata() or {}, tuple(refiners)


def is_safetensors(file: Path | str) -> bool:
    """Whether there is such a file; who opens the weights says what is wrong with others."""
    return Path(file).suffix == ".safetensors" and Path(file).is_file()


def missing_core(speed: str | None) -> list[str]:
    """The warning for a preset that lacks its refiner for want of a compiler, and not by `without_kernels`."""
    if core_library.library() is not None:
        return []
    return [
        f"mdflow's core is not compiled, so the preset '{speed}' runs without its refiner and has more error; "
        "install g++, or name a compiler in $CXX."
    ]


def unused_refiners(weights: Weights, refiner: str | None) -> list[str]:
    """The warning that a file's adapted refiners do not run."""
    if not weights.refiners or refiner in weights.refiners:
        return []
    return [
        f"The adapted refiner in '{weights.file}' is not used, only the network. For both, take the preset "
        f"{' or '.join(map(repr, weights.refiners))} with its refiner."
    ]
