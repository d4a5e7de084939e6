"""The presets, and the one place that decides which network, weights, fit, refiner and back end a call gets.

PyTorch is imported by the functions that need it alone: an exported network runs where there is none.
"""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from mdflow.errors import InputError
from mdflow.inference.adapted import file_at, is_run, speed_file
from mdflow.inference.setup import Setup
from mdflow.system.values import named

if TYPE_CHECKING:
    from torch.nn import Module

LIGHT_NETWORKS = ("fastflownet", "ladderflow")  # those behind which the refiner was trained
PLAIN_NETWORK = "fastflownet"  # where neither a preset nor the weights name one
NO_CORE = "Without the core"


class Preset(NamedTuple):
    """What stands behind the name of a speed.

    network: one whose weights come with mdflow, with these options. fit: how frames meet its stride
    (mdflow.ops.padding.FITS), None for the usual way. refine: how thoroughly its flow is refined behind it, 0: not at
    all (the `points` of mdflow.inference.refiner.refinement).
    """

    network: str
    options: Mapping[str, object]
    fit: str | None
    refine: int

    @property
    def review(self) -> bool:
        """Whether the refiner takes the plain refinement's place where there is a core."""
        return self.network in LIGHT_NETWORKS and self.refine > 0


# What each costs and how far off it is: python -m benchmarks.frontier, docs/presets.md.
PRESETS = {
    "fastest": Preset("fastflownet", {}, "eighth", 1),
    "fast": Preset("fastflownet", {}, "quarter", 1),
    "balanced": Preset("fastflownet", {}, "half", 2),
    "best": Preset("fastflownet", {}, "half", 2),
}
DEFAULT = "balanced"
# How a preset runs a LadderFlow that it is given, such as one of `mdflow adapt`.
WITH_LADDERFLOW = {
    "fastest": Preset("ladderflow", {}, "eighth", 1),
    "fast": Preset("ladderflow", {}, "quarter", 1),
    "balanced": Preset("ladderflow", {"coarse_steps": 3, "finest_steps": 1}, "half", 2),
    "best": Preset("ladderflow", {"coarse_steps": 3, "finest_steps": 2}, "half", 2),
}
# How it runs any other network; and the shipped FastFlowNet without the core or the refiner, or where
# options, a fit or compilation are asked for.
FALLBACKS = {
    "fastest": Preset("fastflownet", {"fine_iterations": 0}, "quarter", 1),
    "fast": Preset("fastflownet", {"fine_iterations": 0}, "small", 1),
    "balanced": Preset("fastflownet", {"fine_iterations": 0}, None, 2),
    "best": Preset("fastflownet", {"fine_iterations": 1}, None, 2),
}


def resolve(
    speed: str | None = None,
    network: "str | Module | None" = None,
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
) -> Setup:
    """What runs for the arguments of `Predictor`: what is given wins, and the preset settles the rest.

    `network` is a module, or a name with the `options` of its constructor. `for_core`: the result is exported to a core
    elsewhere, so this machine needs none. Raises InputError for an unknown preset, and for a refiner without the core.
    """
    if speed is not None and refine is True:  # which leaves it to the preset; False and numbers do not
        refine = None
    if checkpoint is not None:
        from mdflow.config import SHIPPED  # here, since the settings' models take long to import

        checkpoint = None if str(checkpoint) == SHIPPED and not Path(SHIPPED).exists() else checkpoint
    if network is None and checkpoint is None and not options:
        speed = speed or DEFAULT
    fallback, built_in = None, False
    if network is not None:
        name, weights = name_of(network), checkpoint
    elif speed is None:
        name, weights = network_in(checkpoint, PLAIN_NETWORK), checkpoint
    else:
        asked = {"--option": options, "--fit": fit, "--size": size, "--compile": compile}
        asked |= {"--no-review": review is False, f"refine={refine}" if refine else "--no-refine": refine is not None}
        fallback = None if for_core else why_fallback(speed, [flag for flag in asked if asked[flag]])
        usual = preset(speed, None if fallback else "ladderflow").network
        name, weights = (preset(speed).network, None) if checkpoint is None else weights_at(speed, checkpoint, usual)
        built_in = checkpoint is None and not fallback and not options

    chosen = Preset(name, {}, None, 0) if speed is None else PRESETS[speed] if built_in else preset(speed, name)
    if review is None:
        review = refine is None and name == chosen.network and chosen.review and (for_core or has_core())
    elif review and not has_core():
        raise InputError("The refiner needs mdflow's kernels (a wheel, or g++ or Clang); leave it out here.")
    refiner, adapted = (speed or "best") if review else None, refiners_in(weights)
    setup = Setup(
        network=name,
        options=tuple(options_of(name if network is None else network, chosen, options or {}).items()),
        weights=None if weights is None else str(weights),
        speed=speed,
        fit=fit or ("resize" if size and speed else chosen.fit),
        size=size,
        refiner=refiner,
        own_refiner=refiner in adapted,
        refine=chosen.refine if refine is None else int(refine),
        background=background,
        compile=compile,
        precision=precision,
        camera_step=bool(camera_step),
        built_in=built_in,
    )
    return replace(setup, warnings=(*missing_core(setup, fallback), *unused(setup, checkpoint, fallback, adapted)))


