"""Real-time optical flow for your own footage, learned from unlabelled video."""

import sys
from importlib import import_module
from typing import TYPE_CHECKING

from mdflow.old_paths import OldPaths

if TYPE_CHECKING:
    from mdflow.adaptation import adapt
    from mdflow.inference.predictor import Predictor

__all__ = ["Predictor", "__version__", "adapt"]
__version__ = "0.1.0"

sys.meta_path.insert(0, OldPaths)  # before the usual finders, which would load a moved file once more


def __dir__() -> list[str]:
    return __all__


def __getattr__(name: str) -> object:
    # `import mdflow` alone answers at once: torch is loaded with the first name that needs it.
    if name == "Predictor":
        from mdflow.inference.predictor import Predictor

        return Predictor
    if name == "adapt":  # also the path of an earlier module, which can therefore be called as the function
        return import_module("mdflow.adapt")
    raise AttributeError(f"module 'mdflow' has no attribute '{name}'")
