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
    """Where LadderFlow's weights for a speed are, if the run has made such."""
    own = _own_file(run, speed)
    return own if own.is_file() else _own_file(run, LEARNED_AT.get(speed, speed))


def _own_file(run: Path, speed: str) -> Path:
    return run / SPEEDS / f"{speed}.safetensors"


def file_at(checkpoint: Path, speed: str, usual: str) -> Path:
    """A file itself; of a run the one for a speed whose network would be `usual` without a checkpoint."""
    if not is_run(checkpoint):
        return checkpoint
    own = speed_file(checkpoint, speed)
    return own if usual == "ladderflow" and own.is_file() else checkpoint / RESULT
