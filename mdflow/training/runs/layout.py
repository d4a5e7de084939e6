"""The names of a run's files, and how a run takes over those that its record does not prove."""

import hashlib
import re
from pathlib import Path

from mdflow.system.ownership import Layout, OutputFolder
from mdflow.training.runs.resuming import FINGERPRINTS, LABELS

DIGEST = 32  # bytes of the SHA-256 that a checkpoint begins with
EVENTS_SUFFIX = ".mdflow"  # tells a run's TensorBoard files from those of other programs
REPORT = ("report.html", "before_after.png", "completed.png")
REPORT_PICTURES = "report_pictures"  # the folder of those that report.html shows
RESULTS = ("network.safetensors", "teacher.safetensors", "student.safetensors", *REPORT)
LOGS = ("config.yaml", "plan.yaml", "metrics.jsonl", "left_out.txt", FINGERPRINTS)
RUN = Layout("run", taken=("checkpoints/*",))

_STAGE = r"(pretrain|supervise|qat|round\d+_(teacher|student))"
_LAST = rf"checkpoints/last_{_STAGE}(\.previous\d*)?"
STATE = (
    rf"{_LAST}|checkpoints/(best|good|kept|refused)_{_STAGE}\.safetensors"
    r"|checkpoints/(start_(network|teacher|student)\.safetensors|start_held_out\.npz|start_plan\.yaml|clock\.json)"
)
PICTURES = rf"panels/{_STAGE}_\d{{7,}}\.png|bad_batches/{_STAGE}_\d{{7,}}_0\.safetensors|{REPORT_PICTURES}/\d+\.jpg"


def files_named(run: Path, names: str) -> list[Path]:
    """The files in a run's folders of checkpoints, pictures and batches whose paths match a regular expression."""
    folders = "checkpoints", "panels", "bad_batches", REPORT_PICTURES
    found = (file for folder in folders for file in run.glob(f"{folder}/*"))
    return sorted(file for file in found if re.fullmatch(names, file.relative_to(run).as_posix()))


def is_whole(checkpoint: bytes) -> bool:
    """Whether the content of a checkpoint fits its checksum."""
    return hashlib.sha256(checkpoint[DIGEST:]).digest() == checkpoint[:DIGEST]


def is_overwriting(output: OutputFolder) -> bool:
    """Whether the folder's results are all older than its run, which has begun by --overwrite and will replace them."""
    start = output.path / FINGERPRINTS  # a run writes it once, before all else
    results = [file for name in RESULTS if (file := output.path / name).exists()]
    return output.owns(start) and all(file.stat().st_mtime_ns < start.stat().st_mtime_ns for file in results)


def take_over(output: OutputFolder) -> None:
    """Enter into the record what a resumed run goes on with, if a checkpoint shows that the folder is a run's.

    That is its settings, logs and checkpoints, which may have been mended or damaged. If the record proves no
    checkpoint, as in a copy or in a run of an earlier release, it is the rest of its state too. It is never a result.
    The pseudo-labels that runs up to release 0.8.0 kept on disk are removed.
    """
    run = output.path
    checkpoints = files_named(run, _LAST)
    is_proven = any(map(output.owns, checkpoints)) or output.owns(run / "metrics.jsonl")
    if not checkpoints:
        is_young = output.owns(run / "config.yaml") and (
            is_overwriting(output) or not any((run / name).exists() for name in RESULTS)
        )
        if is_young and (metrics := run / "metrics.jsonl") in output.listed() and metrics.is_file():
            output.enter(metrics)  # a kill may have come between a line of it and its entry
        return
    if not (is_proven or any(is_whole(one.read_bytes()) for one in checkpoints if one.is_file())):
        return
    for folder in filter(Path.is_dir, run.glob(f"{LABELS}/round*")):  # today's pseudo-labels lie in memory
        with OutputFolder(folder, RUN) as cache:
            for file in [] if is_proven else folder.iterdir():
                if re.fullmatch(r"\d+\.(pair|head)", file.name):
                    cache.enter(file)
            cache.remove(cache.files())
    files = [] if is_proven else files_named(run, f"{STATE}|{PICTURES}")
    files += [*run.glob(f"events.out.tfevents.*{EVENTS_SUFFIX}"), *checkpoints, *(run / name for name in LOGS)]
    for file in filter(Path.is_file, files):
        output.enter(file)
