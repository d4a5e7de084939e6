"""Arguments that `mdflow.pretrain` and `distill` have in common."""

import json
import os
from collections.abc import Mapping, Sequence
from typing import Any

from mdflow.system.settings import flat

AnyPath = str | os.PathLike[str]


def as_sources(sources: AnyPath | Sequence[AnyPath]) -> list[str]:
    """One path or several, as texts."""
    return [str(one) for one in ([sources] if isinstance(sources, str | os.PathLike) else sources)]


def as_overrides(settings: Mapping[str, Any] | Sequence[str]) -> list[str]:
    """Settings as "key.sub=value"."""
    if isinstance(settings, Mapping):
        return [f"{key}={json.dumps(value, default=str)}" for key, value in flat(dict(settings)).items()]
    return [settings] if isinstance(settings, str) else list(settings)
