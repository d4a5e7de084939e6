"""The images, videos and folders in a folder, in natural order, without what systems and mdflow left there."""

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from mdflow.data.datasets.written import is_written_folder, is_written_image
from mdflow.data.decoding.containers import is_still
from mdflow.data.decoding.endings import IMAGE_SUFFIXES, VIDEO_SUFFIXES
from mdflow.data.limits import folder_entries
from mdflow.errors import InputError

OF_SYSTEMS = {"__macosx", "@eadir", "thumbs.db", "ehthumbs.db", "desktop.ini", "$recycle.bin"}
"""What macOS, Windows and network disks leave in folders and archives, in lower case; they hide the rest."""

MOST_FOLDERS = 10000  # that are looked through for data


def natural(path: Path) -> list:
    """Sort key that puts frame10 after frame9."""
    return [int(part) if part.isdecimal() else part for part in re.split(r"(\d+)", path.name)]


def list_images(folder: Path) -> list[Path]:
    """The images of a folder, in natural order."""
    return sorted((path for path in entries(folder) if is_image(path) and not is_written_image(path)), key=natural)


def is_image(path: Path) -> bool:
    """Whether a file is an image by its ending; a GIF, if it holds one picture."""
    return path.suffix.lower() in IMAGE_SUFFIXES or is_still(path)


def is_film(path: Path) -> bool:
    """Whether a file is a video by its ending; a GIF, if it holds several pictures."""
    return path.suffix.lower() in VIDEO_SUFFIXES and not is_still(path)


def successive(images: list[Path]) -> list[tuple[Path, Path]]:
    """Each image with the one whose name is the same but for a last number that is larger by one.

    A sequence may lack a frame: its neighbours are no pair, and the label between them is of another.
    """
    ends = [re.fullmatch(r"(.*?)(\d+)", image.stem) for image in images]
    named = {(end[1], int(end[2])): image for end, image in zip(ends, images, strict=True) if end}
    return [(image, named[text, number + 1]) for (text, number), image in named.items() if (text, number + 1) in named]


def list_folders(folder: Path) -> list[Path]:
    """The folders in a folder, in natural order, but for mdflow's results; none if it cannot be looked into."""
    return [path for path in all_folders(folder) if not is_written_folder(path)]


def all_folders(folder: Path) -> list[Path]:
    """As `list_folders`, with mdflow's results."""
    try:
        folders = [folder / entry.name for entry in folder_entries(folder) if entry.is_dir()]
    except FileNotFoundError, NotADirectoryError, PermissionError:
        return []
    return sorted((path for path in folders if not of_system(path)), key=natural)


def folders_below(folder: Path, deepest: int) -> Iterator[Path]:
    """The folders in a folder and in those, the nearest first, down to a depth; MOST_FOLDERS of them at most."""
    level, left = [folder], MOST_FOLDERS
    for _ in range(deepest):
        level = [inner for outer in level for inner in list_folders(outer)][:left]
        left -= len(level)
        yield from level


def entries(folder: Path) -> list[Path]:
    """What people put into a folder; nothing if it does not exist or is not ours to look into."""
    try:
        found = folder_entries(folder) if folder.is_dir() else []
    except PermissionError:
        return []
    return [folder / entry.name for entry in found if not of_system(entry)]


def of_system(path: Path | os.DirEntry[str]) -> bool:
    """Whether a file or folder is hidden (.DS_Store, ._frame.png) or one that a system leaves for itself."""
    return path.name.startswith(".") or path.name.lower() in OF_SYSTEMS


def require_folder(path: Path, expected: str) -> Path:
    """The path, or InputError that says what was expected there."""
    if not path.is_dir():
        raise InputError(f"{path} is not a folder; expected {expected}.")
    return path


def if_there(path: Path) -> Path | None:
    """The path when it exists: labels are optional."""
    return path if path.exists() else None


def image_at(folder: Path, stem: str) -> Path:
    """The image of that name in whatever format it is; as .png where there is none, for the sentence that says so."""
    found = (folder / f"{stem}{suffix}" for suffix in IMAGE_SUFFIXES)
    return next((path for path in found if path.exists()), folder / f"{stem}.png")


def first_there(folder: Path, names: Sequence[str]) -> str:
    """The first of the names that a folder in it has, or else the first name."""
    return next((name for name in names if (folder / name).is_dir()), names[0])
