"""Folders of mixed footage: which frames count beside videos, and a sentence for what is not taken."""

import re
from collections.abc import Iterable
from pathlib import Path

from mdflow.data.datasets.folders import all_folders, entries, folders_below, is_film, list_folders, list_images
from mdflow.data.datasets.written import PREDICTED, has_flow_pictures, is_written_folder
from mdflow.data.decoding.levels import say_once
from mdflow.data.decoding.stacks import is_stack
from mdflow.data.sequences.beside import WORDS, is_beside
from mdflow.data.sequences.films import listed

DEEPEST = 4  # folders below the one given
MAPS = ("confidence", "confidence_backward")  # as depth cameras and `mdflow predict` write them


def is_predicted(path: Path) -> bool:
    """Whether a file or folder is a result of `mdflow predict`, also where that wrote among other files."""
    return path.stem in PREDICTED and has_flow_pictures(path.parent)


def is_footage(folder: Path) -> bool:
    """Whether a folder is no result, and no word of its name is one for previews, masks and the like."""
    return not (is_beside(folder.name) or folder.name in MAPS or is_predicted(folder))


def has_frames(folder: Path) -> bool:
    """Whether a folder has numbered images that are neither stacks nor the posters of its videos."""
    films = {path.stem for path in entries(folder) if is_film(path)}
    images = [image for image in list_images(folder) if image.stem not in films and re.search(r"\d", image.stem)]
    return len(images) > 1 and not is_stack(images[0])


def frames_beside_videos(root: Path) -> list[Path]:
    """The folders of frames in a folder of videos."""
    return [folder for folder in list_folders(root) if is_footage(folder) and has_frames(folder)]


def say_left_out(root: Path, taken: Iterable[Path]) -> None:
    """Name the videos and folders of frames in and below a folder that are not among the clips taken.

    What is called just `masks`, `depth` or the like needs no word; `small_room` and `flow_cell` may well be video.
    """
    clips, folders = set(taken), [root, *folders_below(root, DEEPEST)]
    found = [folder for folder in folders if folder not in clips and has_frames(folder)]
    found += [path for folder in folders for path in entries(folder) if is_film(path) and path not in clips]
    found = [path for path in found if path == root or not (path.stem.casefold() in WORDS or is_predicted(path))]
    names = ["its own frames" if path == root else path.relative_to(root).as_posix() for path in found]
    if names:
        say_once(f"{root}: left out {listed(sorted(names))}, beside other video; give such clips by themselves.")
    say_written(root)


def say_written(root: Path) -> None:
    """Name the folders in and below a folder that are skipped because mdflow wrote them."""
    inner = (path for folder in (root, *folders_below(root, DEEPEST)) for path in all_folders(folder))
    if names := [path.relative_to(root).as_posix() for path in inner if is_written_folder(path)]:
        say_once(f"{root}: left out {listed(names)}, which mdflow wrote; to read such a folder, give it by itself.")
