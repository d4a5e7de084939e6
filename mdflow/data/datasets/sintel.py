"""MPI Sintel, and any set in its layout (Butler et al., ECCV 2012)."""

from pathlib import Path

from mdflow.data.datasets.files import FileDataset, PairFiles
from mdflow.data.datasets.folders import first_there, if_there, list_folders, list_images, require_folder, successive
from mdflow.errors import InputError
from mdflow.system.paths import at_home

PASSES = ("clean", "final", "albedo")
SPLITS = ("training", "test")


class Sintel(FileDataset):
    """Consecutive frames of one pass, with flow, occlusions and invalid pixels where the split has them.

    ROOT/training/{clean,final,flow,occlusions,invalid}/SCENE/frame_0001.png; render: "clean" or
    "final", split: "training" or "test", by default the first that is there. visible1 is the complement of Sintel's
    occlusion map.
    """

    name = "sintel"
    expected = (
        "ROOT/training/clean/SCENE/frame_0001.png (or test/...) with training/flow/SCENE/frame_0001.flo beside it"
    )

    def __init__(self, root: Path | str, render: str | None = None, split: str | None = None):
        root = at_home(root)
        folder = root / (split or first_there(root, SPLITS))
        if render is not None and render not in PASSES:
            raise InputError(f"Sintel has no pass '{render}'; expected one of {', '.join(PASSES)}.")
        frames = require_folder(folder / (render or first_there(folder, PASSES)), self.expected)
        pairs = [
            sintel_pair(folder, frames.name, scene.name, image1, image2)
            for scene in list_folders(frames)
            for image1, image2 in successive(list_images(scene))
        ]
        super().__init__(root, pairs)

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether the folder looks like this dataset."""
        return any((root / split / render).is_dir() for split in SPLITS for render in ("clean", "final"))

    @classmethod
    def has_split(cls, folder: Path) -> bool:
        """Whether a folder looks like one of the splits, whatever it is called: a pass with another or flow beside."""
        there = [name for name in ("clean", "final", "flow") if list_folders(folder / name)]
        return len(there) > 1 and any(list_images(scene) for scene in list_folders(folder / there[0])[:1])


def sintel_pair(folder: Path, render: str, scene: str, image1: Path, image2: Path) -> PairFiles:
    """The files of one pair in Sintel's layout."""
    return PairFiles(
        name=f"{scene}/{image1.stem}",
        image1=image1,
        image2=image2,
        flow12=if_there(folder / "flow" / scene / f"{image1.stem}.flo"),
        occluded1=if_there(folder / "occlusions" / scene / f"{image1.stem}.png"),
        invalid1=if_there(folder / "invalid" / scene / f"{image1.stem}.png"),
    )
