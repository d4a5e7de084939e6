"""Middlebury's flow set (Baker et al., IJCV 2011)."""

from pathlib import Path

from mdflow.data.datasets.files import FileDataset, PairFiles
from mdflow.data.datasets.folders import if_there, image_at, list_folders, require_folder
from mdflow.system.paths import at_home

FOLDERS = {"other": ("other-data", "other-gt-flow"), "eval": ("eval-data", "eval-gt-flow")}


class Middlebury(FileDataset):
    """One pair a scene.

    ROOT/other-data/SCENE/frame10.png and frame11.png, ROOT/other-gt-flow/SCENE/flow10.flo. split: "other"
    (public ground truth for 8 of 12 scenes) or "eval". Pixels without ground truth are not valid.
    """

    name = "middlebury"
    expected = "ROOT/other-data/SCENE/frame10.png and frame11.png, and ROOT/other-gt-flow/SCENE/flow10.flo"

    def __init__(self, root: Path | str, split: str | None = None):
        root = at_home(root)
        split = split or next((name for name, (images, _) in FOLDERS.items() if (root / images).is_dir()), "other")
        images, flows = FOLDERS.get(split, (split, split))
        pairs = [
            PairFiles(
                scene.name,
                image_at(scene, "frame10"),
                image_at(scene, "frame11"),
                if_there(root / flows / scene.name / "flow10.flo"),
            )
            for scene in list_folders(require_folder(root / images, self.expected))
            if image_at(scene, "frame10").exists() and image_at(scene, "frame11").exists()
        ]
        super().__init__(root, pairs)

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether the folder looks like this dataset."""
        return any(any(root.glob(f"{images}/*/frame10.*")) for images, _ in FOLDERS.values())
