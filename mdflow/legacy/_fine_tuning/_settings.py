"""The config of an adaptation: the defaults of mdflow.config, then what was asked for."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any

from mdflow.adaptation._request import refuse_out
from mdflow.config import _ADAPTING, _PRECONDITIONED, AdaptConfig, RunConfig
from mdflow.legacy._fine_tuning._network_stage import for_steps
from mdflow.legacy._fine_tuning.footage import STAGE, frame_for
from mdflow.legacy._fine_tuning.projected_muon import spares
from mdflow.training._arguments import keys_of
from mdflow.training.runs.folder import run_config
from teachers import known_name

STEPS, SIZE = _ADAPTING["steps"], _ADAPTING["augment"]["crop"]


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
