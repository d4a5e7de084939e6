"""FlyingChairs (Dosovitskiy et al., ICCV 2015) and its kin, which name the files of a pair alike."""

from pathlib import Path

from mdflow.data.datasets.files import FileDataset, PairFiles
from mdflow.data.datasets.folders import entries, natural, require_folder
from mdflow.data.decoding.endings import IMAGE_SUFFIXES
from mdflow.errors import InputError
from mdflow.system.paths import at_home
from mdflow.system.text import read_text

SPLITS = {"training": "1", "validation": "2"}
SPLIT_FILES = ("FlyingChairs_train_val.txt", "chairs_split.txt")
SPLIT_FOLDERS = {"training": "train", "validation": "val"}
PARTS = {
    "image1": ("_img1", "-img_0"),
    "image2": ("_img2", "-img_1"),
    "flow12": ("_flow", "-flow_01"),
    "flow21": ("_flow_b", "-flow_10"),
    "occluded1": ("_occ1", "-occ_01"),
    "occluded2": ("_occ2", "-occ_10"),
}
"""What stands behind the number in the names of a pair's files: in FlyingChairs and FlyingChairsOcc, and in
FlyingChairs2 (Ilg et al., ECCV 2018; Hur and Roth, CVPR 2019)."""


class FlyingChairs(FileDataset):
    """ROOT/data/00001_img1.ppm, 00001_img2.ppm and 00001_flow.flo; the images in any format.

    FlyingChairsOcc has 00001_flow_b.flo, 00001_occ1.png and 00001_occ2.png too. FlyingChairs2 has
    ROOT/{train,val}/0000000-img_0.png, -img_1.png, -flow_01.flo, -flow_10.flo, -occ_01.png and -occ_10.png.

    The split file ROOT/FlyingChairs_train_val.txt has a line a pair: 1 (training) or 2 (validation). split:
    "training", "validation", or "all", which needs no split file.
    """

    name = "chairs"
    expected = "ROOT/data/00001_img1.ppm, 00001_img2.ppm, 00001_flow.flo and ROOT/FlyingChairs_train_val.txt"

    def __init__(self, root: Path | str, split: str = "all"):
        root = at_home(root)
        if split not in (*SPLITS, "all"):
            raise InputError(f"FlyingChairs has no split '{split}'; expected training, validation or all.")
        require_folder(root, self.expected)
        folders = [folder for folder in places_in(root) if has_chairs(folder)]
        by_folder = [folder for folder in folders if folder.name in SPLIT_FOLDERS.values()]
        if split != "all" and by_folder:
            folders = [folder for folder in by_folder if folder.name == SPLIT_FOLDERS[split]]
        kept = None if split == "all" or by_folder else split_members(root, SPLITS[split])
        pairs = [
            pair
            for folder in folders
            for pair in chairs_in(folder, f"{folder.name}/" if folder in by_folder else "")
            if kept is None or (pair.name.isdecimal() and int(pair.name) in kept)
        ]
        super().__init__(root, pairs)
        self._split = split

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether the folder looks like this dataset."""
        return any(has_chairs(folder) for folder in places_in(root))


def places_in(root: Path) -> list[Path]:
    """Where the pairs may lie: in ROOT/data, or in one folder a split, or in ROOT itself."""
    return [root / name for name in ("data", *SPLIT_FOLDERS.values())] + [root]


def has_chairs(folder: Path) -> bool:
    """Whether a folder has the first image of a pair."""
    return any(part_of(path)[1] == "image1" for path in entries(folder))


def part_of(path: Path) -> tuple[str, str | None]:
    """What stands before the part's ending, which is the pair's number, and the part; None for another file."""
    stem, is_image = path.stem.lower(), path.suffix.lower() in IMAGE_SUFFIXES
    for part, endings in PARTS.items():
        ending = next((ending for ending in endings if stem.endswith(ending)), None)
        if ending and is_image != part.startswith("flow"):
            return path.stem[: -len(ending)], part
    return path.stem, None


def chairs_in(folder: Path, before: str) -> list[PairFiles]:
    """The pairs of a folder, with the labels that are there; their names are the numbers with a text before."""
    pairs: dict[str, dict[str, Path]] = {}
    for path in sorted(entries(folder), key=natural):
        number, part = part_of(path)
        if part:
            pairs.setdefault(number, {})[part] = path
    return [
        PairFiles(before + number, **({"image2": second_of(files["image1"])} | files))
        for number, files in pairs.items()
        if "image1" in files
    ]


def second_of(image1: Path) -> Path:
    """Where the second image is expected: reading says so if it is missing."""
    return image1.with_name(image1.name.replace("img1", "img2").replace("img_0", "img_1"))


def split_members(root: Path, label: str) -> set[int]:
    """The numbers, from 1, of the lines with this label in the split file."""
    for name in SPLIT_FILES:
        if (root / name).exists():
            labels = read_text(root / name).split()
            if set(labels) - set(SPLITS.values()):
                raise InputError(f"{root / name} is not a split file: expected one 1 or 2 a line.")
            return {number for number, given in enumerate(labels, 1) if given == label}
    raise InputError(f"{root} has no {SPLIT_FILES[0]}; put it there, or use split=all.")
