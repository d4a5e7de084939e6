"""A dataset of pairs whose images and labels lie in files: each dataset says where, this reads them."""

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from mdflow.data.datasets.written import is_written_folder, is_written_image
from mdflow.data.decoding.containers import is_still
from mdflow.data.decoding.endings import IMAGE_SUFFIXES, VIDEO_SUFFIXES
from mdflow.data.io import read_flow, read_images, read_mask
from mdflow.data.limits import folder_entries
from mdflow.data.sample import Sample
from mdflow.data.sequences.stills import ImageFiles
from mdflow.errors import InputError

OF_SYSTEMS = {"__macosx", "@eadir", "thumbs.db", "ehthumbs.db", "desktop.ini", "$recycle.bin"}
"""What macOS, Windows and network disks leave in folders and archives, in lower case; they hide the rest."""

MOST_FOLDERS = 10000  # that are looked through for data

NEIGHBOURS = 64  # pairs of one sequence, among which the one before is looked for: more than the frames between two


@dataclass(frozen=True)
class PairFiles:
    """The files of one pair; what the dataset does not have is None.

    occluded and invalid: images, not black where frame 2 does not show the pixel, or its flow is not known.
    matched12: a flow file that is known exactly where frame 2 shows the pixel (KITTI's flow_noc).
    objects1: an image, not black on moving objects. flow_step: flow values per image pixel and axis
    (Spring: 2).
    """

    name: str
    image1: Path
    image2: Path
    flow12: Path | None = None
    flow21: Path | None = None
    occluded1: Path | None = None
    occluded2: Path | None = None
    invalid1: Path | None = None
    invalid2: Path | None = None
    matched12: Path | None = None
    objects1: Path | None = None
    flow_step: int = 1


class FileDataset:
    """Pairs read from files on demand; cheap to pickle, nothing stays open."""

    name: str
    expected: str
    """What the dataset's folders look like, for the error that says so."""
    splits: tuple[str, ...] = ()
    """The usual names of the folders of its splits, the default first."""

    def __init__(self, root: Path, pairs: list[PairFiles]):
        self.root = root
        self.pairs = pairs
        self.sequences: dict[Path, ImageFiles] = {}  # by folder, where all frames of one are read alike
        if not pairs:
            raise InputError(f"{root} has no pair of frames; expected {self.expected}.")

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether the folder looks like this dataset."""
        return any(cls.has_split(root / split) for split in cls.splits)

    @classmethod
    def has_split(cls, folder: Path) -> bool:
        """Whether a folder looks like one of the splits, whatever it is called."""
        return False

    def __len__(self) -> int:
        return len(self.pairs)

    def __getitem__(self, index: int) -> Sample:
        files = self.pairs[index]
        return read_pair(files, self.sequences.get(files.image1.parent))

    def before(self, index: int) -> int | None:
        """The pair whose second frame is the first of this pair."""
        first = self.pairs[index].image1
        near = range(index - 1, max(index - NEIGHBOURS, 0) - 1, -1)
        return next((place for place in near if self.pairs[place].image2 == first), None)


def read_pair(files: PairFiles, sequence: ImageFiles | None = None) -> Sample:
    """Read the images and labels of a pair; InputError when one is damaged or the sizes differ."""
    both = files.image1, files.image2
    image1, image2 = map(sequence.read, both) if sequence else read_images(both)
    if image1.shape != image2.shape:
        raise InputError(
            f"{files.image1} is {size(image1)} and {files.image2} is {size(image2)}: "
            "both frames of a pair must have the same size; keep frames of different sizes in different folders."
        )
    flow12, valid1, fine12 = read_labels(files.flow12, files.invalid1, files, image1)
    flow21, valid2, _ = read_labels(files.flow21, files.invalid2, files, image1)
    visible1 = invert(mask_of(files.occluded1, image1))
    if files.matched12:
        visible1 = read_labels(files.matched12, None, files, image1)[1]
    return Sample(
        name=files.name,
        image1=image1,
        image2=image2,
        flow12=flow12,
        valid1=valid1,
        visible1=visible1,
        flow21=flow21,
        valid2=valid2,
        visible2=invert(mask_of(files.occluded2, image1)),
        foreground1=mask_of(files.objects1, image1),
        fine12=fine12,
    )


def read_labels(
    flow_file: Path | None, invalid_file: Path | None, files: PairFiles, image: np.ndarray
) -> tuple[np.ndarray | None, np.ndarray | None, np.ndarray | None]:
    """Flow and validity at the image's resolution, and the flow at its file's where that is finer."""
    if flow_file is None:
        return None, None, None
    fine, known = read_flow(flow_file)
    flow, valid = fine[:: files.flow_step, :: files.flow_step], known[:: files.flow_step, :: files.flow_step]
    if flow.shape[:2] != image.shape[:2]:
        raise InputError(
            f"{flow_file} has a flow for {size(flow)} pixels and {files.image1} is {size(image)}: "
            "a flow must have the size of its image; check that they belong together."
        )
    if (invalid := mask_of(invalid_file, image)) is not None:
        valid = valid & ~invalid
    if files.flow_step == 1:
        return flow, valid, None
    flow = flow.copy()
    fine[~known] = np.nan
    return flow, valid, fine


def mask_of(path: Path | None, image: np.ndarray) -> np.ndarray | None:
    """The mask in a file, of its image's size."""
    if path is None:
        return None
    mask = read_mask(path)
    if mask.shape != image.shape[:2]:
        raise InputError(f"{path} is {size(mask)}, its image {size(image)}: a mask must have the size of its image.")
    return mask


def invert(mask: np.ndarray | None) -> np.ndarray | None:
    """The other pixels."""
    return None if mask is None else ~mask


def size(pixels: np.ndarray) -> str:
    """Width x height, for people."""
    return f"{pixels.shape[1]}x{pixels.shape[0]}"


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
    except (FileNotFoundError, NotADirectoryError, PermissionError):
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


def of_system(path: "Path | os.DirEntry[str]") -> bool:
    """Whether a file or folder is hidden (.DS_Store, ._frame.png) or one that a system leaves for itself."""
    return path.name.startswith(".") or path.name.lower() in OF_SYSTEMS


def require_folder(path: Path, expected: str) -> Path:
    """The path, or InputError that says what was expected there."""
    if not path.is_dir():
        raise InputError(f"{path} is not a folder; expected {expected}.")
    return path


def require_cameras(cameras: Iterable[str], known: Iterable[str], name: str) -> None:
    """Raise InputError for a camera that the dataset does not have."""
    unknown = [str(camera) for camera in cameras if camera not in known]
    if unknown:
        raise InputError(f"The dataset {name} has no camera {unknown[0]}; expected some of {', '.join(known)}.")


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
