"""The weights that the former command `mdflow adapt` left in its folder, and which of them a speed takes."""

from pathlib import Path

RESULT = "network.safetensors"  # the network for use without a speed, and for export
SPEEDS = "speeds"  # the folder of LadderFlow's weights, each file with those of its refiner
# A speed without a file of its own takes that of one which sees the frames at a like size.
LEARNED_AT = {"fastest": "fast", "fast": "fast", "balanced": "balanced", "best": "balanced"}


def is_run(checkpoint: Path | str | None) -> bool:
    """Whether it is the folder of a finished adaptation."""
    return checkpoint is not None and (Path(checkpoint) / RESULT).is_file()


def speed_file(run: Path, speed: str) -> Path:
    """Where a run has the LadderFlow that it has adapted at a speed."""
    return run / SPEEDS / f"{speed}.safetensors"


def file_at(checkpoint: Path, speed: str) -> Path:
    """A file itself; of a run's folder the LadderFlow that it has adapted for a speed, or else its plain network."""
    if not is_run(checkpoint):
        return checkpoint
    files = (speed_file(checkpoint, name) for name in (speed, LEARNED_AT[speed]))
    return next((file for file in files if file.is_file()), checkpoint / RESULT)
