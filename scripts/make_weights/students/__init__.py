"""Short ways to trained weights of the students, of FastFlowNet's head and for roads: their settings, without torch."""

from pathlib import Path

from pydantic import Field

from mdflow.config import Share
from mdflow.errors import InputError
from mdflow.system.settings import Settings

# Functions of (network, stage) in the module of that name.
METHODS = {
    "raft": ("solve_encoders", "train_features", "solve_update", "train_update", "train_whole", "train_roads"),
    "fastflownet": ("train_roads", "train_all_video"),
    "deqflow": ("train_update",),
    "pwcnet": ("solve", "train_levels"),
    "lightflow": ("initialize", "train_levels"),
    "head": ("train",),
}


class Stage(Settings):
    """The settings of a method.

    minutes: of processor time, for a training. pairs: how many a least-squares fit sees, or how many synthetic scenes
    a training keeps. size: (height, width). motion: the range of typical displacements in pixels. level: the last
    pyramid level that runs. decay: the last share of the minutes, in which the rate falls to zero. videos: those that
    get pseudo-labels. hard, regular, filmed, featureless: shares of the scenes of `WithFeatureless`; vignetted:
    of those with dark corners.
    For train_whole, synthetic: the share of the batches; processes: so many share the minutes, each with its own batch.
    For roads, drives: the folder in which all stages keep the rendered drives, and RAFT's stages the output for
    the parts of a drive; known: the number of drives that earlier stages have rendered.
    For LightFlow, noise: the share of textures that are smooth noise; fixed_statistics: of its BatchNorms.
    """

    textures: Path = Path("textures")
    videos: tuple[Path, ...] = ()
    drives: Path = Path("drives")
    known: int = Field(default=0, ge=0)
    seed: int = 0
    minutes: float = Field(default=1, gt=0)
    learning_rate: float = Field(default=1e-4, gt=0)
    decay: float = Field(default=0.7, gt=0, le=1)
    batch_size: int = Field(default=1, gt=0)
    pairs: int = Field(default=64, gt=0)
    size: tuple[int, int] = (256, 320)
    motion: tuple[float, float] = (2, 64)
    texture_count: int = Field(default=128, gt=0)
    hard: Share = 0.3
    regular: Share = 0
    filmed: Share = 0
    featureless: Share = 0
    vignetted: Share = 0
    synthetic: Share = 0.4
    processes: int = Field(default=1, gt=0)
    level: int = Field(default=2, ge=2, le=6)
    noise: float = 0
    fixed_statistics: bool = False


def check_method(network: str, method: str) -> None:
    """InputError unless the network has such a method."""
    if method not in (known := METHODS.get(network, ())):
        raise InputError(f"'{method}' is no method for {network}; it has {', '.join(known) or 'none'}.")
