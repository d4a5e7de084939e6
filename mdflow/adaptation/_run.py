"""`adapt`: from unlabelled video to a folder of fine-tuned weights."""

import os
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from mdflow.adaptation import ensemble, footage
from mdflow.adaptation._network_stage import MINUTES, Plan, learn_labels
from mdflow.adaptation._preset_stage import forget_speeds, learn_speeds, speeds_of
from mdflow.adaptation._result import VIDEO, Adaptation, for_comparison, measured, save, with_errors
from mdflow.adaptation._selection import Candidate, Shrunk, Stage, TrainingSplit
from mdflow.adaptation._settings import as_overrides, config_for, given_steps, keys_of
from mdflow.adaptation._sources import curated_once, divided
from mdflow.config import UNTRAINED, AdaptConfig, NetworkConfig, RunConfig
from mdflow.data.batches import Cached
from mdflow.data.datasets.labelled import labelled_places
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.evaluation.examine import Examiner
from mdflow.inference.presets import preset
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import in_lanes
from mdflow.training._start import make_network, open_training_data, origin_of
from mdflow.training.devices import pick_device
from mdflow.training.runs.folder import check_run

JUDGED_WIDTH = 640
LONGEST = 1440  # minutes
SHORT = 3  # minutes: fewer may well be less than the least work takes
AnyPath = str | os.PathLike[str]


def adapt(
    sources: AnyPath | Sequence[AnyPath],
    out: AnyPath,
    minutes: float = MINUTES,
    *,
    steps: int | None = None,
    speed: str | None = None,
    network: str | None = None,
    init: AnyPath | None = None,
    size: tuple[int, int] | None = None,
    batch_size: int | None = None,
    seed: int | None = None,
    device: str | None = None,
    judge: Mapping[str, Dataset] | None = None,
    settings: Mapping[str, Any] | Sequence[str] = (),
    resume: bool = False,
    overwrite: bool = False,
) -> Adaptation:
    """Fine-tune the shipped networks on unlabelled videos, folders of frames or data sets, and write weights to `out`.

        adapt("clip.mp4", "run", minutes=10)
        predict = Predictor(speed="fast", checkpoint="run")

    The arguments are the flags of `mdflow adapt` (docs/adapt.md). `steps` replaces the minutes, and makes a run
    repeatable. `judge`: data sets with ground truth by name, only measured on. `settings`: those of docs/settings.md,
    such as {"supervised.gamma": 0.5} or ["pairs=8"]. Raises InputError for what cannot be used, before any training.
    """
    began, out, overrides, tests = time.monotonic(), Path(out), as_overrides(settings), dict(judge or {})
    steps = given_steps(steps, overrides)
    sized = bool(size) or "augment.crop" in keys_of(overrides)
    plan = Plan(began, None if steps else minutes, sized, resume, overwrite)
    refuse_unusable(out, plan, init, tests)
    clips, roots = divided([str(one) for one in ([sources] if isinstance(sources, str | os.PathLike) else sources)])
    if not clips and not roots:
        raise InputError("No sources were given; expected videos, folders of frames or data sets.")
    usual = preset(speed).network if speed else None
    flags: dict[str, Any] = {"network__name": network or usual, "network__init": init, "batch_size": batch_size}
    flags |= {"seed": seed, "device": device, "data__sources": ([str(out / "curated")] if clips else []) + roots}
    config = config_for(out, resume, overrides, steps, size, **flags)
    learner = make_network(config.network, config)
    check_run(config, resume, overwrite)
    if overwrite:
        (out / "distill" / "config.yaml").unlink(missing_ok=True)  # or --resume would go on with that run's rounds
    if not resume:
        forget_speeds(out)
    say_least(plan)

    curated = curated_once(clips, out / "curated", plan) if clips else []
    data, start = open_data(config), start_sentence(config.network)
    print(start, flush=True)
    stage, candidates, speeds = learn(config, learner, data, plan, speed)
    others = for_comparison([], Examiner(data.held_out, config.score_pairs))
    scores = {name: measured([*others, *candidates], test) for name, test in tests.items()}
    speeds = {name: [with_errors(one, tests) for one in found] for name, found in speeds.items()}
    shown = {VIDEO: data.held_out} | tests
    return save(Adaptation(out, [start], candidates, others, curated, scores, speeds, [stage.folder.path], shown))


def refuse_unusable(out: Path, plan: Plan, init: AnyPath | None, tests: Mapping[str, Dataset]) -> None:
    """Raise InputError for arguments that no setting checks."""
    if plan.minutes is not None and not 0 < plan.minutes <= LONGEST:
        raise InputError(f"{plan.minutes} is no number of minutes; expected one from 1 to {LONGEST}.")
    if str(init) == UNTRAINED:
        raise InputError("Untrained weights cannot be fine-tuned; train them with `mdflow pretrain`.")
    if plan.resume and (out / "pretrain" / "config.yaml").exists():
        raise InputError(f"'{out}' was trained by photometric loss; continue it with `mdflow adapt --resume`.")
    for name, test in tests.items():
        if not labelled_places(test):
            raise InputError(f"'{name}' has no ground truth to evaluate against; give a labelled dataset.")


def say_least(plan: Plan) -> None:
    """Say what the least is, where the minutes may be fewer."""
    if plan.minutes is not None and plan.minutes < SHORT and not plan.resume:
        print(
            f"This may take longer than {plan.minutes:g} min. The least is pseudo-labels for {ensemble.FEWEST} pairs, "
            f"{footage.FEWEST} steps for each network and their validation: two minutes or more on two cores.",
            flush=True,
        )


def learn(
    config: AdaptConfig, network: FlowNetwork, data: TrainingSplit, plan: Plan, speed: str | None
) -> tuple[Stage, list[Candidate], dict[str, list[Candidate]]]:
    """Train the network, and in the last part of the minutes that of the presets; the candidates of both."""
    minutes, speeds = plan.minutes, speeds_of(config, speed)
    first = plan._replace(minutes=minutes * (1 - config.speeds)) if minutes and speeds else plan
    # What goes by the clock cannot be repeated anyway.
    with in_lanes(minutes is not None and not config.deterministic and pick_device(config.device).type == "cpu"):
        stage, candidates = learn_labels(config, network, data, first)
        return stage, candidates, learn_speeds(stage.config, speeds, data, plan) if speeds else {}


def open_data(config: RunConfig) -> TrainingSplit:
    """The pairs to learn from; smaller ones of the same validate, since label-free scores over-fit little."""
    training = open_training_data(config)
    return TrainingSplit(training, Cached(Shrunk(training, JUDGED_WIDTH)))


def start_sentence(network: NetworkConfig) -> str:
    """Where a network's weights come from, for people."""
    return f"{network.name} starts {origin_of(network)}."
