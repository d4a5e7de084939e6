"""`adapt --network`: from unlabelled video to a folder of fine-tuned weights."""

from typing import Any

from mdflow.adaptation._request import Request
from mdflow.config import AdaptConfig, NetworkConfig, RunConfig
from mdflow.data.batches import Cached
from mdflow.evaluation.examine import Examiner
from mdflow.inference.presets import preset
from mdflow.legacy._fine_tuning import ensemble, footage
from mdflow.legacy._fine_tuning._network_stage import MINUTES, Plan, learn_labels
from mdflow.legacy._fine_tuning._preset_stage import forget_speeds, learn_speeds, speeds_of
from mdflow.legacy._fine_tuning._result import VIDEO, Adaptation, for_comparison, measured, save, with_errors
from mdflow.legacy._fine_tuning._selection import Candidate, Shrunk, Stage, TrainingSplit
from mdflow.legacy._fine_tuning._settings import config_for, keys_of
from mdflow.legacy._fine_tuning._sources import curated_once, divided
from mdflow.networks._sizes import binning_of, for_shrunk_frames
from mdflow.networks.network import FlowNetwork
from mdflow.system.lanes import in_lanes
from mdflow.training._start import make_network, open_training_data, origin_of
from mdflow.training.devices import pick_device
from mdflow.training.runs.folder import check_run

JUDGED_WIDTH = 640
SHORT = 3  # minutes: fewer may well be less than the least work takes


def fine_tune(request: Request) -> Adaptation:
    """Fine-tune a network, and LadderFlow for the presets, on the pseudo-labels of a teacher ensemble."""
    out, overrides, tests, speed = request.out, request.overrides, request.judges, request.speed
    steps, size, resume, overwrite = request.steps, request.size, request.resume, request.overwrite
    sized = bool(size) or "augment.crop" in keys_of(overrides)
    plan = Plan(request.began, None if steps else request.minutes or MINUTES, sized, resume, overwrite)
    clips, roots = divided(request.sources)
    usual = preset(speed).network if speed else None
    flags: dict[str, Any] = request.flags | {"network__name": request.network or usual, "network__init": request.init}
    flags |= {"data__sources": ([str(out / "curated")] if clips else []) + roots}
    config = config_for(out, resume, overrides, steps, size, **flags)
    learner = for_shrunk_frames(given := make_network(config.network, config))
    if binning_of(given) > 1:
        print(f"The network is fine-tuned without its binning of {binning_of(given)}, and the result has none.")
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
