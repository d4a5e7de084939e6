"""Real-time optical flow for your own video, learned from unlabelled video."""

import sys
from importlib import import_module
from types import ModuleType
from typing import TYPE_CHECKING, Any

from mdflow.old_paths import OldPaths

if TYPE_CHECKING:
    from mdflow.adaptation import adapt
    from mdflow.applications._interpolate import interpolate
    from mdflow.applications._track import track
    from mdflow.applications._warp import warp
    from mdflow.data import open_dataset
    from mdflow.data.io import read_flow, read_image, write_flow, write_image
    from mdflow.errors import InputError
    from mdflow.inference.outputs.visualize import flow_to_colour
    from mdflow.inference.predictor import Predictor
    from mdflow.opencv import DenseFlow
    from mdflow.workflows import distill, pretrain

__all__ = [
    "DenseFlow",
    "InputError",
    "Predictor",
    "__version__",
    "adapt",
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
__version__ = "0.6.0"
_HOMES = {
    "DenseFlow": "mdflow.opencv",
    "InputError": "mdflow.errors",
    "Predictor": "mdflow.inference.predictor",
    "flow_to_colour": "mdflow.inference.outputs.visualize",
    "open_dataset": "mdflow.data",
    **{name: f"mdflow.applications._{name}" for name in ("interpolate", "track", "warp")},
    **dict.fromkeys(("read_flow", "read_image", "write_flow", "write_image"), "mdflow.data.io"),
}

sys.meta_path.insert(0, OldPaths)  # before the usual finders, which would load a moved file once more


class _AlsoAWorkflow(ModuleType):
    """`from mdflow import pretrain` has to serve both `pretrain.run(...)` and `pretrain("clips", "run")`."""

    @property
    def __wrapped__(self) -> Any:  # inspect.signature looks for this name
        return getattr(import_module("mdflow.workflows"), self.__name__.rpartition(".")[2])

    def __call__(self, *arguments: Any, **named: Any) -> Any:
        return self.__wrapped__(*arguments, **named)

    def __reduce__(self) -> tuple[Any, ...]:  # so that a pool can be given it
        return import_module, (self.__name__,)


def __dir__() -> list[str]:
    return __all__


def __getattr__(name: str) -> object:
    # `import mdflow` alone answers at once: torch is loaded with the first name that needs it.
    if name in _HOMES:
        return getattr(import_module(_HOMES[name]), name)
    if name in ("adapt", "distill", "pretrain"):  # also paths of modules, which can therefore be called
        return import_module(f"mdflow.{name}")
    raise AttributeError(f"module 'mdflow' has no attribute '{name}'")
