"""How fast or how exact: a network, its options, how it meets the frames, and whether its flow is refined."""

import warnings
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from mdflow.errors import InputError
from mdflow.inference.adapted import file_at

if TYPE_CHECKING:
    from mdflow.networks.network import FlowNetwork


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
        """Whether the review takes the refinement's place where there are kernels: it knows the light networks."""
        return self.network in ("fastflownet", "ladderflow") and self.refine > 0

    def describe(self, review: bool | None = None) -> str:
        """In words, for people; `review`: whether there is one after all."""
        review = self.review if review is None else review
        options = " and ".join(f"{name}={value}" for name, value in self.options.items())
        parts = [f"{self.network} with {options}" if options else self.network]
        parts += ["on smaller frames"] if self.fit in ("half", "small", "quarter", "eighth") else []
        parts += ["then the refiner"] if review else ["its flow refined"] if self.refine else []
        return ", ".join(parts)


# Each speed as the core computes it, and with FastFlowNet: where the review is left out, or options or a fit are given.
# What each costs and how far off it is: python -m benchmarks.frontier, docs/speed.md.
_LONGER, _PUBLISHED = {"coarse_steps": 3, "finest_steps": 2}, {"fine_iterations": 0}
_COARSER = {"coarse_steps": 3, "finest_steps": 1}
_SPEEDS = {
    "fastest": (Preset("ladderflow", {}, "eighth", 1), Preset("fastflownet", _PUBLISHED, "quarter", 1)),
    "fast": (Preset("ladderflow", {}, "quarter", 1), Preset("fastflownet", _PUBLISHED, "small", 1)),
    "balanced": (Preset("ladderflow", _COARSER, "half", 2), Preset("fastflownet", _PUBLISHED, None, 2)),
    "best": (Preset("ladderflow", _LONGER, "half", 2), Preset("fastflownet", {"fine_iterations": 1}, None, 2)),
}
SKETCHERS = {speed: both[0] for speed, both in _SPEEDS.items()}
PRESETS = {speed: both[1] for speed, both in _SPEEDS.items()}
DEFAULT = "balanced"


def preset(speed: str, network: str | None = None) -> Preset:
    """The preset of that name, or its form for that network if it has one; InputError for another."""
    if speed not in PRESETS:
        raise InputError(f"Unknown preset '{speed}'; choose from {', '.join(PRESETS)}.")
    return SKETCHERS[speed] if speed in SKETCHERS and SKETCHERS[speed].network == network else PRESETS[speed]


def usual_network(speed: str) -> str:
    """The network that a speed takes on this machine where nothing else is asked for."""
    from mdflow.kernels._core import library  # which needs PyTorch, and an exported network does not
    from mdflow.kernels.review import has_review

    chosen = preset(speed)
    if chosen.review and library() is None:
        warnings.warn(
            f"mdflow's core is not compiled, so the preset '{speed}' takes another method with about a third more "
            "error; install g++, or name a compiler in $CXX.",
            stacklevel=2,
        )
    return (SKETCHERS.get(speed, chosen) if chosen.review and has_review() else chosen).network


def _network_at(speed: str, changed: bool, refine: bool | int | None, review: bool | None) -> str:
    """The network of a speed where none is named, for Python and the command line alike.

    `changed`: weights, options, a fit or compilation are asked for. They are for the preset's network, and so is all
    that goes without the review.
    """
    unreviewed = review is False or not _as_the_speed_does(refine)
    return preset(speed).network if changed or unreviewed else usual_network(speed)


def _as_the_speed_does(refine: bool | int | None) -> bool:
    """Whether a speed is left to say how thoroughly its flow is refined: False and numbers say that themselves."""
    return refine is None or refine is True


def shipped_network(speed: str, network: str | None = None, **options: object) -> "FlowNetwork":
    """The network of a preset, with the weights that come with mdflow."""
    # The one import of `teachers` from a room below it: a preset must be able to open its weights.
    from teachers import load

    chosen = preset(speed, network)
    return load(chosen.network, **{**chosen.options, **options})


def weights_at(speed: str, checkpoint: Path | str, usual: str) -> tuple[str, Path]:
    """The network and the file that a speed takes of a checkpoint; `usual`: the network that it takes without one.

    A checkpoint is a folder of `mdflow adapt` or a file. One that does not name its network is of the preset's.
    """
    path = file_at(Path(checkpoint), speed, usual)
    return _network_in(path, preset(speed).network), path


def _network_in(file: Path | str | None, otherwise: str) -> str:
    """The network that a file of weights names, as those that mdflow wrote do."""
    if file is None or Path(file).suffix != ".safetensors" or not Path(file).is_file():
        return otherwise
    from mdflow.networks.checkpoint import read_network  # which needs PyTorch

    return read_network(Path(file))[0]


def own_network(speed: str, checkpoint: Path | str, usual: str) -> "FlowNetwork":
    """The network of `weights_at`, with the options that the speed has for it."""
    from teachers import load

    name, path = weights_at(speed, checkpoint, usual)
    chosen = preset(speed, name)
    return load(name, path, **(chosen.options if chosen.network == name else {}))
