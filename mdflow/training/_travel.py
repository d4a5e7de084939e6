"""Whether a run's camera travels. This fact comes before the others, since the binning and the split depend on it."""

from pathlib import Path

from mdflow._labels.travel import Travel, travel_of
from mdflow.config import DistillConfig
from mdflow.data._division import AS_IT_IS
from mdflow.data._frame_sizes import FrameSizes
from mdflow.data.sample import Dataset
from mdflow.system import ranks
from mdflow.system.settings import _warn_once
from mdflow.training._binning import for_whole_frames
from mdflow.training.runs._planned import stored_facts


def travel_for(
    config: DistillConfig,
    video: Dataset,
    resumed: Path | None,
    size: tuple[int, int],
    binning: int | None,
    role: str | None,
) -> Travel | None:
    """The travel that the `resumed` run has stored, or else the video's; all ranks ask together.

    There is none if frames that are labelled at `size` stay too large at a given `binning`, which is an option of
    the network of a `role`, if any has it.
    """
    if resumed and (stored := stored_facts(resumed)):
        return stored.travel
    travel, frames = None, FrameSizes(video)
    if ranks.number() == 0 and config.complete_labels and not config.label_folder:
        travel = travel_of(frames.with_motion())
    if travel and size == AS_IT_IS and binning and binning < (least := for_whole_frames(frames)):
        advice = f"give --set {role}.options.binning={least}" if role else "scale the video down, or train FastFlowNet"
        _warn_once(
            "the camera travels, but pseudo-labels are completed only on frames of up to 720p, so the road may read "
            f"as standing; {advice}."
        )
        travel = None
    return ranks.from_first(travel)
