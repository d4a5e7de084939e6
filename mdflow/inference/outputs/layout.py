"""Which files in a folder are results of `predict`."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from mdflow.data.datasets.written import PREDICTED, beginning, has_flow_pictures
from mdflow.system.ownership import Layout, json_lines

CLIPS = "clips.jsonl"
"""The file in the folder of many clips' results that has the settings, and a line for each clip that is finished."""

_ENDINGS = {".flo", ".png", ".npy", ".pfm", ".flo5", ".exr"}


def read_clips(folder: Path) -> list[dict[str, Any]]:
    """The lines of a folder's list of clips; none if it has no such file, or another program's."""
    lines = (
        [line for line in json_lines(folder / CLIPS) if isinstance(line, dict)] if (folder / CLIPS).is_file() else []
    )
    return lines if lines and {"format", "network"} <= lines[0].keys() else []


def files_without_record(folder: Path) -> Iterator[Path]:
    """The results of an earlier release, told by their names and by the colours of their pictures."""
    if read_clips(folder):
        yield folder / CLIPS
        for inner in filter(Path.is_dir, folder.glob("**/")):
            yield from _results_in(inner)
    elif _shows_results(folder):
        yield from _results_in(folder)


def _shows_results(folder: Path) -> bool:
    if not any(folder.glob("[!.]*")):
        return False
    if any((lines := read_clips(above)) and "weights" not in lines[0] for above in folder.parents):
        return True  # a clip among many, which may have been stopped at any point
    if (folder / "flow_x_00001.jpg").exists():  # dense_flow writes these too, but with the frames beside them
        return not any(folder.glob("img_*"))
    is_stopped_video = (folder / "colour.mp4").exists() and any(folder.glob("flow/" + "[0-9]" * 6 + ".*"))
    return is_stopped_video or has_flow_pictures(folder)


def _results_in(folder: Path) -> Iterator[Path]:
    """The files with the names that `predict` gives. A pair's files are named like its picture, or by a number."""
    whole = ("colour.mp4", "colour_backward.mp4", "figure.mp4", "flow.tif")
    yield from (folder / name for name in whole if (folder / name).is_file())
    yield from (file for file in folder.glob("flow_*.jpg") if re.fullmatch(r"flow_[xy]_\d{5,}", file.stem))
    if beginning(folder / "vectors.csv").startswith(b"pair,x ["):
        yield folder / "vectors.csv"
    files = {
        file: file.relative_to(folder / kind).with_suffix("").as_posix()
        for kind in PREDICTED
        for file in folder.glob(f"{kind}/**/[!.]*")
        if file.suffix in _ENDINGS
    }
    pairs = {name for file, name in files.items() if file.is_relative_to(folder / "colour")}
    pairs = pairs or {name for name in files.values() if name.isdigit()} or set(files.values())
    yield from (file for file, name in files.items() if name in pairs or file.suffix == ".exr")


PREDICTIONS = Layout("predict", files_without_record, taken=("flow/[!.]*", "colour/[!.]*", "colour.mp4", CLIPS))
