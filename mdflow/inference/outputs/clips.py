"""`mdflow predict` of many clips: each into a folder of its own, and the same command goes on where it was stopped."""

import errno
import hashlib
import json
import os
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from tqdm import tqdm

from mdflow.data.datasets.folders import list_images
from mdflow.data.reading.footage import Footage, open_footage
from mdflow.data.sample import evenly
from mdflow.errors import InputError
from mdflow.inference.outputs.disk import DiskUse, input_files, require_empty_folder
from mdflow.inference.outputs.formats import Outputs
from mdflow.inference.outputs.writing import PREDICTIONS, write_pairs
from mdflow.migrations.outputs import CLIPS, read_clips
from mdflow.system.ownership import OutputFolder, append_json_lines, own_folder
from mdflow.system.storage import NoRoom, write_whole

MEASURED = 100  # clips that are opened before the first pair; the others count as their mean
NO_PLACE = {errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EROFS, errno.EACCES, errno.EPERM}
"""What the system says of a disk or folder where no other clip's results will go either."""


@dataclass
class Clips:
    """Clips by the names of their folders. `choose` selects a footage's pairs; the results depend on `settings`."""

    paths: Mapping[str, Path]
    choose: Callable[[Footage], object]
    predictor: Any
    outputs: Outputs
    settings: Mapping[str, object]
    opened: dict[Path, Footage] = field(default_factory=dict)

    def write(self, out: Path, overwrite: bool) -> str:
        """Write the results of each clip that is not finished; gives a sentence on what was written and left out.

        A clip that cannot be read is named and left out. Raises InputError if that is so for all, if the folder holds
        something else or the results of other settings, or if the disk is too small.
        """
        inputs = (file for clip in self.paths.values() for file in _files_of(clip))
        with own_folder(out, PREDICTIONS, overwrite, {}, inputs) as folder:
            finished = {} if overwrite else _finished_clips(out, self.settings)
            to_do = {name: clip for name, clip in self.paths.items() if not _is_unchanged(name, clip, finished, out)}
            pairs, left_out = self._write_each(to_do, finished, folder, overwrite)
            if len(left_out) == (count := len(self.paths)):
                raise InputError(left_out[0] if count == 1 else f"None of {count} clips can be used.")
        notes = f", {count - len(to_do)} were finished before" if len(to_do) < count else ""
        notes += f", {len(left_out)} left out" if left_out else ""
        return f"Wrote the flow of {pairs} pair(s) of {len(to_do) - len(left_out)} clip(s) to {out}{notes}."

    def _write_each(
        self, to_do: dict[str, Path], finished: Mapping[str, object], folder: OutputFolder, overwrite: bool
    ) -> tuple[int, list[str]]:
        """The number of pairs, and why clips were left out."""
        out, total, waiting = folder.path, len(self.paths), self._pixels(list(to_do.values()))
        left_out, pairs, has_begun = [], 0, False
        for name, clip in tqdm(to_do.items(), total=total, initial=total - len(to_do), unit="clip", leave=False):
            try:
                pixels, content, later = waiting.pop(clip, 0), content_of(clip), 0.0
                self.choose(footage := self.opened.pop(clip, None) or open_footage([clip]))
                if not has_begun:  # not before a clip has opened, since it may remove earlier results
                    later = sum(waiting.values())  # once: a later clip's first pair need not be like the others
                    DiskUse(folder, self.outputs.format, self.outputs.both, overwrite).before_first_pair(pixels + later)
                    if not finished:
                        write_whole(out / CLIPS, json.dumps(self.settings, default=str).encode())
                    has_begun = True
                if name in finished:
                    append_json_lines(out / CLIPS, {"clip": name, "content": ""})  # it has changed, so its results go
                folder.claim(out / name / folder.record.name)
                with own_folder(
                    out / name, replace(PREDICTIONS, taken=()), True, self.settings, input_files(footage)
                ) as own:
                    count = write_pairs(footage, self.predictor, self.outputs, own, True, later)
            except InputError as error:
                if isinstance(error, NoRoom) or getattr(error.__cause__, "errno", None) in NO_PLACE:
                    raise
                left_out.append(str(error))
                tqdm.write(f"Left out: {error}")
            else:
                pairs += count
                append_json_lines(out / CLIPS, {"clip": name, "pairs": count, "content": content})
        return pairs, left_out

    def _pixels(self, clips: list[Path]) -> dict[Path, float]:
        """Those of all pairs of each clip, judged by its first frame, for an early refusal if the disk is too small."""
        measured = {clips[place]: 0.0 for place in evenly(len(clips), MEASURED)}
        for clip in measured:
            with suppress(InputError):  # what is wrong with a clip is said when its turn comes
                footage = self.opened[clip] = open_footage([clip])
                try:
                    self.choose(footage)
                    measured[clip] = footage.pair_count * footage.frames[0][..., 0].size
                finally:
                    getattr(footage.frames, "close", lambda: None)()  # a decoder keeps many frames
        return dict.fromkeys(clips, sum(measured.values()) / max(len(measured), 1)) | measured


def _finished_clips(out: Path, settings: Mapping[str, object]) -> dict[str, str | None]:
    """The content of each clip that was finished in the folder; None where an earlier release has not noted it."""
    lines = read_clips(out)
    if not lines:
        require_empty_folder(out, overwrite=False)
        return {}
    finished = {line["clip"]: line.get("content") for line in lines[1:] if "clip" in line}
    now = json.loads(json.dumps(settings, default=str))
    changed = [name for name, value in now.items() if lines[0].get(name, value) != value]
    if changed and finished:
        raise InputError(
            f"'{out}' contains results of other settings ({', '.join(changed)}); repeat the original command "
            "to continue, choose another -o, or use --overwrite."
        )
    return finished


def _is_unchanged(name: str, clip: Path, finished: Mapping[str, str | None], out: Path) -> bool:
    """Whether a clip was finished with the content that it has now. An earlier release's clip is taken as it is."""
    if name in finished and finished[name] is None:
        append_json_lines(out / CLIPS, {"clip": name, "content": content_of(clip)})
        return True
    return name in finished and finished[name] == content_of(clip)


def _files_of(clip: Path) -> list[Path]:
    """A clip's file, or its frames."""
    return list_images(clip) if clip.is_dir() else [clip]


def content_of(clip: Path) -> str:
    """A hash of a file, or of the frames in a folder with their names."""
    whole = hashlib.sha256()
    for path in _files_of(clip):
        whole.update(os.fsencode(path.relative_to(clip)))
        if os.access(path, os.R_OK):
            with path.open("rb") as file:
                whole.update(hashlib.file_digest(file, "sha256").digest())
    return whole.hexdigest()[:32]
