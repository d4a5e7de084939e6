"""The folder curated/ of an adaptation: some of the pairs that it learns from, as a data set."""

import json
from collections.abc import Sequence
from pathlib import Path

from mdflow.data._division import ForTraining
from mdflow.data.curation.curated import PAIRS_FILE
from mdflow.data.io import write_image
from mdflow.data.sample import Dataset, evenly
from mdflow.inference.outputs.results import make_folder
from mdflow.system.storage import write_whole

WRITTEN = 16  # pairs: all of a long video would take more time and room than the training
OWN = "adapt_sample"  # the folder of their frames


def write_sample(video: ForTraining, folder: Path) -> None:
    """Write the pairs, unless the folder has pairs that were curated otherwise: they may be the video itself."""
    if (folder / PAIRS_FILE).exists() and OWN.encode() not in (folder / PAIRS_FILE).read_bytes():
        return
    pairs = [video[video.places[index]] for index in evenly(len(video.places), WRITTEN)]
    names = [[f"{OWN}/{number:02d}_{frame}.png" for frame in (1, 2)] for number in range(len(pairs))]
    make_folder(folder / OWN)
    for pair, (first, second) in zip(pairs, names, strict=True):
        write_image(folder / first, pair.image1)
        write_image(folder / second, pair.image2)
    write_whole(folder / "clips.json", b"[]")  # by which `adapt --network --overwrite` knows that it may replace them
    write_whole(folder / PAIRS_FILE, json.dumps(names).encode())


def rows_of(sources: Sequence[str], video: Dataset) -> list[list[str]]:
    """For each video its name, its frames where they are known, its pairs, and what was left out."""
    while hasattr(video, "dataset"):
        video = video.dataset
    rows = []
    for source, one in zip(sources, getattr(video, "datasets", [video]), strict=False):
        clips = [(clip.video.path, str(len(clip.video)), len(clip.pairs)) for clip in getattr(one, "clips", [])]
        rows += [[*map(str, row), "nothing"] for row in clips or [(source, "", len(one))]]
    return rows
