"""Labelled pairs as files that are mapped into memory: all loader workers share one copy, and it outlives a stop."""

import io
import shutil
from collections.abc import Container
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from mdflow.data.sample import Sample
from mdflow.errors import InputError
from mdflow.system.storage import write_whole, writing

PARTS = "flow12", "flow21", "image1", "image2", "valid1", "valid2"  # floats first, which keeps them aligned
PIXEL_BYTES = 24  # of all parts
MOST_BYTES = 16 << 30  # of a cache by default


def room_at(path: Path) -> int:
    """The bytes that labels may take in a folder: half of what is free there without them."""
    there = next(one for one in (path.absolute(), *path.absolute().parents) if one.exists())
    return (shutil.disk_usage(there).free + sum(file.stat().st_size for file in path.glob("*/*.pair"))) // 2


@dataclass(frozen=True)
class LabelCache:
    """The pairs in a folder, by their places in a video."""

    folder: Path

    def __contains__(self, place: int) -> bool:
        return (self.folder / f"{place}.pair").exists()

    def __setitem__(self, place: int, pair: Sample) -> None:
        parts = {name: one for name in PARTS if (one := getattr(pair, name)) is not None}
        kind = np.dtype([(name, one.dtype, one.shape) for name, one in parts.items()])
        np.save(content := io.BytesIO(), np.array([tuple(parts.values())], kind))
        with writing(self.folder):
            self.folder.mkdir(parents=True, exist_ok=True)
        write_whole(self.folder / f"{place}.pair", content.getvalue())

    def __getitem__(self, place: int) -> Sample:
        try:
            record = np.asarray(np.load(self.folder / f"{place}.pair", mmap_mode="c"))
        except (OSError, EOFError, ValueError) as error:
            raise InputError(f"The pseudo-labels in '{self.folder}' are damaged; remove them, and resume.") from error
        return Sample(str(place), **{name: record[name][0] for name in record.dtype.names or ()})

    def keep_only(self, places: Container[int]) -> None:
        """Remove the other pairs; on Windows, one that is still mapped goes the next time."""
        for file in self.folder.glob("[0-9]*.pair"):
            if int(file.stem) not in places:
                with suppress(OSError):
                    file.unlink()
