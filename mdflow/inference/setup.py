"""The record of what computes a flow: weights, a preset and a device."""

from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from mdflow.stored.shipped import PRESET_LADDERFLOW
from mdflow.stored.trained_for import TrainedFor

if TYPE_CHECKING:
    from mdflow.networks.network import FlowNetwork

MODEL = "fastflownet"  # the network of the presets, and of weights that name none
SHRUNK_TO = {"half": "1/2", "small": "2/5", "quarter": "1/4", "eighth": "1/8"}


def is_core_file(checkpoint: Path | str | None) -> bool:
    """Whether a checkpoint is named as a .mdflow file."""
    return Path(checkpoint or "").suffix.lower() == ".mdflow"


@dataclass(frozen=True)
class Weights:
    """A network, and what is known of its weights."""

    network: str
    file: str | None = None  # None: the shipped ones, or those of a module that was given
    options: tuple[tuple[str, object], ...] = ()  # of the constructor, in place of those that the file records
    is_default: bool = False
    trained_for: TrainedFor | None = None  # only if that is the preset which runs
    refiners: tuple[str, ...] = ()  # the presets for whose refiner the file has weights
    own_speed: str | None = None  # the preset that the file brings, whether or not that runs
    binning: int = 1  # known once the weights are open


@dataclass(frozen=True)
class PresetOptions:
    """A preset, if there is one, as the arguments of `Predictor` have changed it."""

    speed: str | None = None
    fit: str | None = None  # None: padded, as is usual for the data
    size: tuple[int, int] | None = None
    sets_scale: bool = False  # whether the preset alone says at which scale a FastFlowNet runs
    refiner: str | None = None  # the preset whose learned steps follow the network
    refine: int = 0  # how thorough the plain variational step is
    background: str = "still"
    camera_step: bool = True


@dataclass(frozen=True)
class Device:
    """Where a network in PyTorch runs, and how. Without a name it stays where it is."""

    name: str | None = None
    compile: bool = False
    precision: str = "float32"

    @property
    def is_gpu(self) -> bool:
        """Whether a GPU is named."""
        return (self.name or "cpu").partition(":")[0] not in ("cpu", "auto")


@dataclass(frozen=True)
class Setup:
    """What runs, as `resolve` decided it. Whoever has this does not look at the arguments again."""

    weights: Weights
    preset: PresetOptions
    device: Device
    warnings: tuple[str, ...] = ()  # what was asked for and does not run

    @property
    def stages(self) -> bool:
        """Whether it is a FastFlowNet in a preset, whose stages then stand for the refiner."""
        return bool(self.preset.speed) and self.weights.network == MODEL

    @property
    def fusion(self) -> bool:
        """Whether a preset's stages have the candidate fusion."""
        return self.weights.trained_for is None or self.weights.trained_for.fusion

    @property
    def is_unchanged(self) -> bool:
        """Whether no plain variational step, coarse passes, compilation or lower precision was asked for."""
        is_plain = not (self.preset.refine or self.device.compile or self.sets_passes)
        return is_plain and self.device.precision == "float32"

    @property
    def sets_passes(self) -> bool:
        """Whether a preset's FastFlowNet was given its coarse passes, which the core would choose by itself."""
        return self.stages and "coarse_passes" in dict(self.weights.options)

    @property
    def built_in(self) -> bool:
        """Whether it is a preset just as the core has it."""
        return bool(self.weights.is_default and self.preset.refiner and self.preset.sets_scale and self.is_unchanged)

    @property
    def is_core_file(self) -> bool:
        """Whether the weights are a .mdflow file, which runs as it was exported."""
        return is_core_file(self.weights.file)

    def with_binning(self, binning: int) -> Setup:
        """The setup of weights that were opened, and have this binning."""
        return replace(self, weights=replace(self.weights, binning=binning))

    def load(self, file: Path | None = None) -> FlowNetwork:
        """The network with its weights, or with those of another `file`."""
        from teachers import load  # here, since it imports PyTorch

        weights = self.weights
        in_preset = PRESET_LADDERFLOW if self.preset.speed and weights.network == "ladderflow" else None
        return load(weights.network, file or weights.file or in_preset, **dict(weights.options))

    def describe(self) -> str:
        """All of it in a line, such as "ladderflow, on frames of 1/4 the size, then the refiner"."""
        weights, preset, device = self.weights, self.preset, self.device
        network = f"{weights.network}={weights.file}" if weights.file else weights.network
        options = " and ".join(f"{name}={value}" for name, value in weights.options)
        parts = [f"{network} with {options}" if options else network]
        parts += [f"without its preset {weights.own_speed}"] if weights.own_speed and not preset.speed else []
        if self.unused_binning():
            parts.append(f"without its binning of {weights.binning}")
        elif weights.binning > 1 and not preset.sets_scale and "binning" not in dict(weights.options):
            parts.append(f"with a binning of {weights.binning}")
        if preset.size:
            parts.append(f"on frames resized to {preset.size[0]}x{preset.size[1]}")
        elif fit := preset.fit:
            parts.append(f"on frames of {SHRUNK_TO[fit]} the size" if fit in SHRUNK_TO else f"fit {fit}")
        parts += [f"in {device.precision}"] if device.precision != "float32" else []
        parts += ["compiled"] if device.compile else []
        if preset.refiner and self.stages:
            parts.append(f"then {'a search, candidate fusion and ' * self.fusion}the refinement head")
        elif preset.refiner:
            plan = "" if preset.refiner == preset.speed else f" of {preset.refiner}"
            parts.append(f"then the refiner{plan}{' as adapted' if preset.refiner in weights.refiners else ''}")
        parts += ["then a variational refinement"] if preset.refine and (self.stages or not preset.refiner) else []
        parts += ["with a moving background"] if preset.refiner and preset.background == "moving" else []
        parts += [] if preset.camera_step else ["without the camera step"]
        return ", ".join(parts)

    def unused_binning(self) -> str | None:
        """The warning that the fit shrinks the frames in place of the network's binning, if it does."""
        weights, speed, fit = self.weights, self.preset.speed, self.preset.fit
        if weights.binning == 1 or fit not in SHRUNK_TO or (weights.trained_for and self.preset.sets_scale):
            return None
        return (
            f"The {f"preset '{speed}'" if speed else f"fit '{fit}'"} shrinks the frames to {SHRUNK_TO[fit]} of their "
            f"size, so the network's binning of {weights.binning} is not used. To keep it, leave out the "
            f"{'preset' if speed else 'fit'}."
        )
