"""What a run knows of its video. It is measured once, before the first step, and stored in plan.yaml.

A new fact is a field of `Facts` that `measure` sets. `decide` turns it into a value of a turn, and `facts_lines` prints
it with the setting that overrides it. What differs by kind of video is a row under `videos` in the recipe.
"""

from collections.abc import Sequence
from typing import Any, NamedTuple

import numpy as np

from mdflow.config import DistillConfig
from mdflow.data.frame_sizes import FrameSizes
from mdflow.data.picture import picture_of
from mdflow.data.sample import Dataset
from mdflow.distillation.binning import for_whole_frames
from mdflow.distillation.training_data import Material, is_synthetic
from mdflow.distillation.turn import Camera, Turn
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.evaluation.video import is_fixed_camera, noise_of, with_dis_flow
from mdflow.labels.drives.road_network import RoadNetwork
from mdflow.labels.drives.travel import Survey, Travel
from mdflow.system import ranks
from mdflow.system.settings import Settings
from mdflow.training.devices import pick_device
from mdflow.training.messages import warn

NO_GROUND = "camera=travels was given, but no ground is labelled, since"


class Facts(Settings):
    """A stored plan that lacks a fact means its default. A run without a reference flow knows only DIS's flow."""

    frame: tuple[int, int]
    """Height and width of most frames."""
    picture: tuple[int, int, int, int] | None = None
    """Top, left, height and width of the part of a frame between black bars; none: it has no bars."""
    noise: float | None = None
    """The part of the contrast that the reference flow does not explain, in the median over the held-out pairs."""
    camera: Camera | None = None
    """Whether the camera is fixed or travels over the ground; any other one turns."""
    travel: Travel | None = None
    """Of a camera that travels, a focus of expansion. It is looked for only with `complete_labels`."""
    binning: int = 1
    """The binning at which the run works."""
    own_flow: float | None = None
    """On rendered pairs, the error of a student's own flow as a share of the corrected one's; none: not measured."""


class Drive(NamedTuple):
    """How a camera travels, and what finds the ground in its clips. A run without shipped weights has no `survey`."""

    travel: Travel
    survey: Survey | None


def find_drive(config: DistillConfig, turns: Sequence[Turn], video: Dataset, stored: Facts | None) -> Drive | None:
    """The drive that a video shows, or that a resumed run has `stored`. All ranks ask together."""
    completes = config.complete_labels and not config.label_folder
    is_forced, survey = completes and any(turn.camera == "travels" for turn in turns), None
    if completes and config._may_see_roads and (is_forced or not is_synthetic(video)):
        survey = Survey(video, RoadNetwork(pick_device(config.device)), is_forced)
    travel = stored.travel if stored else ranks.from_first(survey.travel() if survey and ranks.number() == 0 else None)
    if is_forced and not (travel or stored):
        warn(
            f"{NO_GROUND} the video shows none that moves below a level horizon. Turn the frames upright, or cut the "
            "video to a stretch of driving."
            if survey
            else f"{NO_GROUND} that takes the shipped weights for roads, and this run opens none."
        )
    return Drive(travel, survey) if travel else None


def can_label_ground(video: Dataset, binning: int, role: str | None) -> bool:
    """Whether a drive's frames are small enough at a binning, which the network of a `role` has; else it warns."""
    if binning < (least := ranks.from_first(ranks.number() == 0 and for_whole_frames(FrameSizes(video)))):
        advice = f"give --set {role}.options.binning={least}" if role else "scale the video down, or train FastFlowNet"
        warn(
            "the camera travels, but pseudo-labels are completed only on frames of up to 720p, so the road may read "
            f"as standing; {advice}."
        )
    return binning >= least


def measure(
    material: Material, validation: ByReference | None, travel: Travel | None = None, own_flow: float | None = None
) -> Facts:
    """Look at the video; all ranks do so together."""
    found: dict[str, Any] = {"frame": material.frames.usual.shape, "travel": travel, "own_flow": own_flow}
    found["binning"] = material.division.binning
    if pair := next(material.frames.with_motion(), None):
        rows, columns = part = picture_of(pair)
        if (shape := pair.image1[part].shape) != pair.image1.shape:
            found["picture"] = rows.start, columns.start, *shape[:2]
    if validation:
        found["noise"] = float(np.median([noise_of(one) for one in validation.references]))
    if travel:
        found["camera"] = "travels"
    elif pairs := validation.references if validation else with_dis_flow(material.division.pairs):
        found["camera"] = "fixed" if is_fixed_camera(pairs, [np.asarray(one.flow12) for one in pairs]) else "turns"
    return ranks.from_first(Facts(**found))
