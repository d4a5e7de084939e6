"""How `mdflow adapt` uses its minutes: labels for the footage first, then as many steps as there is time for."""

import shutil
import time
from typing import Any, NamedTuple

from mdflow.config import AdaptConfig
from mdflow.evaluation.examine import Examiner
from mdflow.evaluation.known_motion import KnownMotion
from mdflow.networks.network import FlowNetwork
from mdflow.training import footage
from mdflow.training.adapt import Candidate, Stage, TrainingSplit, judged, kept
from mdflow.training.pseudo_labels.committee import Committee, Covering, label
from mdflow.training.runs.folder import begun, open_run
from mdflow.training.views import size_for
from teachers import load

MINUTES = 10.0
REPORTING = 4  # times as long as one judgement takes all that comes after the training
LABELLING = 0.25  # the share of the time in which pairs are labelled
# Who sees the footage beside the network itself: what costs least for its labels (docs/ablation.md).
COMMITTEE: dict[str, dict[str, Any]] = {
    "fastflownet": {"fine_iterations": 1},
    "raft_small": {"iterations": 8, "fine_iterations": 0, "finest_iterations": 0},
}


class Plan(NamedTuple):
    """How long a command may take, and what it does with a run that is there already.

    began: when it did, by time.monotonic(); minutes: None where the steps are given; sized: whether the crop is.
    """

    began: float
    minutes: float | None
    sized: bool
    resume: bool
    overwrite: bool


def learn_labels(
    config: AdaptConfig, network: FlowNetwork, data: TrainingSplit, plan: Plan
) -> tuple[Stage, list[Candidate]]:
    """Let the network learn what it and the shipped ones together see in the footage; the start, and what it became."""
    goes_on = plan.resume and begun(config.out)
    folder = open_run(config, plan.resume, plan.overwrite)
    (network,) = folder.keep_start(network=network)
    place = config.out.parent / "labels"
    if not plan.resume and place.exists():
        shutil.rmtree(place)
    frame = data.training[0].image1.shape[:2]
    if not goes_on and not plan.sized:
        config = for_frames(config, frame, network.stride)
    others = [load(name, **options) for name, options in COMMITTEE.items() if name != network.name]
    limit = None if plan.minutes is None else LABELLING * 60 * plan.minutes
    committee = Committee([network, *others])
    labels = label(
        data.training, committee, place, max(size_for(frame), config.data.frame), config.pairs, limit, finer=1
    )
    judging = time.monotonic()
    small = Covering(labels, config.data.frame)
    examine = KnownMotion(Examiner(data.held_out, config.score_pairs), small, config.score_pairs)
    candidates = [judged("start", network, examine)]
    judging = time.monotonic() - judging

    if not goes_on:
        if plan.minutes is not None:
            left = 60 * plan.minutes - (time.monotonic() - plan.began) - REPORTING * judging
            config = config.model_copy(update=for_steps(footage.steps_in(left, network, config, labels)))
        folder = open_run(config, plan.resume, plan.overwrite)
        folder.keep_start(network=network)
    footage.run(config, network, labels, data.held_out, folder)
    return Stage(config, folder), candidates + kept(folder, footage.STAGE, "adapted to the footage", examine)


def for_frames(config: AdaptConfig, frame: tuple[int, int], stride: int) -> AdaptConfig:
    """The config with a crop that suits the footage."""
    crop = footage.crop_for(frame, stride)
    return config.model_copy(
        update={
            "augment": config.augment.model_copy(update={"crop": crop}),
            "data": config.data.model_copy(update={"frame": footage.frame_for(crop)}),
        }
    )


def for_steps(steps: int) -> dict[str, int]:
    """The settings of so many steps, judged in the middle and at the end."""
    return {"steps": steps, "score_every": -(-steps // 2), "panel_every": steps}
