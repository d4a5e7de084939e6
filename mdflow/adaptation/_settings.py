"""The config of an adaptation: the defaults of mdflow.config, then what was asked for."""

import json
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from mdflow.adaptation._network_stage import for_steps
from mdflow.adaptation.footage import STAGE, frame_for
from mdflow.adaptation.projected_muon import spares
from mdflow.config import _ADAPTING, _PRECONDITIONED, AdaptConfig, RunConfig
from mdflow.errors import InputError
from mdflow.system.settings import build, split_setting
from mdflow.training.runs.folder import flat, run_config
from teachers import known_name

STEPS, SIZE = _ADAPTING["steps"], _ADAPTING["augment"]["crop"]
FEWEST = 2  # steps: one before each validation


def as_overrides(settings: Mapping[str, Any] | Sequence[str]) -> list[str]:
    """Settings as "key.sub=value"."""
    if isinstance(settings, Mapping):
        return [f"{key}={json.dumps(value, default=str)}" for key, value in flat(dict(settings)).items()]
    return [settings] if isinstance(settings, str) else list(settings)


def keys_of(overrides: Sequence[str]) -> set[str]:
    """The settings that they name."""
    return {split_setting(one)[0] for one in overrides}


def given_steps(steps: int | None, overrides: Sequence[str]) -> int | None:
    """The steps that were asked for, as a setting or else as an argument; None: the clock decides."""
    own = [one for one in overrides if split_setting(one)[0] == "steps"]
    steps = build(AdaptConfig, overrides=own).steps if own else steps
    if steps is not None and steps < FEWEST:
        raise InputError(f"--steps {steps} is too few; expected at least {FEWEST}.")
    return steps


def refuse_out(overrides: Sequence[str]) -> None:
    """Raise InputError if the folder is among the settings: each stage has its own."""
    if "out" in keys_of(overrides):
        raise InputError("The run folder is set by -o; leave out --set out.")


def config_for(
    out: Path, resume: bool, overrides: Sequence[str], steps: int | None, size: Sequence[int] | None, **flags: Any
) -> AdaptConfig:
    """The config of the first stage in the folder `out`; `flags` as mdflow.system.settings.build takes them."""
    refuse_out(overrides)
    base = _ADAPTING | derived_settings(steps, size, overrides)
    flags |= {"out": out / STAGE, "steps": steps, "augment__crop": size}
    configured = partial(run_config, AdaptConfig, resume, None, list(overrides), **flags)
    config = configured(base=base | _PRECONDITIONED)
    return config if can_spare(config) else configured(base=base)


def derived_settings(steps: int | None, size: Sequence[int] | None, overrides: Sequence[str]) -> dict[str, Any]:
    """The defaults that follow from others; who says which levels learn is not overruled by `near`."""
    height, width = size or SIZE
    decided = {"near": 0} if keys_of(overrides) & {"wide", "coarse", "features", "overview"} else {}
    return {"data": {"frame": frame_for((height, width))}} | for_steps(steps or STEPS) | decided


def can_spare(config: RunConfig) -> bool:
    """Whether preconditioned Muon is taken: it was measured for FastFlowNet."""
    if not isinstance(config, AdaptConfig):
        return False
    return spares(config) and config.optimiser.orthogonal and known_name(config.network.name) == "fastflownet"
