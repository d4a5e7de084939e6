"""The second stage of `adapt`: the presets' network learns the pseudo-labels, and is validated behind the refiner."""

import copy
import shutil
import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path

from mdflow.config import SHIPPED, AdaptConfig, NetworkConfig, SupervisedConfig
from mdflow.data.batches import Cached
from mdflow.data.sample import Dataset
from mdflow.evaluation.at_speed import FROM_LABELS, AtSpeed, FromLabels
from mdflow.evaluation.examine import Examination, Examiner
from mdflow.inference._setup import PRESET_NETWORK
from mdflow.inference.adapted import LEARNED_AT, SPEEDS, _own_file, speed_file
from mdflow.inference.presets import shipped_network, usual_network
from mdflow.legacy._fine_tuning import footage
from mdflow.legacy._fine_tuning import preset_steps as sketching
from mdflow.legacy._fine_tuning._network_stage import REPORTING, Plan, candidates_of, labels_folder, on_time
from mdflow.legacy._fine_tuning._other_scenes import OtherScenes, validation_scenes
from mdflow.legacy._fine_tuning._selection import Candidate, TrainingSplit, best, judged
from mdflow.legacy._fine_tuning.composed import Composed
from mdflow.legacy._fine_tuning.deadline import Deadline
from mdflow.legacy._fine_tuning.ensemble import Confirmed, Labelled
from mdflow.legacy._fine_tuning.known_motion import KnownMotion, with_camera
from mdflow.legacy._fine_tuning.projected_muon import optimiser_for
from mdflow.networks._modes import for_training
from mdflow.networks.checkpoint import save_network
from mdflow.networks.network import FlowNetwork
from mdflow.system.settings import build
from mdflow.training._start import make_network
from mdflow.training.loop import Examine, train
from mdflow.training.runs.folder import begun, open_run
from teachers import known_name

SKETCHER = "ladderflow"
UNSEEN = 4  # of a long film one of so many labelled pairs is not learned, to judge by
COMPARED = 32  # pairs, at most, on which a speed is held against the labels
CAMERAS = 4  # times as many frames are moved by a camera: on eight that figure of a speed scatters by 7 %


def speeds_of(config: AdaptConfig, speed: str | None) -> list[str]:
    """The speeds that get weights of their own; none where another network was asked for, or they have no review."""
    if not config.speeds or known_name(config.network.name) != "fastflownet":
        return []
    return [one for one in ([LEARNED_AT[speed]] if speed else sketching.SHRINK) if usual_network(one) == SKETCHER]


def forget_speeds(run: Path) -> None:
    """Remove what an earlier adaptation made for the speeds, or predict would take that."""
    if (run / SPEEDS / "config.yaml").exists():
        shutil.rmtree(run / SPEEDS)
    for speed in LEARNED_AT:
        if _own_file(run, speed).is_file():
            _own_file(run, speed).unlink()


