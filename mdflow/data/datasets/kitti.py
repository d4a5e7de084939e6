"""KITTI 2012 and 2015, their multi-view extensions, and the raw drives (Geiger 2012, Menze 2015)."""

import re
from pathlib import Path
from typing import Any

from mdflow.data.datasets.files import FileDataset, PairFiles, require_cameras
from mdflow.data.datasets.folders import (
    first_there,
    if_there,
    image_at,
    list_folders,
    list_images,
    require_folder,
    successive,
)
from mdflow.data.decoding.endings import IMAGE_SUFFIXES
from mdflow.errors import InputError
from mdflow.system.paths import at_home

SPLITS = ("training", "testing")
LABELLED_FRAMES = range(9, 13)
"""Frames of a multi-view scene around its labelled pair (10, 11): unsupervised training leaves them out."""
RIGHT = ("image_3", "colored_1", "image_1")  # the cameras that the ground truth is not of
SPLIT_PAIRS = {"kitti2015": (200,), "kitti2012": (194, 195)}
ROWS = range(370, 377)  # of the benchmarks' frames
ANY_FRAME = "000*_[0-2][0-9].*"


class KittiScenes(FileDataset):
    """Scenes in ROOT/SPLIT/CAMERA. images: the cameras that are taken by default. frame: the name of a telling one."""

    splits = SPLITS
    images: tuple[str, ...] = ("image_2",)
    _cameras: tuple[str, ...] = ("image_2", "image_3")
    frame: str

    @classmethod
    def has_split(cls, folder: Path) -> bool:
        return split_has_frames(folder, cls.images, cls.frame)

    def folder_of(self, root: Path, split: str | None, camera: str | None, images: tuple[str, ...]) -> Path:
        """The camera's folder, or else the first of `images` that is there; by default of the first split."""
        require_cameras([camera] if camera else [], self._cameras, self.name)
        folder = root / (split or first_there(root, SPLITS))
        return require_folder(folder / (camera or first_there(folder, images)), self.expected)


class Kitti2015(KittiScenes):
    """The labelled pairs; valid1 from flow_occ, visible1 from flow_noc, foreground1 from obj_map.

    ROOT/{training,testing}/image_2/000000_10.png and _11.png,
    training/{flow_occ,flow_noc,obj_map}/000000_10.png. visible1 is known where valid1 is. camera: another folder of
    frames, such as image_3; the right cameras have no labels.
    """

    name = "kitti2015"
    frame = "000*_10.*"
    expected = "ROOT/training/image_2/000000_10.png and 000000_11.png (or testing/...) with training/flow_occ beside"

    def __init__(self, root: Path | str, split: str | None = None, camera: str | None = None):
        folder = self.folder_of(at_home(root), split, camera, self.images)
        pairs = [kitti_pair(image1) for image1 in list_images(folder) if image1.stem.endswith("_10")]
        super().__init__(at_home(root), pairs)

    def is_benchmark(self) -> bool:
        """Whether it has as many pairs as a split of the benchmark, and frames of its cameras' size."""
        return len(self) in SPLIT_PAIRS[self.name] and self[0].image1.shape[0] in ROWS


class Kitti2012(Kitti2015):
    """As KITTI-2015, in colored_0, or gray in image_0; there are no object maps."""

    name = "kitti2012"
    images = ("colored_0", "image_0")
    _cameras = ("colored_0", "image_2", "image_0", *RIGHT)  # the multi-view extension has its colour in image_2
    expected = "ROOT/training/colored_0/000000_10.png and 000000_11.png (or testing/...) with training/flow_occ beside"


class Kitti2015Multiview(KittiScenes):
    """Frames 00 to 20 of each scene of the multi-view extension, unlabelled.

    ROOT/{training,testing}/image_2/000000_00.png to 000000_20.png. A pair with a frame in `leave_out` is left
    out: 9 to 12 by default, so that training never sees the pairs that evaluation uses.
    """

    name = "kitti2015_multiview"
    frame = "000*_05.*"
    expected = "ROOT/training/image_2/000000_00.png to 000000_20.png"

    def __init__(
        self, root: Path | str, split: str | None = None, leave_out: range = LABELLED_FRAMES, camera: str | None = None
    ):
        folder = self.folder_of(at_home(root), split, camera, (*self.images, "image_2"))
        if not camera:  # unpacked over the set, the extension may lie in other folders than the labelled pairs
            folder = extended(folder.parent, (folder.name, *self._cameras)) or folder
        images = [image for image in list_images(folder) if re.fullmatch(r"\d+_\d+", image.stem)]
        kept = [image for image in images if int(image.stem.partition("_")[2]) not in leave_out]
        pairs = [PairFiles(image1.stem, image1, image2) for image1, image2 in successive(kept)]
        super().__init__(at_home(root), pairs)


