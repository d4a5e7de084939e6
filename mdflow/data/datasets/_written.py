"""What mdflow's commands wrote into a folder of data, and is no video of the user's.

Of a run folder only its own pictures count, since people keep frames there too.
"""

import os
from pathlib import Path

PREDICTED = {
    *("flow", "flow_backward", "colour", "colour_backward", "confidence", "confidence_backward"),
    *("occlusion1", "occlusion2", "figure", "stmap", "vectors"),
}
TRACKED = {"tracks", "track_names"}


def is_written_folder(folder: Path) -> bool:
    """Whether a folder has a run's panels, curated pairs, or results of `predict` or `track` and nothing else."""
    if folder.name == "panels" and exists(folder.with_name("checkpoints")):
        return True
    if is_curated(folder):
        return True
    if exists(folder / "flow_x_00001.jpg"):
        return all(stem.startswith("flow_") for stem in stems_in(folder))
    if exists(folder / "tracks.csv"):
        return stems_in(folder) <= TRACKED
    if not (exists(folder / "colour") or exists(folder / "colour.mp4")) or not stems_in(folder) <= PREDICTED:
        return False
    if exists(folder / "colour") and exists(folder / "flow"):  # a camera's frames are one more than their flows
        return stems_in(folder / "colour") <= stems_in(folder / "flow")
    return len(stems_in(folder)) > 1


def is_curated(folder: Path) -> bool:
    """Whether `curate` or `adapt` wrote a folder; other programs write a pairs.json too."""
    if not exists(folder / "pairs.json"):
        return False
    is_clip = (all(exists(folder / f"{stem}{end}") for end in ("", ".json", ".png")) for stem in stems_in(folder))
    return exists(folder / "clips.json") or any(is_clip)


def is_written_image(path: Path) -> bool:
    """Whether an image is that of a run's report."""
    return path.name == "before_after.png" and exists(path.with_name("report.html"))


def stems_in(folder: Path) -> set[str]:
    """The names in a folder without their endings, but for hidden ones."""
    return {path.stem for path in folder.glob("[!.]*")} if os.access(folder, os.R_OK) else set()


def exists(path: Path) -> bool:
    """As Path.exists, which raises an error in a folder that is not ours to look into."""
    return os.access(path, os.F_OK)
