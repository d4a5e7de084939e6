"""Labelled pairs as files that are mapped into memory: all loader workers share one copy, and it outlives a stop."""

import io
import shutil
from collections.abc import Container, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np

from mdflow.data.sample import CompletedSample, Sample
from mdflow.errors import InputError
from mdflow.migrations.runs import migrated_pair
from mdflow.system.storage import write_whole, writing

PARTS = "flow12", "flow21", "image1", "image2", "valid1", "valid2", "added1", "added2"  # floats first, to align
PIXEL_BYTES = 24  # of all parts but the last two, which only completed labels have
HEAD_BYTES = 19  # for each pixel, of the head's file: 18 for frames, flow and weight, and at most 1 for its start
MOST_BYTES = 16 << 30  # of a cache by default


def room_at(path: Path) -> int:
    """The bytes that labels may take in a folder: half of what is free there without them."""
    there = next(one for one in (path.absolute(), *path.absolute().parents) if one.exists())
    labels = *path.glob("*/*.pair"), *path.glob("*/*.head")
    return (shutil.disk_usage(there).free + sum(file.stat().st_size for file in labels)) // 2


@dataclass(frozen=True)
class LabelCache:
    """The pairs in a folder, by their indices in a video. What a refinement head learns of a pair lies beside it."""

    folder: Path

    def __contains__(self, index: int) -> bool:
        return (self.folder / f"{index}.pair").exists()

    def __setitem__(self, index: int, pair: Sample) -> None:
        self.write(f"{index}.pair", {name: one for name in PARTS if (one := getattr(pair, name, None)) is not None})

    def __getitem__(self, index: int) -> Sample:
        parts = migrated_pair(self.read(f"{index}.pair"))
        return (CompletedSample if "added1" in parts else Sample)(str(index), **parts)

    def write(self, name: str, parts: Mapping[str, np.ndarray]) -> None:
        """Store arrays in one file, whose name is an index with a suffix."""
        kind = np.dtype([(key, one.dtype, one.shape) for key, one in parts.items()])
        np.save(content := io.BytesIO(), np.array([tuple(parts.values())], kind))
        with writing(self.folder):
            self.folder.mkdir(parents=True, exist_ok=True)
        write_whole(self.folder / name, content.getvalue())

    def read(self, name: str) -> dict[str, Any]:
        """The arrays that `write` has stored, mapped into memory."""
        try:
            record = np.asarray(np.load(self.folder / name, mmap_mode="c"))
        except (OSError, EOFError, ValueError) as error:
            raise InputError(f"The pseudo-labels in '{self.folder}' are damaged; remove them, and resume.") from error
        return {key: record[key][0] for key in record.dtype.names or ()}

    def files_except(self, indices: Container[int]) -> list[Path]:
        """The files that are named like those of the other pairs."""
        files = *self.folder.glob("*.pair"), *self.folder.glob("*.head")
        return [file for file in files if file.stem.isdecimal() and int(file.stem) not in indices]
