"""The one place that decides which network, weights, fit, refiner and back end a call gets.

PyTorch is imported by the functions that need it alone: an exported network runs where there is none.
"""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from mdflow.errors import InputError
from mdflow.inference.presets import DEFAULT, PRESETS, Preset
from mdflow.inference.setup import Setup, is_core_file
from mdflow.kernels import core_library
from mdflow.kernels.core_library import has_core
from mdflow.migrations.adapted import file_at, is_run
from mdflow.stored.trained_for import TrainedFor
from mdflow.stored.weights import REFINER, metadata_of, opened
from mdflow.system.values import named

if TYPE_CHECKING:
    from torch.nn import Module

LIGHT_NETWORKS = ("fastflownet", "ladderflow")  # those behind which the refiner was trained
PLAIN_NETWORK = "fastflownet"  # where neither a preset nor the weights name one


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
    compile: bool = False,
    precision: str = "float32",
    background: str = "still",
    for_core: bool = False,
    camera_step: bool = True,
    on_gpu: bool = False,
) -> Setup:
    """What runs for the arguments of `Predictor`: what is given wins, and the preset settles the rest.

    `network` is a module, or a name with the `options` of its constructor. `for_core`: the result is exported to a core
    elsewhere, so this machine needs none. `on_gpu`: a preset's FastFlowNet then runs with its head alone. Raises
    InputError for an unknown preset, and for a refiner without the core.
    """
    if is_core_file(checkpoint):
        if fit not in (None, "pad") or size or compile or review or precision != "float32" or on_gpu:
            raise InputError(
                f"'{checkpoint}' runs as it was exported, on the processor; leave out fit, size, compile, review, "
                "precision and device."
            )
        exported = Setup("exported", weights=str(checkpoint), speed=speed, refine=int(refine or 0))
        return replace(exported, background=background, camera_step=camera_step)
    if checkpoint is not None and not Path(checkpoint).exists():
        from mdflow.config import SHIPPED  # here, since the settings' models take long to import

        checkpoint = None if str(checkpoint) == SHIPPED else checkpoint
    if network is None and checkpoint is None and not options:
        speed = speed or DEFAULT
    trained_for = preset_of(checkpoint if network is None or isinstance(network, str) else network)
    if trained_for and not (speed or options or size) and fit in (None, "pad"):
        speed = trained_for.speed
    if speed and speed not in PRESETS:
        raise InputError(f"Unknown preset '{speed}'; choose from {', '.join(PRESETS)}.")
    chosen = PRESETS[speed] if speed else Preset("pad")
    is_own = speed is not None and network is None and checkpoint is None
    weights = file_at(Path(checkpoint), speed) if checkpoint and speed and network is None else checkpoint
    name = network_in(weights, PLAIN_NETWORK) if network is None else name_of(network)
    stages = bool(speed and name == PLAIN_NETWORK)
    adds_step = bool(speed) and refine is True  # which keeps the preset's own steps; False and numbers replace them
    refine = None if adds_step else refine
    wants_refiner = review is None and refine is None and name in chosen.options and not (stages and on_gpu)
    if review and not has_core():
        raise InputError("The refiner needs mdflow's kernels (a wheel, or g++ or Clang); leave it out here.")
    refiner = (speed or "best") if review or (wants_refiner and (for_core or has_core())) else None
    usual, adapted = {} if is_own else chosen.options.get(name, {}), refiners_in(weights)
    preset_scale = stages and fit in (None, "pad") and not (size or options)
    usual_fit = chosen.fit if speed and (is_own or name == "ladderflow") else chosen.other_fit
    if refine is None:
        has_learned_steps = stages and (refiner or is_own or on_gpu)
        refine = 0 if has_learned_steps and not adds_step else chosen.refine
    setup = Setup(
        network=name,
        options=tuple(options_of(name if network is None else network, usual, options or {}).items()),
        weights=None if weights is None else str(weights),
        speed=speed,
        fit=chosen.fit if preset_scale else fit or ("resize" if size and speed else usual_fit),
        size=size,
        refiner=refiner,
        own_refiner=refiner in adapted,
        stages=stages,
        trained_for=trained_for if trained_for and trained_for.speed == speed else None,
        preset_scale=preset_scale,
        refine=int(refine),
        background=background,
        compile=compile,
        precision=precision,
        camera_step=bool(camera_step),
        own_network=is_own,
    )
    meant = [] if refiner and is_run(checkpoint) else adapted  # a folder serves some presets by another's network
    return replace(setup, warnings=(*missing_core(setup, wants_refiner), *unused(setup, meant)))


def speed_for(speed: str | None, checkpoint: Path | str | None, usual: str) -> str | None:
    """The preset that was asked for, else the `usual` one; but a network's own weights run as they were trained."""
    return speed or (usual if checkpoint is None or is_run(checkpoint) or refiners_in(checkpoint) else None)


def preset_of(weights: Module | Path | str | None) -> TrainedFor | None:
    """The preset that a module or a file of weights was trained for, if it was."""
    if not isinstance(weights, Path | str):
        return getattr(weights, "_trained_for", None)
    return TrainedFor.of(metadata_of(Path(weights)))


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


def network_in(file: Path | str | None, otherwise: str) -> str:
    """The network that a file of weights names, as those that mdflow wrote and its networks' state dicts do."""
    if file is None or not Path(file).is_file() or Path(file).suffix.lower() in (".onnx", ".mdflow"):
        return otherwise
    if metadata_of(Path(file)).get("network") == PLAIN_NETWORK:
        return PLAIN_NETWORK
    from mdflow.networks.checkpoint import described_in, read_network
    from mdflow.system.pickled import read_states

    if is_safetensors(path := Path(file)):
        return read_network(path)[0]
    names = [name for state in read_states(path) for name, *_ in described_in(state, path)]
    return names[0] if names and otherwise not in names else otherwise


def refiners_in(file: Path | str | None) -> list[str]:
    """The presets for whose refiner a file has weights."""
    if file is None or not is_safetensors(file):
        return []
    with opened(Path(file)) as weights:
        return list(dict.fromkeys(found[1] for found in map(REFINER.fullmatch, weights.keys()) if found))


def is_safetensors(file: Path | str) -> bool:
    """Whether there is such a file; who opens the weights says what is wrong with others."""
    return Path(file).suffix == ".safetensors" and Path(file).is_file()


def missing_core(setup: Setup, wants_refiner: bool) -> list[str]:
    """The warning for a preset that lacks its refiner for want of a compiler, and not by `without_kernels`."""
    if setup.refiner or not wants_refiner or core_library.library() is not None:
        return []
    return [
        f"mdflow's core is not compiled, so the preset '{setup.speed}' runs without its refiner and has more error; "
        "install g++, or name a compiler in $CXX."
    ]


def unused(setup: Setup, refiners: list[str]) -> list[str]:
    """The warning that a file's adapted `refiners` do not run."""
    if not refiners or setup.own_refiner:
        return []
    return [
        f"The adapted refiner in '{setup.weights}' is not used, only the network. For both, take the preset "
        f"{' or '.join(map(repr, refiners))} with its refiner."
    ]
