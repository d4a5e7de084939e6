"""Which files in a folder are a run's."""

import re
from pathlib import Path

from mdflow.system.ownership import Layout

EVENTS_SUFFIX = ".mdflow"  # tells a run's TensorBoard files from those of other programs
REPORT = ("report.html", "before_after.png", "completed.png")
RESULTS = ("network.safetensors", "teacher.safetensors", "student.safetensors", *REPORT)
LOGS = ("config.yaml", "plan.yaml", "metrics.jsonl", "left_out.txt", ".fingerprints.json")

_STAGE = r"(pretrain|supervise|qat|round\d+_(teacher|student))"
_OF_STAGES = re.compile(
    rf"checkpoints/last_{_STAGE}(\.previous\d*)?|checkpoints/(best|good|kept|refused)_{_STAGE}\.safetensors"
    r"|checkpoints/(start|earlier\d+)_(network|teacher|student)\.safetensors"
    r"|checkpoints/(start_held_out\.npz|start_plan\.yaml|clock\.json)"
    rf"|panels/{_STAGE}_\d{{7,}}\.png|events\.out\.tfevents\..*"
)


def files_without_record(path: Path) -> list[Path]:
    """The files of a run by their names, if the folder's config.yaml or fingerprints show that it is one."""
    config = path / "config.yaml"
    keys = re.findall(rb"(?m)^(?:checkpoint|panel)_every:", config.read_bytes()) if config.is_file() else []
    if len(keys) < 2 and not (path / ".fingerprints.json").exists():
        return []
    inner = (file for pattern in ("checkpoints/*", "panels/*", "events.*") for file in path.glob(pattern))
    own = [file for file in inner if _OF_STAGES.fullmatch(file.relative_to(path).as_posix())]
    return own + [path / name for name in (*LOGS, *RESULTS) if (path / name).is_file()]


RUN = Layout(
    "run",
    files_without_record,
    taken=("checkpoints/*",),
    unrecorded=(
        f"events.out.tfevents.*{EVENTS_SUFFIX}",
        "label_cache/round*/[0-9]*.pair",
        "label_cache/round*/[0-9]*.head",
        "bad_batches/*_[0-9]*_[0-9]*.safetensors",
    ),
)
