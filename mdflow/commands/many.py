"""`mdflow predict` of many clips: each into a folder of its own, and the same command goes on where it was stopped."""

import errno
import hashlib
import json
import os
from collections.abc import Callable, Mapping
from pathlib import Path

from tqdm import tqdm

from mdflow.commands.predictor import require_empty_folder
from mdflow.commands.waiting import Waiting
from mdflow.data.datasets.files import list_images
from mdflow.data.reading.footage import Footage
from mdflow.errors import InputError
from mdflow.inference.outputs.disk import DiskUse
from mdflow.migrations.outputs import CLIPS, read_clips
from mdflow.system.ownership import OutputFolder
from mdflow.system.storage import NoRoom, write_whole, writing

NO_PLACE = {errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EROFS, errno.EACCES, errno.EPERM}
"""What the system says of a disk or folder where no other clip's results will go either."""


def each_clip(
    clips: dict[str, Path],
    disk: DiskUse,
    settings: Mapping[str, object],
    waiting: Waiting,
    work: Callable[[Footage, Path], int],
) -> None:
    """Let `work` write the results of each clip into the folder of its name, and print what was written and left out.

    `work` takes the clip and the folder, and returns the number of pairs. Finished clips are not done again; one that
    cannot be read is named and left out. Raises InputError if that is so for all, if the folder holds something else or
    the results of other settings, or if the disk is too small.
    """
    folder, out = disk.folder, disk.folder.path
    finished = {} if disk.overwrite else finished_clips(folder, settings)
    to_do = {name: clip for name, clip in clips.items() if not is_unchanged(name, clip, finished, out)}
    waiting.measure(list(to_do.values()))
    left_out, pairs, has_begun = [], 0, False
    for name, clip in tqdm(to_do.items(), total=len(clips), initial=len(clips) - len(to_do), unit="clip", leave=False):
        try:
            pixels, content = waiting.pixels, content_of(clip)
            footage = waiting.take(clip)
            if not has_begun:  # not before a clip has opened, since it may remove earlier results
                disk.before_first_pair(pixels)
                if not finished:
                    write_whole(out / CLIPS, json.dumps(settings, default=str).encode())
                has_begun = True
            if name in finished:
                note(out, clip=name, content="")  # the clip has changed, so its results go
            folder.claim(out / name / folder.record.name)
            count = work(footage, out / name)
        except InputError as error:
            if isinstance(error, NoRoom) or getattr(error.__cause__, "errno", None) in NO_PLACE:
                raise
            left_out.append(str(error))
            tqdm.write(f"Left out: {error}")
        else:
            pairs += count
            note(out, clip=name, pairs=count, content=content)
    if len(left_out) == len(clips):
        raise InputError(left_out[0] if len(clips) == 1 else f"None of {len(clips)} clips can be used.")
    notes = [f"{len(clips) - len(to_do)} were finished before"] if len(to_do) < len(clips) else []
    notes += [f"{len(left_out)} left out"] if left_out else []
    done = len(to_do) - len(left_out)
    print(f"Wrote the flow of {pairs} pair(s) of {done} clip(s) to {out}{''.join(f', {one}' for one in notes)}.")


def finished_clips(folder: OutputFolder, settings: Mapping[str, object]) -> dict[str, str | None]:
    """The content of each clip that was finished in the folder; None where an earlier release has not noted it."""
    lines = read_clips(folder.path)
    if not lines:
        require_empty_folder(folder.path, overwrite=False)
        return {}
    finished = {line["clip"]: line.get("content") for line in lines[1:] if "clip" in line}
    now = json.loads(json.dumps(settings, default=str))
    changed = [name for name, value in now.items() if lines[0].get(name, value) != value]
    if changed and finished:
        raise InputError(
            f"'{folder.path}' contains results of other settings ({', '.join(changed)}); repeat the original command "
            "to continue, choose another -o, or use --overwrite."
        )
    return finished


def is_unchanged(name: str, clip: Path, finished: Mapping[str, str | None], out: Path) -> bool:
    """Whether a clip was finished with the content that it has now. An earlier release's clip is taken as it is."""
    if name in finished and finished[name] is None:
        note(out, clip=name, content=content_of(clip))
        return True
    return name in finished and finished[name] == content_of(clip)


def note(out: Path, **line: object) -> None:
    """Append to the list of clips. A line begins with its line break, so that half a line spoils no later one."""
    with writing(out / CLIPS), (out / CLIPS).open("a", encoding="utf-8") as file:
        file.write(f"\n{json.dumps(line)}")


def files_of(clip: Path) -> list[Path]:
    """A clip's file, or its frames."""
    return list_images(clip) if clip.is_dir() else [clip]


def content_of(clip: Path) -> str:
    """A hash of a file, or of the frames in a folder with their names."""
    whole = hashlib.sha256()
    for path in files_of(clip):
        whole.update(os.fsencode(path.relative_to(clip)))
        if os.access(path, os.R_OK):
            with path.open("rb") as file:
                whole.update(hashlib.file_digest(file, "sha256").digest())
    return whole.hexdigest()[:32]
