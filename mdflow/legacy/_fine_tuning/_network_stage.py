"""The first stage of `adapt`: pseudo-labels for the video, then as many steps on them as there is time for."""

import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from mdflow.adaptation._request import MINUTES  # noqa: F401 (imported from here too)
from mdflow.config import AdaptConfig
from mdflow.data.batches import Cached
from mdflow.evaluation.at_speed import FromLabels
from mdflow.evaluation.examine import Examiner
from mdflow.inference._setup import PRESET_NETWORK
from mdflow.legacy._fine_tuning import footage
from mdflow.legacy._fine_tuning._selection import Candidate, Stage, TrainingSplit, _forgets, best, between, judged
from mdflow.legacy._fine_tuning.composed import Composed
from mdflow.legacy._fine_tuning.deadline import Deadline
from mdflow.legacy._fine_tuning.ensemble import Committee, Confirmed, label
from mdflow.legacy._fine_tuning.hard_examples import Disputed
from mdflow.legacy._fine_tuning.known_motion import KnownMotion, with_camera
from mdflow.legacy._fine_tuning.projected_muon import spares
from mdflow.legacy._fine_tuning.views import size_for
from mdflow.networks.network import FlowNetwork
from mdflow.system.settings import dump
from mdflow.system.storage import write_whole
from mdflow.training.loop import Examine
from mdflow.training.runs.folder import begun, open_run
from teachers import load

REPORTING = 3  # times as long as the speeds' first judgement takes all that comes after their training
CHOOSING = 2  # the same for this stage, whose judgement is larger
LABELLING = 0.3  # the share of this stage's time in which pairs are labelled
FEATURES = 0.4  # where only detail is learned, without `sparing`: the encoder serves fast motion too, and forgets it
OVERVIEW = 0.5  # the same: unwatched, the coarse levels behind it come to slip on the footage's repeating surfaces
# The teacher ensemble beside the network itself: what costs least for its pseudo-labels (benchmarks/labels.py).
COMMITTEE: dict[str, dict[str, Any]] = {
    "fastflownet": {"fine_iterations": 1},
    "raft_small": {"iterations": 8, "fine_iterations": 0, "finest_iterations": 0},
    "ladderflow": {"coarse_steps": 3, "finest_steps": 2, "shrink": 2},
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

    def left(self) -> float:
        """The seconds until its minutes are over."""
        assert self.minutes is not None  # asked only where the clock decides
        return 60 * self.minutes - (time.monotonic() - self.began)


def learn_labels(
    config: AdaptConfig, network: FlowNetwork, data: TrainingSplit, plan: Plan
) -> tuple[Stage, list[Candidate]]:
    """Let the network learn what it and the shipped ones together see in the footage; the start, and what it became."""
    goes_on = plan.resume and begun(config.out)
    folder = open_run(config, plan.resume, plan.overwrite)
    (network,) = folder.keep_start(network=network)
    place = labels_folder(config)
    if not plan.resume and place.exists():
        shutil.rmtree(place)
    frame = data.training[0].image1.shape[:2]
    if not goes_on and not plan.sized:
        config = for_frames(config, frame, network.stride)
    files = {"ladderflow": PRESET_NETWORK}
    others = [load(name, files.get(name), **options) for name, options in COMMITTEE.items() if name != network.name]
    limit = None if plan.minutes is None else LABELLING * 60 * plan.minutes
    if limit and goes_on and place.exists():
        limit = 0  # a training goes on with the labels that it began with
    committee = Committee([network, *others])
    size = max(size_for(frame), config.data.frame)
    found = label(data.training, committee, place, size, config.pairs, limit, finer=1)
    labels = Disputed(Cached(Confirmed(found)), network)
    print(f"{len(labels)} pairs have pseudo-labels; {network.name}'s EPE to them is {labels.mean:.2f} px.", flush=True)
    judging = time.monotonic()
    known = KnownMotion(Examiner(data.held_out, config.score_pairs), labels, config.score_pairs)
    known = with_camera(known, data.held_out, 2 * config.score_pairs)
    examine = FromLabels(Composed(known, data.held_out, config.score_pairs, network), labels, config.score_pairs)
    start = judged("start", network, examine)
    judging = time.monotonic() - judging

    deadline = None
    if not goes_on:
        if labels.mean < config.near and config.close and "finest" in network.parameter_groups:
            print("That is close already, so the coarse levels are frozen.", flush=True)
            encoder = {"features": 0.0} if spares(config) else {"features": FEATURES, "overview": OVERVIEW}
            config = config.model_copy(update={"wide": 0.0, "coarse": False} | encoder)
        if plan.minutes is not None:
            left = plan.left() - CHOOSING * judging
            deadline = Deadline(left, config.steps, footage.FEWEST, footage.MOST)
            deadline.steps = footage.steps_in(left, network, config, labels)
            config = config.model_copy(update=for_steps(deadline.steps))
            if deadline.steps == footage.FEWEST:
                print(f"The time left is too short for the least, {footage.FEWEST} steps; it takes longer.", flush=True)
        folder = open_run(config, plan.resume, plan.overwrite)
        folder.keep_start(network=network)
    with on_time(config, deadline):
        footage.run(config, network, labels, data.held_out, folder, deadline)
    return Stage(as_run(config, deadline), folder), candidates_of(start, network, config.trust, examine)


def labels_folder(config: AdaptConfig) -> Path:
    """Where the labels of a run are."""
    return config.out.parent / "labels"


def as_run(config: AdaptConfig, deadline: Deadline | None) -> AdaptConfig:
    """The config with the steps that there was time for."""
    return config.model_copy(update={"steps": deadline.steps}) if deadline else config


@contextmanager
def on_time(config: AdaptConfig, deadline: Deadline | None) -> Iterator[None]:
    """Around a training by the clock: however it ends its steps are recorded, and a resumed run goes on to as many."""
    try:
        yield
    finally:
        if deadline:
            write_whole(config.out / "config.yaml", dump(as_run(config, deadline)).encode())


def candidates_of(
    start: Candidate, trained: FlowNetwork, trust: float, examine: Examine, by: str = "score"
) -> list[Candidate]:
    """The start, the adapted network, and where that is no better `by` a figure one that goes half as far.

    Where other scenes count, also a quarter as far: the loss on those grows with the way, the gain levels off.
    """
    found = [start, judged("adapted", between(start.network, trained, trust), examine)]
    if best(found, by) is start:
        found.append(judged("adapted half as far", between(start.network, trained, trust / 2), examine))
    if best(found, by) is start and _forgets(found[-1], start):
        found.append(judged("adapted a quarter as far", between(start.network, trained, trust / 4), examine))
    return found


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