def learn_speeds(
    config: AdaptConfig, speeds: Sequence[str], data: TrainingSplit, plan: Plan
) -> dict[str, list[Candidate]]:
    """Train LadderFlow on the labels that `learn_labels` made; for each speed the start and what it became."""
    to_learn, to_judge = held_apart(Labelled(labels_folder(config)), len(data.training))
    learned = Cached(Confirmed(to_learn))
    unseen = learned if to_judge is to_learn else Cached(Confirmed(to_judge))
    config = sketch_config(config, plan.resume)
    goes_on = plan.resume and begun(config.out)
    folder = open_run(config, plan.resume)
    start = config.network.model_copy(update={"init": PRESET_NETWORK})
    (network,) = folder.keep_start(network=make_network(start, config))
    judging = time.monotonic()
    starts = {speed: at_speed(network, speed) for speed in speeds}
    examines = _examiners(config, starts, unseen, data.held_out)
    before = {speed: judged("start", starts[speed], examines[speed]) for speed in speeds}
    deadline = None
    if plan.minutes is not None and not goes_on:
        left = plan.left() - REPORTING * (time.monotonic() - judging)
        deadline = Deadline(left, config.steps, footage.FEWEST, footage.MOST)
    shrinks = sketching.shrinks_for(speeds, len(data.training[0].image1) / len(learned[0].image1))
    first = for_training(copy.deepcopy(network)).requires_grad_(False)
    with on_time(config, deadline):
        train(
            learner=network,
            step=lambda batch, progress: sketching.terms_of(network, config, batch, first),
            stream=partial(sketching.lessons, learned, config, shrinks),
            examine=lambda one: Examiner(data.held_out, 1)(at_speed(one, speeds[0])),
            config=config,
            steps=config.steps,
            folder=folder,
            stage=sketching.STAGE,
            replan=deadline,
            twin_step=lambda twin, batch: sketching.terms_of(twin, config, batch, first),
            optimiser=optimiser_for(network, config),
        )
    return {
        speed: candidates_of(before[speed], at_speed(network, speed), config.trust, examines[speed], FROM_LABELS)
        for speed in speeds
    }


def _examiners(
    config: AdaptConfig, starts: Mapping[str, AtSpeed], labels: Dataset, video: Dataset
) -> dict[str, Examine]:
    """What each preset is validated by: the video, and with `never_worse` other scenes."""
    own = {speed: examiner(start, labels, video, config.score_pairs) for speed, start in starts.items()}
    if not (config.never_worse and config.scenes):
        return own
    scenes = validation_scenes(2 * config.score_pairs)
    return {speed: OtherScenes(examine, scenes) for speed, examine in own.items()}


def save_speeds(run: Path, speeds: Mapping[str, Sequence[Candidate]]) -> None:
    """Write the best weights of each speed; the shipped ones too, or predict would take FastFlowNet in their place."""
    for speed, found in speeds.items():
        chosen = best(found, FROM_LABELS).network
        assert isinstance(chosen, AtSpeed)  # as learn_speeds judges them
        save_network(speed_file(run, speed), chosen.network)


def held_apart(labels: Labelled, pairs: int) -> tuple[Labelled, Labelled]:
    """The labels to learn, and those to judge by: others, where most of the footage's `pairs` have none either."""
    if pairs < 2 * len(labels) or len(labels) < 2 * UNSEEN:
        return labels, labels
    unseen = range(UNSEEN // 2, len(labels), UNSEEN)
    return labels.only([index for index in range(len(labels)) if index not in unseen]), labels.only(unseen)


def sketch_config(config: AdaptConfig, resume: bool) -> AdaptConfig:
    """The settings of the first stage for LadderFlow: as many steps, or those that the clock gave a stopped run."""
    out = config.out.parent / SPEEDS
    steps = build(AdaptConfig, out / "config.yaml").steps if resume and begun(out) else config.steps
    network = NetworkConfig(name=SKETCHER, init=Path(SHIPPED))
    # Each of its steps learns from its own error alone, so the coarse ones must count.
    supervised = SupervisedConfig(exponent=config.supervised.exponent)
    return config.model_copy(update={"out": out, "steps": steps, "network": network, "supervised": supervised})


def at_speed(network: FlowNetwork, speed: str) -> AtSpeed:
    """LadderFlow's weights as they are now, with the options and the review of a speed."""
    sketcher = shipped_network(speed, SKETCHER)
    sketcher.load_state_dict(network.state_dict())
    return AtSpeed(sketcher, speed)


def examiner(start: AtSpeed, labels: Dataset, film: Dataset, pairs: int) -> Callable[[FlowNetwork], Examination]:
    """What a speed is judged by. The label-free score says little, since the review itself makes the frames fit."""
    known = with_camera(KnownMotion(Examiner(film, 1), labels, pairs), film, CAMERAS * pairs)
    return FromLabels(Composed(known, film, -(-pairs // 2), start), labels, COMPARED)
