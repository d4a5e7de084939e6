"""Real-time optical flow for any video, and training on your own video without labels."""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from mdflow.applications.interpolate import interpolate
    from mdflow.applications.track import track
    from mdflow.applications.warp import warp
    from mdflow.data import open_dataset
    from mdflow.data.io import read_flow, read_image, write_flow, write_image
    from mdflow.distillation.functions import distill, pretrain
    from mdflow.errors import InputError
    from mdflow.inference.outputs.visualize import flow_to_colour
    from mdflow.inference.predictor import Predictor
    from mdflow.opencv import DenseFlow

__all__ = [
    "DenseFlow",
    "InputError",
    "Predictor",
    "__version__",
    "distill",
    "flow_to_colour",
    "interpolate",
    "open_dataset",
    "pretrain",
    "read_flow",
    "read_image",
    "track",
    "warp",
    "write_flow",
    "write_image",
]
__version__ = "0.8.0"
_HOMES = {
    "DenseFlow": "mdflow.opencv",
    "InputError": "mdflow.errors",
    "Predictor": "mdflow.inference.predictor",
    "flow_to_colour": "mdflow.inference.outputs.visualize",
    "open_dataset": "mdflow.data",
    **{name: f"mdflow.applications.{name}" for name in ("interpolate", "track", "warp")},
    **dict.fromkeys(("distill", "pretrain"), "mdflow.distillation.functions"),
    **dict.fromkeys(("read_flow", "read_image", "write_flow", "write_image"), "mdflow.data.io"),
}


def __dir__() -> list[str]:
    return __all__


def __getattr__(name: str) -> object:
    # `import mdflow` alone answers at once: torch is loaded with the first name that needs it.
    if name in _HOMES:
        return getattr(import_module(_HOMES[name]), name)
    raise AttributeError(f"module 'mdflow' has no attribute '{name}'")
