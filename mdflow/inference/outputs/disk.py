"""Whether results may go into a folder, and whether those of `predict` fit its disk."""

import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from mdflow.data.datasets.folders import entries
from mdflow.data.reading.footage import Footage
from mdflow.errors import InputError
from mdflow.system.ownership import OutputFolder
from mdflow.system.storage import amount, require_room

PIXEL_BYTES = {"flo": 8, "npy": 8, "pfm": 12, "tif": 8}  # of the formats without compression
MARGIN = 2  # earlier results stay to the end if the disk has so many times the room that the new ones seem to need


def input_files(footage: Footage) -> list[Path]:
    """The files that a footage is read from, which no result may replace."""
    return list(getattr(footage.frames, "paths", [Path(footage.source)]))


def require_empty_folder(path: Path, overwrite: bool) -> None:
    """Raise InputError if an output folder holds something, unless it is to be overwritten."""
    if not overwrite and entries(path):
        raise InputError(
            f"'{path}' is not empty; use --overwrite to replace mdflow's results in it, or another folder."
        )


@dataclass
class DiskUse:
    """The results of so many `pairs` in a folder; None: nobody knows how many come.

    They are judged by `form`, the flow files' format, and then by the files of the first pair. `later` are the pixels
    of all pairs of the clips after this one. Earlier results, also those of the `outer` folders, are deleted
    if their room is needed, but only once the new ones are known to fit.
    """

    folder: OutputFolder
    form: str
    both: bool
    pairs: int | None = None
    later: float = 0
    outer: Sequence[OutputFolder] = ()
    each: int = 0  # bytes of a pair

    def before_first_pair(self, pixels: float) -> None:
        """Raise NoRoom if flow files of so many pixels cannot fit."""
        directions = 2 if self.both and self.form != "tif" else 1
        self._require(PIXEL_BYTES.get(self.form, 0) * directions * (pixels * (self.pairs or 1) + self.later))

    def after_first_pair(self, pixels: int) -> None:
        """Measure what was written, and raise NoRoom if the other pairs will not fit."""
        self.each = self.folder.size()
        self._require(needed := self.each * ((self.pairs or 1) + self.later / pixels))
        if not self.pairs or MARGIN * needed > shutil.disk_usage(self.folder.path).free:
            for folder in (self.folder, *self.outer):
                folder.delete_earlier()

    def _require(self, needed: float) -> None:
        spare = sum(folder.spare for folder in (self.folder, *self.outer))
        require_room(self.folder.path, needed, self.advice(), self.each + spare)

    def advice(self) -> str:
        """What takes less room."""
        smaller = ["--format png (steps of 1/64 px)", "--format jpg (8 bits)", "--format none (pictures only)"]
        smaller = smaller[{"png": 1, "jpg": 2, "none": 3}.get(self.form, 0) :] or ["--pictures mp4"]
        return f"Give {', '.join(smaller)}, fewer pairs by --every, or -o on another disk."

    def in_words(self) -> str:
        """The size, as a sentence that follows another one; nothing if only a video is written, which is small."""
        if self.each < 100:  # bytes, the header of a video
            return ""
        return f" The files take about {amount(self.each * (self.pairs or 1))}{' a pair' * (not self.pairs)}."
