"""Which files in a folder are mdflow's, where the folder has no record of them (mdflow.system.ownership).

Earlier releases kept no record, and a copy may have lost it. Each `*_files` function is the `earlier` of a Layout, and
goes by names and content. Since it reads pictures and weights, this file stands above `data/` and `networks/`.
"""

import re
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from mdflow.data.datasets.written import PREDICTED, TRACKS_HEADER, has_flow_pictures
from mdflow.data.decoding.pixels import beginning
from mdflow.errors import InputError
from mdflow.system.ownership import json_lines

CLIPS = "clips.jsonl"
"""The file in the folder of many clips' results that has the settings, and a line for each clip that is finished."""

_OF_PAIRS = {".flo", ".png", ".npy", ".pfm", ".flo5", ".exr"}
_STAGE = r"(pretrain|supervise|qat|round\d+_(teacher|student))"
_OF_STAGES = re.compile(
    rf"checkpoints/last_{_STAGE}(\.previous\d*)?|checkpoints/(best|good|kept|refused)_{_STAGE}\.safetensors"
    r"|checkpoints/(start|earlier\d+)_(network|teacher|student)\.safetensors"
    r"|checkpoints/(start_held_out\.npz|start_plan\.yaml|clock\.json)"
    rf"|panels/{_STAGE}_\d{{7,}}\.png|events\.out\.tfevents\..*"
)
_OF_RUN = re.compile(
    r"(config|plan)\.yaml|metrics\.jsonl|left_out\.txt|\.fingerprints\.json"
    r"|(network|teacher|student)\.safetensors|report\.html|(before_after|completed)\.png"
)
_OF_PAGE = re.compile(
    r"index\.html|page\.css|(camera|colour|frames|network|page|start|mdflow|preset|worker)\.js|mdflow\.wasm"
    r"|LICENSE-(mdflow|onnxruntime)|ort\.wasm\.min\.m?js|ort-wasm-simd-threaded\.(m?js|wasm)"
    r"|networks\.json|presets\.mdflow|network\d+\.(onnx|mdflow)"
)


def read_clips(folder: Path) -> list[dict[str, Any]]:
    """The lines of a folder's list of clips; none if it has no such file, or another program's."""
    found = json_lines(folder / CLIPS) if (folder / CLIPS).is_file() else ()
    lines = [line for line in found if isinstance(line, dict)]
    if not lines or not {"format", "network"} <= lines[0].keys():
        return []
    return [{"background": "still", "camera_step": True} | lines[0], *lines[1:]]  # once noted only if they were given


def predict_files(folder: Path) -> Iterator[Path]:
    """The results of `predict`, told by their names and by the colours of their pictures."""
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
        if file.suffix in _OF_PAIRS
    }
    pairs = {name for file, name in files.items() if file.is_relative_to(folder / "colour")}
    pairs = pairs or {name for name in files.values() if name.isdigit()} or set(files.values())
    yield from (file for file, name in files.items() if name in pairs or file.suffix == ".exr")


def run_files(folder: Path) -> list[Path]:
    """The files of a run by their names, if the folder's config.yaml or fingerprints show that it is one."""
    config = folder / "config.yaml"
    keys = re.findall(rb"(?m)^(?:checkpoint|panel)_every:", config.read_bytes()) if config.is_file() else []
    if len(keys) < 2 and not (folder / ".fingerprints.json").exists():
        return []
    inner = (file for pattern in ("checkpoints/*", "panels/*", "events.*") for file in folder.glob(pattern))
    own = [file for file in inner if _OF_STAGES.fullmatch(file.relative_to(folder).as_posix())]
    return own + _matching(folder, _OF_RUN)


def quickstart_files(folder: Path) -> list[Path]:
    """The files of `quickstart` beside those of its runs, if the first run is there."""
    names = ("result.txt", "adapted.safetensors", "panels/result.png")
    return [folder / name for name in names] if run_files(folder / "first") else []


def quantize_files(folder: Path) -> list[Path]:
    """The files of all stages, if the first stage's is mdflow's."""
    from mdflow.networks.checkpoint import read_network  # PyTorch, which `predict` does without

    try:
        read_network(folder / "float.safetensors")
    except InputError:
        return []
    return _matching(folder, r"(float|calibration|qat)\.safetensors|int\.onnx")


def track_files(folder: Path) -> list[Path]:
    """The results of `track`, told by the first lines of the tables."""
    table, video, names = folder / "tracks.csv", folder / "tracks.mp4", folder / "track_names.csv"
    own = [table, video] if beginning(table).startswith(TRACKS_HEADER) else []
    return [*own, names] if own and beginning(names).startswith(b"point,name") else own


def shard_files(folder: Path) -> Iterator[Path]:
    """The numbered shards and their indices. Other programs number theirs too, but name the first member otherwise."""
    from mdflow.data.packing.shards import index_of

    for path in folder.glob("*.tar"):
        if re.fullmatch(r"\d{6,}", path.stem) and re.match(rb"\d{9}\.image1\.", beginning(path)):
            yield from (path, Path(index_of(str(path))))


def page_files(folder: Path) -> list[Path]:
    """The files of a static page, which has a list of networks beside its scripts."""
    is_page = all((folder / name).is_file() for name in ("networks.json", "page.js", "colour.js"))
    return _matching(folder, _OF_PAGE) if is_page else []


def submission_files(folder: Path) -> Iterator[Path]:
    """Each archive that stands beside its benchmark's folder, and the files that it lists."""
    for benchmark in ("sintel", "kitti2015", "kitti2012"):
        if (folder / benchmark).is_dir() and zipfile.is_zipfile(archive := folder / f"{benchmark}.zip"):
            with zipfile.ZipFile(archive) as file:
                listed = {folder / benchmark / name for name in file.namelist()}
            yield from (archive, *listed.intersection((folder / benchmark).rglob("*.*")))


def _matching(folder: Path, names: str | re.Pattern[str]) -> list[Path]:
    return [file for file in folder.iterdir() if re.fullmatch(names, file.name) and file.is_file()]
