"""Folders of mixed footage: which frames count beside videos, and a sentence for what is not taken."""

import re
from collections.abc import Iterable
from pathlib import Path

from mdflow.data.datasets.files import entries, folders_below, is_film, list_folders, list_images
from mdflow.data.decoding.levels import say_once
from mdflow.data.decoding.stacks import is_stack
from mdflow.data.sequences.beside import is_beside
from mdflow.data.sequences.films import listed

DEEPEST = 4  # folders below the one given
RESULTS = ("colour", "colour_backward", "figure", "confidence", "confidence_backward")  # of `mdflow predict`


def is_footage(path: Path, root: Path) -> bool:
    """Whether nothing on the way to a path is named as previews, masks and results are."""
    return not any(is_beside(part) or Path(part).stem in RESULTS for part in path.relative_to(root).parts)


def has_frames(folder: Path) -> bool:
    """Whether a folder has numbered images that are neither stacks nor the posters of its videos."""
    films = {path.stem for path in entries(folder) if is_film(path)}
    images = [image for image in list_images(folder) if image.stem not in films and re.search(r"\d", image.stem)]
    return len(images) > 1 and not is_stack(images[0])


def frames_beside_videos(root: Path) -> list[Path]:
    """The folders of frames in a folder of videos."""
    return [folder for folder in list_folders(root) if is_footage(folder, root) and has_frames(folder)]


def say_left_out(root: Path, taken: Iterable[Path]) -> None:
    """Name the videos and folders of frames in and below a folder that are not among the clips taken."""
    clips = set(taken)
    folders = [folder for folder in (root, *folders_below(root, DEEPEST)) if is_footage(folder, root)]
    found = [folder for folder in folders if folder not in clips and has_frames(folder)]
    found += [path for folder in folders for path in entries(folder) if is_film(path) and is_footage(path, root)]
    names = [
        "its own frames" if path == root else path.relative_to(root).as_posix() for path in found if path not in clips
    ]
    if names:
        say_once(f"{root}: left out {listed(sorted(names))}, beside other video; give such clips by themselves.")
