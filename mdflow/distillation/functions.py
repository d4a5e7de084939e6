"""`mdflow.pretrain` and `mdflow.distill`."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from torch import nn

from mdflow.data.sample import Dataset
from mdflow.distillation import pretraining
from mdflow.distillation.distill import run_distillation
from mdflow.distillation.session import Trained
from mdflow.errors import InputError
from mdflow.networks.own import as_flow_network
from mdflow.training.arguments import AnyPath, as_overrides, as_sources
from mdflow.training.request import Request
from mdflow.training.start import GIVEN

AnyNetwork = str | nn.Module | None


def pretrain(
    sources: AnyPath | Sequence[AnyPath],
    out: AnyPath,
    minutes: float | None = None,
    *,
    network: AnyNetwork = None,
    init: AnyPath | None = None,
    steps: int | None = None,
    recipe: str | None = None,
    config: AnyPath | None = None,
    size: tuple[int, int] | None = None,
    batch_size: int | None = None,
    seed: int | None = None,
    device: str | None = None,
    judge: Mapping[str, Dataset] | None = None,
    settings: Mapping[str, Any] | Sequence[str] = (),
    resume: bool = False,
    overwrite: bool = False,
) -> Trained:
    """Train a network on unlabelled video by photometric and smoothness losses, into the run folder `out`.

        first = mdflow.pretrain("clips", "first", minutes=5, network="ladderflow")

    Arguments and defaults are the flags of `mdflow pretrain` (docs/method.md). A module in place of a name is trained
    in place, and only fine-tuned if it has trained weights. `judge`: data sets with ground truth by name, only
    measured on. `settings`: those of docs/settings.md, such as {"loss.smooth1": 4} or ["data.workers=2"].
    Raises InputError for what cannot be used.
    """
    flags: dict[str, Any] = {"out": out, "minutes": minutes, "steps": steps, "augment__crop": size, "seed": seed}
    flags |= {"batch_size": batch_size, "device": device and str(device), "data__sources": as_sources(sources)}
    request = Request(flags, recipe, Path(config) if config else None, as_overrides(settings), resume, overwrite)
    return pretraining.run(completed(request, judge or {}, network=(network, init)))


def distill(
    sources: AnyPath | Sequence[AnyPath],
    out: AnyPath,
    minutes: float | None = None,
    *,
    teacher: AnyNetwork = None,
    student: AnyNetwork = None,
    student_init: AnyPath | None = None,
    labels: AnyPath | None = None,
    rounds: int | None = None,
    speed: str | None = None,
    init: AnyPath | None = None,
    steps: int | None = None,
    recipe: str | None = None,
    config: AnyPath | None = None,
    size: tuple[int, int] | None = None,
    batch_size: int | None = None,
    seed: int | None = None,
    device: str | None = None,
    judge: Mapping[str, Dataset] | None = None,
    settings: Mapping[str, Any] | Sequence[str] = (),
    resume: bool = False,
    overwrite: bool = False,
) -> Trained:
    """Let a small `teacher` and a larger `student` teach each other on unlabelled video, into the run folder `out`.

        second = mdflow.distill("clips", "second", minutes=15, teacher=first.network, student_init="teacher")
        predict = mdflow.Predictor(second.network)

    Arguments and defaults are the flags of `mdflow distill`, given as to `pretrain`. `init` is the teacher's.
    """
    flags: dict[str, Any] = {"out": out, "minutes": minutes, "steps": steps, "augment__crop": size, "seed": seed}
    flags |= {"batch_size": batch_size, "device": device and str(device), "data__sources": as_sources(sources)}
    flags |= {"label_folder": labels, "rounds": rounds, "teacher_turn__speed": speed}
    request = Request(flags, recipe, Path(config) if config else None, as_overrides(settings), resume, overwrite)
    return run_distillation(completed(request, judge or {}, teacher=(teacher, init), student=(student, student_init)))


def completed(request: Request, judges: Mapping[str, Dataset], **roles: tuple[AnyNetwork, AnyPath | None]) -> Request:
    """The request with its sets to measure on, and for each role a network and its initial weights."""
    flags, modules = dict(request.flags), {}
    for role, (network, init) in roles.items():
        if network is not None and not isinstance(network, str):
            if init is not None:
                raise InputError(f"The {role} is a module with its own weights; leave out '{init}', or give a name.")
            modules[role] = as_flow_network(network)
            network, init = modules[role].description()["network"], GIVEN
        flags |= {f"{role}__name": network, f"{role}__init": init}
    return replace(request, flags=flags, judges=judges, modules=modules)