class Kitti2012Multiview(Kitti2015Multiview):
    """As the multi-view extension of 2015: gray in image_0, and colour in image_2."""

    name = "kitti2012_multiview"
    _cameras = Kitti2012._cameras
    images = ("colored_0", "image_0")
    expected = "ROOT/training/image_0/000000_00.png to 000000_20.png"


class KittiRaw(FileDataset):
    """Consecutive frames of the raw drives, unlabelled: ROOT/DATE/DRIVE_sync/image_02/data/0000000000.png.

    cameras: 02 and 03 are colour, 00 and 01 gray. The root may also be a date or a drive.
    """

    name = "kitti_raw"
    expected = "ROOT/2011_09_26/2011_09_26_drive_0001_sync/image_02/data/0000000000.png"

    def __init__(self, root: Path | str, cameras: tuple[str, ...] = ("02", "03")):
        cameras = [str(camera).zfill(2) for camera in cameras]  # YAML reads 02 as a number
        require_cameras(cameras, ("00", "01", "02", "03"), self.name)
        pairs = []
        folder = require_folder(at_home(root), self.expected)
        for drive in raw_drives(folder) or filter(is_drive, (folder, *list_folders(folder))):
            for camera in cameras:
                images = list_images(drive / f"image_{camera}" / "data")
                name = f"{drive.name}/{camera}"
                pairs += [PairFiles(f"{name}/{image1.stem}", image1, image2) for image1, image2 in successive(images)]
        super().__init__(at_home(root), pairs)

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether the folder looks like this dataset."""
        return bool(raw_drives(root))


def raw_drives(root: Path) -> list[Path]:
    """The drives below ROOT/DATE."""
    return [
        drive
        for date in list_folders(root)
        for drive in list_folders(date)
        if drive.name.startswith(f"{date.name}_drive_") and any(drive.glob("image_0?"))
    ]


def is_drive(folder: Path) -> bool:
    """Whether a folder is a raw drive, wherever it lies."""
    return bool(re.match(r"\d+_\d+_\d+_drive_", folder.name)) and any(folder.glob("image_0?"))


def extended(split: Path, cameras: tuple[str, ...]) -> Path | None:
    """The folder of the first of these cameras that has frames of the multi-view extension."""
    frames = "000*_0[0-7].*", "000*_1[4-9].*"
    return next((split / one for one in cameras if any(split_has_frames(split, (one,), name) for name in frames)), None)


def name_of(options: dict[str, Any], labelled: bool = True) -> str:
    """Which of the four sets lies where the options say.

    `labelled`: the benchmark's pairs are meant, unless the multi-view extension was unpacked without the benchmark.
    """
    split = options["root"] / str(options.get("split") or first_there(options["root"], SPLITS))
    camera = options.get("camera")
    cameras = (str(camera),) if camera else Kitti2012._cameras
    is_2012 = any((split / name).is_dir() for name in Kitti2012._cameras if name not in Kitti2015._cameras)
    if "image_2" in cameras and (split / "image_2").is_dir() and not extended(split, ("image_2",)):
        is_2012 = False  # both years in one folder
    training, scored = options["root"] / SPLITS[0], split_has_frames(split, cameras, "000*_10.*")
    has_benchmark = scored and (not training.is_dir() or any((one / "flow_occ").is_dir() for one in (split, training)))
    is_benchmark = (labelled and has_benchmark and "leave_out" not in options) or not extended(split, cameras)
    return f"kitti{2012 if is_2012 else 2015}{'' if is_benchmark else '_multiview'}"


def split_has_frames(split: Path, names: tuple[str, ...], pattern: str) -> bool:
    """Whether the folder of a split has images of that name."""
    found = (path for name in names for path in (split / name).glob(pattern))
    return any(path.suffix.lower() in IMAGE_SUFFIXES for path in found)


def kitti_pair(image1: Path) -> PairFiles:
    """The files of a labelled pair, from its first image."""
    image2 = image_at(image1.parent, image1.stem.removesuffix("_10") + "_11")
    if not image2.exists():
        raise InputError(f"{image2} is missing: {image1} has no second frame; complete the data set.")
    if image1.parent.name in RIGHT:
        return PairFiles(image1.stem, image1, image2)
    split = image1.parent.parent
    return PairFiles(
        name=image1.stem,
        image1=image1,
        image2=image2,
        flow12=if_there(split / "flow_occ" / f"{image1.stem}.png"),
        matched12=if_there(split / "flow_noc" / f"{image1.stem}.png"),
        objects1=if_there(split / "obj_map" / f"{image1.stem}.png"),
    )
