"""The folders of runs that earlier releases began. Such a run goes on by today's method."""

from pathlib import Path
from typing import Any

from mdflow.errors import InputError
from mdflow.migrations.configs import migrated
from mdflow.system.settings import read_yaml

# The values of a turn that decide which tensors its checkpoint has, as they were in a run that began without a plan.
BEFORE_PLANS: dict[str, Any] = {"size": {}, "one_decoder": False, "frozen_update": False}
# How the settings begin in which the files of configs/ differ from those of release 0.2.0.
CORRECTED = "self_weight", "self_loss.", "loss.smooth_native", "augment.flip_vertical", "augment.rotation"


def read_config(file: Path) -> dict[str, Any]:
    """A run's config.yaml or plan.yaml, migrated."""
    return migrated(read_yaml(file), file)


def read_record(run: Path) -> dict[str, Any]:
    """The config.yaml in a run folder, migrated; empty if there is none, or if it cannot be read."""
    try:
        values = read_yaml(run / "config.yaml")
    except InputError:
        return {}
    return migrated(values, run / "config.yaml")
