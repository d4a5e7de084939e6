"""The record of what computes a flow."""

from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from mdflow.stored.shipped import PRESET_LADDERFLOW, PRESET_NETWORK
from mdflow.stored.trained_for import TrainedFor

if TYPE_CHECKING:
    from mdflow.networks.network import FlowNetwork

SHRUNK_TO = {"half": "1/2", "small": "2/5", "quarter": "1/4", "eighth": "1/8"}


def is_core_file(checkpoint: Path | str | None) -> bool:
    """Whether a checkpoint is named as a .mdflow file."""
    return Path(checkpoint or "").suffix.lower() == ".mdflow"


@dataclass(frozen=True)
class Setup:
    """What runs, as `resolve` decided it. Whoever has this does not look at the arguments again."""

    network: str
    options: tuple[tuple[str, object], ...] = ()  # of the constructor, in place of those that the weights record
    weights: str | None = None  # None: the shipped ones, or those of a module that was given
    speed: str | None = None
    fit: str | None = None  # None: padded, as is usual for the data
    size: tuple[int, int] | None = None
    refiner: str | None = None  # the preset whose plan the refiner follows
    own_refiner: bool = False  # its weights are in `weights` too
    refine: int = 0  # how thorough the plain variational refinement is, which runs where the refiner does not
    background: str = "still"
    compile: bool = False
    precision: str = "float32"
    warnings: tuple[str, ...] = ()  # what was asked for and does not run
    binning: int = 1  # of the network; only a predictor's setup has it, since the weights must be open
    camera_step: bool = True  # whether a refiner or a head that has the step takes it
    stages: bool = False  # whether a preset's stages stand for the refiner, as they do behind a FastFlowNet
    trained_for: TrainedFor | None = None  # what the weights say, if they were trained for this preset
    preset_scale: bool = False  # whether the preset alone says at which scale that FastFlowNet runs
    own_network: bool = False  # whether the weights are the default's

    @property
    def fusion(self) -> bool:
        """Whether a preset's stages have the candidate fusion."""
        return self.trained_for is None or self.trained_for.fusion

    @property
    def is_unchanged(self) -> bool:
        """Whether no plain variational step, compilation or lower precision was asked for."""
        return not (self.refine or self.compile) and self.precision == "float32"

    @property
    def built_in(self) -> bool:
        """Whether it is a preset just as the core has it."""
        return bool(self.own_network and self.refiner and self.preset_scale and self.is_unchanged)

    @property
    def is_core_file(self) -> bool:
        """Whether the weights are a .mdflow file, which runs as it was exported."""
        return is_core_file(self.weights)

    def load(self) -> FlowNetwork:
        """The network with its weights."""
        from teachers import load  # here, since it imports PyTorch

        if self.own_network:
            return load(self.network, PRESET_NETWORK, **dict(self.options))
        is_presets = self.speed and self.network == "ladderflow" and self.weights is None
        return load(self.network, PRESET_LADDERFLOW if is_presets else self.weights, **dict(self.options))

    def describe(self) -> str:
        """All of it in a line, such as "ladderflow, on frames of 1/4 the size, then the refiner"."""
        network = f"{self.network}={self.weights}" if self.weights else self.network
        options = " and ".join(f"{name}={value}" for name, value in self.options)
        parts = [f"{network} with {options}" if options else network]
        if self.unused_binning():
            parts.append(f"without its binning of {self.binning}")
        elif self.binning > 1 and not self.preset_scale and "binning" not in dict(self.options):
            parts.append(f"with a binning of {self.binning}")
        if self.size:
            parts.append(f"on frames resized to {self.size[0]}x{self.size[1]}")
        elif self.fit:
            parts.append(f"on frames of {SHRUNK_TO[self.fit]} the size" if self.fit in SHRUNK_TO else f"fit {self.fit}")
        parts += [f"in {self.precision}"] if self.precision != "float32" else []
        parts += ["compiled"] if self.compile else []
        if self.refiner and self.stages:
            parts.append(f"then {'a search, candidate fusion and ' * self.fusion}the refinement head")
        elif self.refiner:
            plan = "" if self.refiner == self.speed else f" of {self.refiner}"
            parts.append(f"then the refiner{plan}{' as adapted' if self.own_refiner else ''}")
        parts += ["then a variational refinement"] if self.refine and (self.stages or not self.refiner) else []
        parts += ["with a moving background"] if self.refiner and self.background == "moving" else []
        parts += [] if self.camera_step else ["without the camera step"]
        return ", ".join(parts)

    def unused_binning(self) -> str | None:
        """The warning that the fit shrinks the frames in place of the network's binning, if it does."""
        if self.binning == 1 or self.fit not in SHRUNK_TO or (self.trained_for and self.preset_scale):
            return None
        who = f"preset '{self.speed}'" if self.speed else f"fit '{self.fit}'"
        remedy = f"leave out the {'preset' if self.speed else 'fit'}"
        return (
            f"The {who} shrinks the frames to {SHRUNK_TO[self.fit]} of their size, so the network's binning of "
            f"{self.binning} is not used. To keep it, {remedy}."
        )
