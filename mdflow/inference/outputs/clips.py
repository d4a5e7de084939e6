"""`mdflow predict` of many clips: each into a folder of its own, and the same command goes on where it was stopped."""

import errno
import hashlib
import json
import os
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tqdm import tqdm

from mdflow.data.datasets.folders import list_images
from mdflow.data.reading.footage import Footage, open_footage
from mdflow.data.sample import evenly
from mdflow.errors import InputError
from mdflow.inference.outputs.disk import DiskUse, input_files, require_empty_folder
from mdflow.inference.outputs.formats import GRAY, STACK, Outputs
from mdflow.inference.outputs.writing import BESIDE, CLIPS, PREDICTIONS, write_pairs
from mdflow.system.ownership import OutputFolder, Taken, own_folder
from mdflow.system.storage import NoRoom, append_json_lines, json_lines, write_whole

MEASURED = 100  # clips that are opened before the first pair; the others count as their mean
NO_PLACE = {errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EROFS, errno.EACCES, errno.EPERM}
"""What the system says of a disk or folder where no other clip's results will go either."""

type Line = dict[str, Any]  # of the list of clips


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
        with own_folder(out, PREDICTIONS if overwrite else BESIDE, overwrite, {}, inputs) as folder:
            is_proven = folder.owns(out / CLIPS)
            finished = {} if overwrite else _finished_clips(folder, self.settings)
            trusts = not is_proven and folder.owns(out / CLIPS)
            to_do = {name: clip for name, clip in self.paths.items() if not self._is_done(name, finished, folder)}
            for name in to_do.keys() if overwrite else to_do.keys() & finished:
                _require_unchanged(out / name)
            pairs, left_out = self._write_each(to_do, finished, folder, trusts)
            if len(left_out) == (count := len(self.paths)):
                raise InputError(left_out[0] if count == 1 else f"None of {count} clips can be used.")
        notes = f", {count - len(to_do)} were finished before" if len(to_do) < count else ""
        notes += f", {len(left_out)} left out" if left_out else ""
        return f"Wrote the flow of {pairs} pair(s) of {len(to_do) - len(left_out)} clip(s) to {out}{notes}."

    def _is_done(self, name: str, finished: Mapping[str, Line], folder: OutputFolder) -> bool:
        """Whether a clip was finished with the content that it has now, and its results are still there."""
        if name not in finished or not _has_results(folder.path / name, finished[name], self.outputs.format):
            return False
        content = content_of(self.paths[name])
        if "content" not in finished[name]:  # an earlier release's clip is taken as it is
            _note(folder, finished[name] | {"content": content})
        return bool(finished[name].get("content", content) == content)

    def _write_each(
        self, to_do: dict[str, Path], finished: Mapping[str, Line], folder: OutputFolder, trusts: bool
    ) -> tuple[int, list[str]]:
        """The number of pairs, and why clips were left out.

        `trusts`: only the list of clips shows what was stopped here, so the clip at which it stopped is written again.
        """
        out, total, waiting = folder.path, len(self.paths), self._pixels(list(to_do.values()))
        left_out, pairs, has_begun = [], 0, False
        for name, clip in tqdm(to_do.items(), total=total, initial=total - len(to_do), unit="clip", leave=False):
            try:
                pixels, content, later = waiting.pop(clip, 0), content_of(clip), 0.0
                self.choose(footage := self.opened.pop(clip, None) or open_footage([clip]))
                if not has_begun:
                    later = sum(waiting.values())  # once: a later clip's first pair need not be like the others
                    DiskUse(folder, self.outputs.format, self.outputs.both).before_first_pair(pixels + later)
                    if not finished:
                        write_whole(out / CLIPS, json.dumps(self.settings, default=str).encode())
                    has_begun = True
                if name in finished:
                    _note(folder, {"clip": name, "content": ""})  # until it is finished again
                folder.enter(record := BESIDE.record_in(out / name))
                folder.claim(record)
                with own_folder(out / name, BESIDE, True, self.settings, input_files(footage)) as own:
                    own.trusts = trusts and name not in finished
                    count = write_pairs(footage, self.predictor, self.outputs, own, later, [folder])
            except InputError as error:
                if isinstance(error, NoRoom | Taken) or getattr(error.__cause__, "errno", None) in NO_PLACE:
                    raise
                left_out.append(str(error))
                tqdm.write(f"Left out: {error}")
            else:
                pairs, trusts = pairs + count, trusts and name in finished
                _note(folder, {"clip": name, "pairs": count, "content": content})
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


def _finished_clips(folder: OutputFolder, settings: Mapping[str, object]) -> dict[str, Line]:
    """The last line of each clip that was finished. A list of the same settings is continued, whoever began it."""
    out, file = folder.path, folder.path / CLIPS
    first, *lines = [line for line in (json_lines(file) if file.is_file() else ()) if isinstance(line, dict)] or [{}]
    if not {"format", "network"} <= first.keys():
        require_empty_folder(out, overwrite=False)
        return {}
    before = {"background": "still", "camera_step": True} | first  # these were once noted only if they were given
    finished = {line["clip"]: line for line in lines if "clip" in line}
    now = json.loads(json.dumps(settings, default=str))
    changed = [name for name, value in now.items() if before.get(name, value) != value]
    if changed and finished:
        raise InputError(
            f"'{out}' contains results of other settings ({', '.join(changed)}); repeat the original command "
            "to continue, choose another -o, or use --overwrite."
        )
    if not changed:
        folder.enter(file)
    return finished


def _note(folder: OutputFolder, line: Line) -> None:
    """Append to the list of clips."""
    append_json_lines(folder.path / CLIPS, line)
    folder.enter(folder.path / CLIPS)


def _has_results(path: Path, line: Line, form: str) -> bool:
    """Whether a clip's folder has all the files that its record names, or without a record the flow of its pairs."""
    if BESIDE.record_in(path).exists():
        with OutputFolder(path, BESIDE) as folder:
            return bool(files := folder.listed()) and all(file.exists() for file in files)
    if form in (STACK, "none"):
        return any(path.glob("flow.tif" if form == STACK else "colour*"))
    found = path.glob("flow_y_*.jpg" if form == GRAY else f"flow/**/*.{form}")
    return bool(len(list(found)) >= line.get("pairs", 1))


def _require_unchanged(path: Path) -> None:
    """Raise Taken if the user has changed a result of a clip that is to be done again."""
    if BESIDE.record_in(path).exists():
        with OutputFolder(path, BESIDE) as folder:
            folder.require_free(folder.listed())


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
