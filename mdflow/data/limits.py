"""How large an input may be, in every command. The manual states these numbers in docs/data.md."""

import os
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice
from pathlib import Path

import numpy as np

from mdflow.errors import InputError

MOST_PIXELS = 2**27  # of a frame: 16384x8192, four times 8K video
MOST_POINTS = 2_500_000  # of a table: twenty body parts in each frame of an hour
MOST_FILES = 1_000_000  # of a folder: nine hours of frames at 30 a second

TOO_MANY_PIXELS = f"more than the limit of {MOST_PIXELS:,} pixels in a frame"
SHRINK = "shrink it or cut it into parts"

DECODING_BYTES = 12  # for each pixel, which a decoder may take


class NoMemory(InputError, MemoryError):
    """A frame within the limit for which the machine has no room."""


def check_memory(width: int, height: int, source: object) -> None:
    """After a decoder has failed, raise NoMemory if it had no room: OpenCV and FFmpeg then report a damaged file."""
    try:
        np.empty(DECODING_BYTES * width * height, np.uint8)
    except MemoryError as error:
        raise NoMemory(
            f"The machine is out of memory for the {width}x{height} pixels of {source}; "
            "close other programs, or shrink the frames."
        ) from error


def check_pixels(width: int, height: int, source: object) -> None:
    """Raise InputError for a frame of more than MOST_PIXELS."""
    if width * height > MOST_PIXELS:
        raise InputError(f"{source} is {width}x{height}, {TOO_MANY_PIXELS}; {SHRINK}.")


def check_points(count: int, source: object) -> None:
    """Raise InputError for more than MOST_POINTS."""
    if count > MOST_POINTS:
        raise InputError(f"{source} has more than the limit of {MOST_POINTS:,} points; track them in several parts.")


def folder_entries(folder: Path) -> list[os.DirEntry[str]]:
    """The files and folders in a folder; InputError as soon as they are more than MOST_FILES. May raise OSError."""
    with os.scandir(folder) as entries:
        found = list(islice(entries, MOST_FILES + 1))
    if len(found) > MOST_FILES:
        raise InputError(f"{folder} has more than the limit of {MOST_FILES:,} files; divide them into several folders.")
    return found


def files_below(folder: Path) -> Iterator[Path]:
    """The files in a folder and in all below it that can be looked into; InputError for one beyond MOST_FILES."""
    with suppress(OSError):
        for entry in folder_entries(folder):
            yield from files_below(Path(entry)) if entry.is_dir() else [Path(entry)]
