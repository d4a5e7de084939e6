"""What `adapt` is asked for, and the config that follows from it."""

import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from mdflow.config import SHIPPED, UNTRAINED, AdaptConfig, _AdaptPresetsConfig, _recipe
from mdflow.data.reading.clips import clips_of
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.inference.adapted import is_run
from mdflow.inference.presets import preset
from mdflow.system.settings import build, read_yaml, split_setting
from mdflow.training._arguments import keys_of, require_ground_truth
from mdflow.training.runs.folder import run_config

MINUTES, LONGEST = 10.0, 1440
FEWEST = 2  # steps
FOLDER = "footage"  # the run folder of the training, within that of the adaptation


@dataclass(frozen=True)
class Request:
    """The arguments of `adapt`, None where not given; `flags` are those that are settings. InputError if unusable."""

    sources: list[str]
    out: Path
    minutes: float | None
    steps: int | None
    speed: str | None
    network: str | None
    init: Path | None
    size: tuple[int, int] | None
    flags: dict[str, Any]
    judges: dict[str, Dataset]
    overrides: list[str]
    resume: bool
    overwrite: bool
    began: float = field(default_factory=time.monotonic)

    def __post_init__(self) -> None:
        if not self.sources:
            raise InputError("No sources were given; expected videos, folders of frames or data sets.")
        for file in filter(Path.is_file, map(Path, self.sources)):
            clips_of(file)  # refuses a single image
        if not self.steps and self.minutes is not None and not 0 < self.minutes <= LONGEST:
            raise InputError(f"{self.minutes} is no number of minutes; expected one from 1 to {LONGEST}.")
        if str(self.init) == UNTRAINED:
            raise InputError("Untrained weights cannot be fine-tuned; train them with `mdflow pretrain`.")
        if self.resume and (self.out / "pretrain" / "config.yaml").exists():
            raise InputError(f"'{self.out}' was trained by photometric loss; continue it with `mdflow adapt --resume`.")
        if self.speed:
            preset(self.speed)
        require_ground_truth(self.judges)
        refuse_out(self.overrides)

    def asks_for_pseudo_labels(self) -> str | None:
        """What in it belongs to the fine-tuning of a network on pseudo-labels, if anything does."""
        record = self.out / FOLDER / "config.yaml"
        if self.resume and record.exists() and "network" in read_yaml(record):
            return "the stored run"
        if self.network:
            return "--network"
        if self.init and str(self.init) != SHIPPED and not is_run(self.init):
            return "--init FILE"
        theirs = AdaptConfig.model_fields.keys() - _AdaptPresetsConfig.model_fields.keys()
        return next((f"--set {key}" for key in sorted(keys_of(self.overrides)) if key.split(".")[0] in theirs), None)

    def config(self) -> _AdaptPresetsConfig:
        """The recipe, or the settings of the run that is resumed, under what was given."""
        base = _recipe("adapt", "synthetic_pairs") | {"minutes": None if self.steps else MINUTES}
        flags = self.flags | {"steps": self.steps, "minutes": None if self.steps else self.minutes}
        flags |= {"out": self.out / FOLDER, "speed": self.speed, "init": self.init}
        flags |= {"data__sources": self.sources, "augment__crop": self.size}
        return run_config(_AdaptPresetsConfig, self.resume, None, self.overrides, base, **flags)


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
