"""Folders of frames, with no labels."""

import logging
import re
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path

import numpy as np

from mdflow.data.datasets.files import FileDataset, PairFiles
from mdflow.data.datasets.folders import folders_below, list_folders, list_images, require_folder
from mdflow.data.decoding.levels import say_once
from mdflow.data.decoding.stacks import STACK_SUFFIXES, Stack
from mdflow.data.decoding.video import Video
from mdflow.data.sequences.beside import is_beside
from mdflow.data.sequences.films import Film, Films, arrange, listed
from mdflow.data.sequences.paired import Pair, as_pairs, counterparts, paired, unrelated_among
from mdflow.data.sequences.stills import ImageFiles
from mdflow.errors import InputError
from mdflow.system.paths import at_home

DEEPEST = 4  # folders below the one given

log = logging.getLogger(__name__)


class Frames(FileDataset):
    """Frames `step` apart, of the films in one folder of images or in each folder in a folder (sequences/films.py).

    Images and folders that are no frames are listed in `beside`, and said.
    """

    name = "frames"
    expected = "a folder of two or more images of one size, or of folders of images"

    def __init__(self, root: Path | str, step: int = 1):
        root = require_folder(at_home(root), self.expected)
        if step < 1:
            raise InputError(f"The step between the frames of {root} is {step}; expected 1 or more.")
        folders, passed_over = clip_folders(root) if self.recognises(root) else (frames_below(root), [])
        found = {folder: arrange(list_images(folder)) for folder in folders}
        pairs = [
            PairFiles(f"{clip_name(root, image1.parent)}/{image1.stem}", image1, image2)
            for image1, image2 in _pairs_of(root, [film for films in found.values() for film in films.films], step)
        ]
        self.beside = [*passed_over, *(image for films in found.values() for image in films.left_out)]
        if self.beside:
            log.warning("%s: left out %s, which do not look like video frames.", root, listed(self.beside))
        super().__init__(root, pairs)
        self.sequences = {folder: ImageFiles(films.images) for folder, films in found.items()}
        for sequence in self.sequences.values():
            sequence.look_ahead()

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether the folder looks like this dataset."""
        return bool(list_images(root)) or any(list_images(folder) for folder in list_folders(root))

    @staticmethod
    def lies_below(root: Path) -> bool:
        """Whether there are folders of frames further down."""
        return bool(frames_below(root))


def _pairs_of(root: Path, films: list[Film], step: int) -> list[Pair]:
    """The pairs of all sequences, with a sentence for whatever is not plain video."""
    twos = list(paired(films))
    pairs = [pair for two in twos for pair in counterparts(*two)]
    if pairs:
        say_once(f"{root} holds pairs, not videos: {_in_words(root, pairs[0])} are read as one, and so on.")
    taken = {film.images[0] for two in twos for film in two}
    videos = [film for film in films if film.images[0] not in taken]
    gaps = [pair for film in videos for pair in sorted(set(pairwise(film.images)) - set(film.pairs()))]
    if gaps:
        say_once(f"{root}: no pair crosses {len(gaps)} gap(s), such as that between {_in_words(root, gaps[0])}.")
    following = [pair for film in videos for pair in film.pairs(step)]
    if example := unrelated_among(following):
        say_once(
            f"{root}: {_in_words(root, example)} and others are paired by their names, but look unrelated; "
            "if they are, give each video or pair a folder of its own."
        )
    return pairs + following


def films_in(folders: Sequence[Path]) -> Films:
    """The films in some folders, where first and second frames that are named as two videos make pairs."""
    found = [arrange(list_images(folder)) for folder in folders]
    films = [film for one in found for film in one.films]
    return as_pairs(Films(films, [image for one in found for image in one.left_out]))


def refuse_paired(folders: Sequence[Path]) -> None:
    """Raise InputError where folders that are about to be read as a video each hold first and second frames."""
    for two in paired([film for folder in folders for film in arrange(list_images(folder)).films]):
        one, other = counterparts(*two)[0]
        if one.parent != other.parent:
            raise InputError(
                f"{one} and {other} are a pair, so their folders are no videos. Put both into one folder as 1_a and "
                "1_b, and so on; or give `predict` or --data a folder that holds only these two folders."
            )


def _in_words(root: Path, pair: Pair) -> str:
    return " and ".join(image.relative_to(root).as_posix() for image in pair)


def clip_folders(root: Path) -> tuple[list[Path], list[Path]]:
    """The folders whose images are frames: the root or those in it; and what lies beside them and is left out.

    Numbered images are frames. Beside folders with more of them, and without numbers, pictures are covers.
    """
    images, clips = list_images(root), folders_of_frames(root)
    covers = {clip.name.casefold() for clip in clips}
    numbered = [image for image in images if image.stem.casefold() not in covers and re.search(r"\d", image.stem)]
    longest = max((len(list_images(clip)) for clip in clips), default=0)
    if longest < 2 or (len(numbered) > 1 and len(numbered) >= longest):
        return [root], []
    labels = [folder for folder in list_folders(root) if folder not in clips and list_images(folder)]
    return clips, [*images, *labels]


def folders_of_frames(root: Path) -> list[Path]:
    """The folders with images in a folder, but for those of masks and the like beside others."""
    folders = [folder for folder in list_folders(root) if list_images(folder)]
    return [folder for folder in folders if not is_beside(folder.name)] or folders


def frames_below(root: Path) -> list[Path]:
    """The folders with two images or more in all folders below, but for masks and the like."""
    folders = [folder for folder in folders_below(root, DEEPEST) if len(list_images(folder)) > 1]
    return [folder for folder in folders if not any(is_beside(part) for part in folder.relative_to(root).parts)]


def clip_name(root: Path, folder: Path) -> str:
    """What the frames of a folder are named after: the folder, with those between it and the root."""
    return folder.name if folder == root else folder.relative_to(root).as_posix()


class FrameFolder(ImageFiles):
    """The images of one folder by number, as a Video gives its frames."""

    def __init__(self, path: Path):
        self.path, self.films = path, films_in([path])
        super().__init__(self.films.images)
        if not self.paths:
            raise InputError(f"{path} holds no image; expected a folder of frames.")

    def close(self) -> None:
        """Nothing stays open."""

    @property
    def seconds(self) -> np.ndarray:
        """The time of each frame: files have none, so one second each, and a long pause between films."""
        return np.array(self.films.places, dtype=float)

    def notes(self) -> list[str]:
        """What a person should know about the clip."""
        return self.films.notes


def open_clip(path: Path) -> Video | Stack | FrameFolder:
    """The frames of a video, a TIFF stack or a folder, by number."""
    return FrameFolder(path) if path.is_dir() else Stack(path) if path.suffix.lower() in STACK_SUFFIXES else Video(path)
