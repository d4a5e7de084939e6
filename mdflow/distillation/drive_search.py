"""Whether a run's camera travels. This fact comes before the others, since the binning and the split depend on it."""

import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from mdflow.config import DistillConfig
from mdflow.data._division import AS_IT_IS
from mdflow.data._frame_sizes import FrameSizes
from mdflow.data.sample import Dataset
from mdflow.distillation.binning import binning_role, for_whole_frames
from mdflow.distillation.drives.road_network import RoadNetwork
from mdflow.distillation.drives.travel import Survey, Travel
from mdflow.distillation.stored_plan import stored_facts
from mdflow.distillation.training_data import is_synthetic
from mdflow.distillation.turn import Turn
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training.devices import pick_device

CANNOT = "camera=travels was given, but no ground is labelled, since"


class Surveyed(NamedTuple):
    """A run's `travel`, and the `survey` of its clips; a run without shipped weights has none."""

    travel: Travel | None = None
    survey: Survey | None = None


def drive_of(
    config: DistillConfig,
    video: Dataset,
    networks: Mapping[str, FlowNetwork],
    turns: Sequence[Turn],
    resumed: Path | None,
    size: tuple[int, int],
    binning: int | None,
) -> Surveyed:
    """With the travel that the `resumed` run has stored, or else the video's; all ranks ask together.

    There is none if frames that are labelled at `size` stay too large at a given `binning`.
    """
    is_wanted = config.complete_labels and not config.label_folder
    is_forced = is_wanted and any(turn.camera == "travels" for turn in turns)
    survey = None
    if is_wanted and config._may_see_roads and (is_forced or not is_synthetic(video)):
        survey = Survey(video, RoadNetwork(device=pick_device(config.device)), is_forced)
    if resumed and (stored := stored_facts(resumed)):
        return Surveyed(stored.travel, survey if stored.travel else None)
    travel = survey.travel() if survey and ranks.number() == 0 else None
    if is_forced and not travel and ranks.number() == 0:
        warn(
            f"{CANNOT} the video shows none that moves below a level horizon. Turn the frames upright, or cut the "
            "video to a stretch of driving."
            if survey
            else f"{CANNOT} that takes the shipped weights for roads, and this run opens none."
        )
    if travel and size == AS_IT_IS and binning and binning < (least := for_whole_frames(FrameSizes(video))):
        role = binning_role(networks, turns)
        advice = f"give --set {role}.options.binning={least}" if role else "scale the video down, or train FastFlowNet"
        warn(
            "the camera travels, but pseudo-labels are completed only on frames of up to 720p, so the road may read "
            f"as standing; {advice}."
        )
        travel = None
    travel = ranks.from_first(travel)
    return Surveyed(travel, survey if travel else None)


def warn(sentence: str) -> None:
    """Print a warning about this run's video, even if an earlier run of the process has had the same one."""
    print(f"Warning: {sentence}", file=sys.stderr, flush=True)
