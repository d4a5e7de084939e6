"""What mdflow's commands wrote into a folder of data, and is no video of the user's.

A name alone proves nothing, since cameras write folders called `colour` too. Of a run folder only its own pictures
count, since people keep frames there too.
"""

import os
import re
from contextlib import closing
from functools import lru_cache
from pathlib import Path

import numpy as np

from mdflow.data.decoding.pixels import beginning
from mdflow.data.decoding.video import Video
from mdflow.data.io import read_images
from mdflow.data.sample import evenly
from mdflow.errors import InputError

PREDICTED = {
    *("flow", "flow_backward", "colour", "colour_backward", "confidence", "confidence_backward"),
    *("occlusion1", "occlusion2", "figure", "stmap", "vectors", "cuts"),
}
TRACKED, TRACKS_HEADER = {"tracks", "track_names"}, b"frame,point,x,y,visible"
LOOKED_AT = 3  # pictures of a folder or video
FULL, FULL_IN_VIDEO, FULL_SHARE = 255, 224, 0.98  # a picture of flow has a channel at this level in so many pixels


def is_written_folder(folder: Path) -> bool:
    """Whether a folder has a run's pictures, curated pairs, or results of `predict` or `track` and nothing else."""
    if folder.name == "panels" and exists(folder.with_name("checkpoints")):
        is_run = exists(folder.with_name("metrics.jsonl")) or any(folder.parent.glob("events.out.tfevents.*"))
        return is_run and all(re.fullmatch(r".+_\d{7,}", stem) for stem in stems_in(folder))
    if folder.name == "report_pictures" and any(
        exists(folder.with_name(one)) for one in ("report.html", "checkpoints")
    ):
        return all(stem.isdecimal() for stem in stems_in(folder))
    if is_curated(folder):
        return True
    if exists(folder / "flow_x_00001.jpg"):
        return all(re.fullmatch(r"flow_[xy]_\d+", stem) for stem in stems_in(folder) - {"cuts"})
    if beginning(folder / "tracks.csv").startswith(TRACKS_HEADER):
        return stems_in(folder) <= TRACKED and not (folder / "tracks").is_dir()
    return (exists(folder / ".mdflow-predict") or has_flow_pictures(folder)) and stems_in(folder) <= PREDICTED


def has_flow_pictures(folder: Path) -> bool:
    """Whether `predict` has drawn flow into a folder's colour/ or colour.mp4."""
    found = [path for path in (folder / "colour", folder / "colour.mp4") if os.access(path, os.R_OK)]
    return bool(found) and all(shows_flow(path.absolute(), path.stat().st_mtime_ns) for path in found)


@lru_cache(maxsize=16384)
def shows_flow(path: Path, _modified: int) -> bool:
    """Whether a folder or video has pictures of flow: each colour of the flow wheel has one channel at full level."""
    try:
        if path.is_dir():
            files, full = sorted(path.rglob("[!.]*.png")), FULL
            pictures = read_images([files[place] for place in evenly(len(files), LOOKED_AT)])
        else:
            with closing(Video(path)) as video:
                pictures, full = [video[place] for place in evenly(len(video), LOOKED_AT)], FULL_IN_VIDEO
    except InputError:
        return False
    return bool(pictures) and all(np.mean(one[::4, ::4].max(2) >= full) >= FULL_SHARE for one in pictures)


def is_curated(folder: Path) -> bool:
    """Whether `curate` or `adapt` wrote a folder; other programs write a pairs.json too."""
    if not re.match(rb'\[\["[^"]+/[\d_]+\.png", "', beginning(folder / "pairs.json")):
        return False
    is_clip = (all(exists(folder / f"{stem}{end}") for end in ("", ".json", ".png")) for stem in stems_in(folder))
    return exists(folder / "clips.json") or any(is_clip)


def is_written_image(path: Path) -> bool:
    """Whether an image is one of a run's report."""
    return path.name in ("before_after.png", "completed.png") and exists(path.with_name("report.html"))


def stems_in(folder: Path) -> set[str]:
    """The names in a folder without their endings, but for hidden ones."""
    return {path.stem for path in folder.glob("[!.]*")} if os.access(folder, os.R_OK) else set()


def exists(path: Path) -> bool:
    """As Path.exists, which raises an error in a folder that is not ours to look into."""
    return os.access(path, os.F_OK)
