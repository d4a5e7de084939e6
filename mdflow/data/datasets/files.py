"""A dataset of pairs whose images and labels lie in files: each dataset says where, this reads them."""

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from mdflow.data.io import read_flow, read_images, read_mask
from mdflow.data.sample import Sample
from mdflow.data.sequences.stills import ImageFiles
from mdflow.errors import InputError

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


def require_cameras(cameras: Iterable[str], known: Iterable[str], name: str) -> None:
    """Raise InputError for a camera that the dataset does not have."""
    unknown = [str(camera) for camera in cameras if camera not in known]
    if unknown:
        raise InputError(f"The dataset {name} has no camera {unknown[0]}; expected some of {', '.join(known)}.")
