"""The first look at a video: whether its camera travels. The starting weights and the split depend on that."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from mdflow.config import DistillConfig
from mdflow.data.for_threads import keep_one_file_open
from mdflow.data.frame_sizes import FrameSizes
from mdflow.data.sample import Dataset
from mdflow.distillation.asked import Asked
from mdflow.distillation.binning import binning_role, for_whole_frames
from mdflow.distillation.facts import Facts
from mdflow.distillation.recipe import OTHER
from mdflow.distillation.stored_plan import stored_facts
from mdflow.distillation.training_data import is_synthetic
from mdflow.distillation.turn import Turn
from mdflow.labels.drives.road_network import RoadNetwork
from mdflow.labels.drives.travel import Survey, Travel
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training.devices import pick_device
from mdflow.training.messages import warn
from mdflow.training.start import open_training_data

CANNOT = "camera=travels was given, but no ground is labelled, since"


@dataclass
class Video:
    """A run's video. Each further process opens and surveys it for itself."""

    config: DistillConfig
    is_forced: bool  # whether the user has said that the camera travels
    stored: Facts | None  # of a run that is resumed
    travel: Travel | None = None

    @cached_property
    def dataset(self) -> Dataset:
        """All of its pairs."""
        dataset = open_training_data(self.config)
        if self.config.offline:  # which reads single pairs from all over the video
            keep_one_file_open(dataset)
        return dataset

    @cached_property
    def survey(self) -> Survey | None:
        """What finds the ground in its clips; None if the run does not look for any."""
        config, dataset = self.config, self.dataset
        if not (completes_labels(config) and config._may_see_roads and (self.is_forced or not is_synthetic(dataset))):
            return None
        return Survey(dataset, RoadNetwork(device=pick_device(config.device)), self.is_forced)

    def __getstate__(self) -> dict[str, Any]:
        return {key: one for key, one in vars(self).items() if key not in ("dataset", "survey")}


def completes_labels(config: DistillConfig) -> bool:
    """Whether the run would complete the pseudo-labels of a drive."""
    return config.complete_labels and not config.label_folder


def open_video(asked: Asked) -> Video:
    """The video of a request, with the facts that a resumed run has stored."""
    config, goes_on = asked.config, asked.resumed is not None
    is_forced = completes_labels(config) and any("travels" in asked.cameras(role) for role in OTHER)
    return Video(config, is_forced, stored_facts(config.out) if goes_on else None)


def look_for_drive(video: Video) -> bool:
    """Set the video's `travel`; whether its ground can be labelled. All ranks ask together."""
    survey = video.survey
    if video.stored:
        video.travel = video.stored.travel
        return bool(video.travel and survey)
    video.travel = ranks.from_first(survey.travel() if survey and ranks.number() == 0 else None)
    if video.is_forced and not video.travel:
        warn(
            f"{CANNOT} the video shows none that moves below a level horizon. Turn the frames upright, or cut the "
            "video to a stretch of driving."
            if survey
            else f"{CANNOT} that takes the shipped weights for roads, and this run opens none."
        )
    return bool(video.travel)


def travel_at(
    video: Video, binning: int | None, networks: Mapping[str, FlowNetwork], turns: Sequence[Turn]
) -> Travel | None:
    """The video's travel, unless its frames stay too large at a given `binning`."""
    if video.stored or not (video.travel and binning):
        return video.travel
    if binning >= (least := ranks.from_first(ranks.number() == 0 and for_whole_frames(FrameSizes(video.dataset)))):
        return video.travel
    role = binning_role(networks, turns)
    advice = f"give --set {role}.options.binning={least}" if role else "scale the video down, or train FastFlowNet"
    warn(
        "the camera travels, but pseudo-labels are completed only on frames of up to 720p, so the road may read "
        f"as standing; {advice}."
    )
    return None
