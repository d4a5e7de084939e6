"""Decoding, data sets and augmentation.

The data sets are imported with the first name that needs them, since that takes longer than a script's first flow.
"""

from importlib import import_module
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from mdflow.data.opening import (
        DATASETS,
        built_at,
        for_source,
        open_dataset,
        open_datasets,
        split_options,
        split_weight,
    )

__all__ = ["DATASETS", "built_at", "for_source", "open_dataset", "open_datasets", "split_options", "split_weight"]


def __getattr__(name: str) -> Any:
    if name in __all__:
        return getattr(import_module("mdflow.data.opening"), name)
    raise AttributeError(f"module '{__name__}' has no attribute '{name}'")
