"""Which files in a folder are a run's."""

from mdflow.migrations.outputs import run_files
from mdflow.system.ownership import Layout

EVENTS_SUFFIX = ".mdflow"  # tells a run's TensorBoard files from those of other programs
REPORT = ("report.html", "before_after.png", "completed.png")
RESULTS = ("network.safetensors", "teacher.safetensors", "student.safetensors", *REPORT)
LOGS = ("config.yaml", "plan.yaml", "metrics.jsonl", "left_out.txt", ".fingerprints.json")

RUN = Layout(
    "run",
    run_files,
    taken=("checkpoints/*",),
    unrecorded=(
        f"events.out.tfevents.*{EVENTS_SUFFIX}",
        "label_cache/round*/[0-9]*.pair",
        "label_cache/round*/[0-9]*.head",
        "bad_batches/*_[0-9]*_[0-9]*.safetensors",
    ),
)
