"""`mdflow predict` of many clips: each into a folder of its own, and the same command goes on where it was stopped."""

import errno
import json
from collections.abc import Callable
from pathlib import Path

from tqdm import tqdm

from mdflow.commands.predictor import require_empty_folder
from mdflow.errors import InputError
from mdflow.system.storage import writing

RECORD = "clips.jsonl"
"""The file in the folder of all results that has the settings, and a line for each clip that is finished."""

NO_PLACE = {errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EACCES, errno.EPERM}
"""What the system says of a disk or folder where no other clip's results will go either."""


def each_clip(
    clips: dict[str, Path],
    out: Path,
    settings: dict[str, object],
    overwrite: bool,
    work: Callable[[Path, Path], int],
    _ahead: Callable[[list[Path]], object] = len,
) -> None:
    """Let `work` write the results of each clip into the folder of its name, and print what was written and left out.

    `work` takes the clip and the folder, and returns the number of pairs. Clips that are finished by the record are
    not done again; one that cannot be read is named and left out. Raises InputError if that is so for all, if the
    folder holds something else, or the results of other settings. `_ahead` first gets the clips that are to do.
    """
    finished = begin(out, settings, overwrite)
    _ahead([clip for name, clip in clips.items() if name not in finished])
    left_out, pairs = [], 0
    with (out / RECORD).open("a", encoding="utf-8") as record, tqdm(total=len(clips), unit="clip", leave=False) as bar:
        for name, clip in clips.items():
            if name not in finished:
                try:
                    count = work(clip, out / name)
                except InputError as error:
                    if isinstance(error.__cause__, OSError) and error.__cause__.errno in NO_PLACE:
                        raise
                    left_out.append(str(error))
                    tqdm.write(f"Left out: {error}")
                else:
                    pairs += count
                    with writing(out / RECORD):
                        record.write(json.dumps({"clip": name, "pairs": count}) + "\n")
                        record.flush()
            bar.update()
    if len(left_out) == len(clips):
        raise InputError(left_out[0] if len(clips) == 1 else f"None of {len(clips)} clips can be used.")
    before = len(finished.intersection(clips))
    notes = [f"{before} were finished before"] if before else []
    notes += [f"{len(left_out)} left out"] if left_out else []
    done = len(clips) - len(left_out) - before
    print(f"Wrote the flow of {pairs} pair(s) of {done} clip(s) to {out}{''.join(f', {note}' for note in notes)}.")


def begin(out: Path, settings: dict[str, object], overwrite: bool) -> set[str]:
    """The clips that are finished in the folder, which is made if it is not there."""
    record = out / RECORD
    settings = json.loads(json.dumps(settings, default=str))
    if record.is_file() and not overwrite:
        lines = read_record(record)
        if lines and lines[0] == settings:
            return {line["clip"] for line in lines[1:] if "clip" in line}
        raise InputError(
            f"'{out}' contains results of other settings; repeat the original command to "
            "continue, choose another -o, or use --overwrite."
        )
    require_empty_folder(out, overwrite)
    with writing(record):
        record.write_text(json.dumps(settings) + "\n", encoding="utf-8")
    return set()


def read_record(path: Path) -> list[dict[str, object]]:
    """The lines of a record, but for one that was not written to its end."""
    lines = []
    for line in path.read_text(encoding="utf-8-sig", errors="replace").splitlines():
        try:
            lines.append(json.loads(line))
        except ValueError:
            continue
    return [line for line in lines if isinstance(line, dict)]
