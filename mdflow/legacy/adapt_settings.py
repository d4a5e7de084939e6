"""The stages that the flags of `mdflow adapt` ask for, and the settings of those that learn by photometric loss."""

import argparse
from typing import Any

from mdflow.config import _PRECONDITIONED, SHIPPED, UNTRAINED, AdaptConfig, DistillConfig, PretrainConfig
from mdflow.errors import InputError
from mdflow.legacy._fine_tuning._settings import (
    SIZE,
    STEPS,
    can_spare,  # noqa: F401 (imported from here too)
    config_for,
    derived_settings,
    refuse_out,
)
from mdflow.system.settings import build, split_setting
from mdflow.training.pretrain import trained_start
from mdflow.training.runs.folder import run_config
from teachers import _has_own_file

STUDENT, SPARING = "raft_small", _PRECONDITIONED
AnyStage = PretrainConfig | DistillConfig | AdaptConfig


def stages_of(arguments: argparse.Namespace) -> list[type[AnyStage]]:
    """The settings of each stage: learning the labels of a committee, or the images themselves and then a student.

    The second way is that of weights that know nothing yet, of --rounds, and of settings that only it has.
    """
    if arguments.rounds:
        return [PretrainConfig, DistillConfig]
    images = arguments.init == UNTRAINED or not all(belongs(setting, AdaptConfig) for setting in arguments.set)
    begun = arguments.resume and (arguments.out / "pretrain" / "config.yaml").exists()
    return [PretrainConfig] if images or begun else [AdaptConfig]


def rounds_of(arguments: argparse.Namespace) -> int:
    """The rounds that were asked for; of a run that is resumed without --rounds, its own."""
    record = arguments.out / "distill" / "config.yaml"
    if arguments.rounds or not record.exists():
        return arguments.rounds
    return build(DistillConfig, record).rounds if arguments.resume else 0


def refuse_what_has_no_effect(arguments: argparse.Namespace) -> None:
    """Raise InputError for settings of rounds that are not asked for, and for folders of stages."""
    keys = [split_setting(setting)[0] for setting in arguments.set]
    refuse_out(arguments.set)
    if arguments.rounds:
        return
    given = {"--student": arguments.student, "--student-init": arguments.student_init}
    flags = [flag for flag, value in given.items() if value]
    (stage,) = stages_of(arguments)
    foreign = [not belongs(setting, stage) for setting in arguments.set]
    flags += [f"--set {key}" for key, other in zip(keys, foreign, strict=True) if other]
    if flags:
        raise InputError(f"{', '.join(flags)} only applies to distillation; add --rounds 1 or more, or leave it out.")


def config_of(kind: type[AnyStage], arguments: argparse.Namespace, footage: bool, roots: list[str]) -> AnyStage:
    """A stage's config: a budget that a CPU can bear, then the flags, then those of --set that it knows."""
    pretraining, each_round = steps_of(arguments)
    overrides = [setting for setting in arguments.set if belongs(setting, kind)]
    flags = {"batch_size": arguments.batch_size, "seed": arguments.seed, "device": arguments.device}
    flags["data__sources"] = ([str(arguments.out / "curated")] if footage else []) + roots
    if kind is AdaptConfig:
        flags |= typed_network(arguments)
        return config_for(arguments.out, arguments.resume, overrides, arguments.steps, arguments.size, **flags)
    if kind is PretrainConfig:
        folder, steps = "pretrain", pretraining
        own, typed = pretrain_settings(arguments), typed_network(arguments)
    else:
        folder, steps = "distill", each_round
        own, typed = distill_settings(arguments, arguments.rounds), typed_pair(arguments)
    total = STEPS if arguments.steps is None else arguments.steps
    height, width = arguments.size or SIZE
    shared: dict[str, Any] = {
        "steps": steps,
        "batch_size": 2,
        "score_every": max(total // 10, 1),
        "panel_every": total,
        "checkpoint_every": 50,
        "data": {"frame": [3 * height // 2, 3 * width // 2]},
        "augment": {"crop": [height, width]},
    }
    flags |= {"out": arguments.out / folder, "steps": None if arguments.steps is None else steps}
    flags |= {"augment__crop": arguments.size} | typed
    return run_config(kind, arguments.resume, None, overrides, shared | own, **flags)


def steps_of(arguments: argparse.Namespace) -> tuple[int, int]:
    """The steps of pretraining, and of either network in a round: without rounds all, else half, are pretraining."""
    total, rounds = STEPS if arguments.steps is None else arguments.steps, arguments.rounds
    least = 2 * (1 + rounds)
    if rounds < 0:
        raise InputError(f"--rounds must be 0 or more, got {rounds}.")
    if total < least:
        shared = f"pretraining and {rounds} round(s)" if rounds else "pretraining"
        raise InputError(f"--steps {total} is too few for {shared}; expected at least {least}.")
    if not rounds:
        return total, 0
    return total // 2, (total - total // 2) // (2 * rounds)


def belongs(setting: str, kind: type[AnyStage]) -> bool:
    """Whether a --set is this stage's: one of the other stage alone is not."""
    key = split_setting(setting)[0].partition(".")[0]
    theirs = {*PretrainConfig.model_fields, *DistillConfig.model_fields} - {"minutes"}  # which is a flag here
    return key in kind.model_fields or key not in theirs


def typed_network(arguments: argparse.Namespace) -> dict[str, Any]:
    """What the flags say of the network to pretrain."""
    return {"network__name": arguments.network, "network__init": arguments.init}


def typed_pair(arguments: argparse.Namespace) -> dict[str, Any]:
    """What the flags say of the networks that teach each other, and how often."""
    return {
        "rounds": arguments.rounds,
        "teacher__name": arguments.network,
        "teacher__init": arguments.init,
        "student__name": arguments.student,
        "student__init": arguments.student_init,
    }


def label_settings(arguments: argparse.Namespace) -> dict[str, Any]:
    """What learning pseudo-labels alone has."""
    return derived_settings(arguments.steps, arguments.size, arguments.set)


def pretrain_settings(arguments: argparse.Namespace) -> dict[str, Any]:
    """What pretraining alone has.

    Trained weights do not gain by their own flow on augmented frames in so few steps; what they know of the pixels
    that leave the frame is kept.
    """
    start = arguments.init or SHIPPED
    settings: dict[str, Any] = {"network": {"name": arguments.network or "fastflownet", "init": start}}
    if start != UNTRAINED:
        settings |= trained_start() | {"self_weight": 0.0}
    return settings


def distill_settings(arguments: argparse.Namespace, rounds: int) -> dict[str, Any]:
    """What distillation alone has. After so few steps an untrained student knows less than its teacher."""
    student, start = arguments.student or STUDENT, student_start(arguments)
    teacher = {"name": arguments.network or "fastflownet", "init": arguments.init or SHIPPED}
    known = start != UNTRAINED
    options = {"iterations": 4} if "raft" in student and not known else {}
    return {
        "teacher": teacher,
        "student": {"name": student, "init": start, "options": options},
        "rounds": rounds,
        "labels": 1.0 if known else 0.3,
        "optimiser": {"learning_rate": 1e-4 if known else 4e-4},
    }


def student_start(arguments: argparse.Namespace) -> str:
    """The weights that the student starts from, as a NetworkConfig's init."""
    return arguments.student_init or (SHIPPED if _has_own_file(arguments.student or STUDENT) else UNTRAINED)
