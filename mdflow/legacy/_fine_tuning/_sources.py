"""What `adapt` learns from: videos to curate, and data sets."""

import json
import shutil
from pathlib import Path
from typing import Any, Protocol

from mdflow.data import DATASETS, known_layout, recognise
from mdflow.data.curation.curate import Rules, curate_all
from mdflow.data.curation.curated import PAIRS_FILE, extract, require_apart
from mdflow.data.datasets._inner_folders import part_at
from mdflow.data.decoding.pixels import write_bytes
from mdflow.data.reading.clips import clips_of
from mdflow.errors import InputError
from mdflow.inference.outputs.results import make_folder

FOOTAGE = ("video", "frames")  # of mdflow.data.DATASETS: what is curated


class _Start(Protocol):
    """What is to be done with a run that is there already."""

    @property
    def resume(self) -> bool: ...

    @property
    def overwrite(self) -> bool: ...


def divided(sources: list[str]) -> tuple[list[Path], list[str]]:
    """The clips to curate, and the data sets, which are used as they are."""
    sets = [source for source in sources if is_set(source)]
    return [clip for source in sources if source not in sets for clip in clips_of(Path(source))], sets


def is_set(source: str) -> bool:
    """Whether a source is no footage to curate: a data set by its layout, its name, or with options."""
    path = Path(source)
    if not path.exists():
        return "?" in source or source.partition("=")[0] in DATASETS
    if known_layout(path) == "frames" and part_at(path) and not recognise(path).startswith("kitti20"):
        return False  # stored runs have curated a set's scene as any other frames
    return (recognise(path) if path.is_dir() else known_layout(path)) not in FOOTAGE


def curated_once(clips: list[Path], folder: Path, arguments: _Start) -> list[list[str]]:
    """Curate the clips into `folder` unless an earlier start did; a row of the report for each clip."""
    record, names = folder / "clips.json", [str(clip) for clip in clips]
    anew = arguments.overwrite and not arguments.resume
    if anew or not (folder / PAIRS_FILE).exists():
        require_apart(folder, clips)
        refuse_clips_in(folder, clips)
        curations = curate_all(clips, Rules())
        if record.exists():
            shutil.rmtree(folder)
        make_folder(folder)
        write_bytes(record, json.dumps(names).encode())
        extract(curations, folder)
    elif not record.exists() or json.loads(record.read_text(encoding="utf-8")) != names:
        raise InputError(f"'{folder}' was curated from other clips; to resume, repeat the original command.")
    reports = [json.loads(path.read_text(encoding="utf-8")) for path in folder.glob("*.json")]
    found = {report["source"]: report for report in reports if "source" in report}
    return [curation_row(name, found.get(name)) for name in names]


def refuse_clips_in(folder: Path, clips: list[Path]) -> None:
    """Raise InputError for a clip in the folder, which is removed where an adaptation starts anew."""
    inside = [clip for clip in clips if clip.resolve().is_relative_to(folder.resolve())]
    if inside:
        raise InputError(f"'{inside[0]}' is inside '{folder}', where curated frames are written; choose another -o.")


def curation_row(name: str, report: dict[str, Any] | None) -> list[str]:
    """What curation kept of a clip."""
    if report is None:
        return [name, "", "0", "all of it: no usable pairs"]
    reasons = ", ".join(f"{count} {reason}" for reason, count in sorted(report["counts"].items())) or "nothing"
    return [name, str(report["length"]), str(report["pair_count"]), reasons]