def preset(speed: str, network: str | None = None) -> Preset:
    """How the preset of that name runs a network that is not its own; InputError for another name."""
    if speed not in FALLBACKS:
        raise InputError(f"Unknown preset '{speed}'; choose from {', '.join(FALLBACKS)}.")
    return WITH_LADDERFLOW[speed] if network == "ladderflow" else FALLBACKS[speed]


def speed_for(speed: str | None, checkpoint: Path | str | None, usual: str) -> str | None:
    """The preset that was asked for, else the `usual` one; but a network's own weights run as they were trained."""
    return speed or (usual if checkpoint is None or is_run(checkpoint) or refiners_in(checkpoint) else None)


def weights_at(speed: str, checkpoint: Path | str, usual: str) -> tuple[str, Path]:
    """The network and the file that a speed takes of a checkpoint; `usual`: the network that it takes without one.

    A checkpoint is a folder of `mdflow adapt` or a file. One that does not name its network is of the fallback's.
    """
    path = file_at(Path(checkpoint), speed, usual)
    return network_in(path, preset(speed).network), path


def name_of(network: "str | Module") -> str:
    """The name by which a preset knows its network."""
    if isinstance(network, str):
        return named(network, LIGHT_NETWORKS)
    ours = hasattr(network, "both_directions")  # another module's `name` may mean anything
    return str(network.name) if ours and hasattr(network, "name") else type(network).__name__


def options_of(network: "str | Module", chosen: Preset, given: Mapping[str, object]) -> dict[str, object]:
    """The given options, and the preset's if the network is its own. A module keeps those that it was made with."""
    usual = chosen.options if name_of(network) == chosen.network else {}
    if isinstance(network, str) or not usual:
        return {**usual, **given}
    return {key: value for key, value in getattr(network, "options", {}).items() if key in usual}


def why_fallback(speed: str, flags: list[str]) -> str | None:
    """Why a preset takes its fallback, as the start of a sentence; None if it does not."""
    if flags:
        return f"With {' and '.join(flags)}"
    return None if preset(speed).review and has_core() else NO_CORE


def has_core() -> bool:
    """Whether the refiner can run here; the first call on a machine compiles it."""
    from mdflow.kernels.core_library import available

    return available()


def network_in(file: Path | str | None, otherwise: str) -> str:
    """The network that a file of weights names, as those that mdflow wrote do."""
    if file is None or not is_safetensors(file):
        return otherwise
    from mdflow.networks.checkpoint import read_network

    return read_network(Path(file))[0]


def refiners_in(file: Path | str | None) -> list[str]:
    """The presets for whose refiner a file has weights."""
    if file is None or not is_safetensors(file):
        return []
    from mdflow.networks.checkpoint import read_file, without_refiners

    return list(without_refiners(read_file(Path(file))[1])[1])


def is_safetensors(file: Path | str) -> bool:
    """Whether there is such a file; who opens the weights says what is wrong with others."""
    return Path(file).suffix == ".safetensors" and Path(file).is_file()


def missing_core(setup: Setup, fallback: str | None) -> list[str]:
    """The warning for a preset that falls back for want of a compiler, and not by `without_kernels`."""
    if fallback != NO_CORE:
        return []
    from mdflow.kernels.core_library import library

    if library() is not None:
        return []
    return [
        f"mdflow's core is not compiled, so the preset '{setup.speed}' takes another method with about a third more "
        "error; install g++, or name a compiler in $CXX."
    ]


def unused(setup: Setup, checkpoint: Path | str | None, fallback: str | None, refiners: list[str]) -> list[str]:
    """The warning for weights of the checkpoint that do not run: a folder's adapted preset, or a file's `refiners`."""
    if checkpoint and setup.speed and is_run(checkpoint):
        adapted = speed_file(Path(checkpoint), setup.speed)
        if fallback and adapted.is_file():
            remedy = "Install g++" if fallback == NO_CORE else "Leave that out, or give that file as the checkpoint"
            return [
                f"{fallback}, the preset '{setup.speed}' takes {setup.network} from '{setup.weights}', and the adapted "
                f"preset in '{adapted}' is not used. {remedy}."
            ]
    elif refiners and not setup.own_refiner:
        return [
            f"The adapted refiner in '{setup.weights}' is not used, only the network. For both, take the preset "
            f"{' or '.join(map(repr, refiners))} with its refiner."
        ]
    return []
