"""HD1K (Kondermann et al., CVPR Workshops 2016)."""

from pathlib import Path

from mdflow.data.datasets.files import FileDataset, PairFiles
from mdflow.data.datasets.folders import if_there, list_images, require_folder, successive
from mdflow.system.paths import at_home


class Hd1k(FileDataset):
    """Consecutive frames of each sequence, sparse flow in KITTI's format where there is any.

    ROOT/hd1k_input/image_2/000000_0010.png and ROOT/hd1k_flow_gt/flow_occ/000000_0010.png.
    """

    name = "hd1k"
    expected = "ROOT/hd1k_input/image_2/000000_0000.png and ROOT/hd1k_flow_gt/flow_occ/000000_0000.png"

    def __init__(self, root: Path | str):
        root = at_home(root)
        images = list_images(require_folder(root / "hd1k_input" / "image_2", self.expected))
        pairs = [
            PairFiles(image1.stem, image1, image2, if_there(root / "hd1k_flow_gt" / "flow_occ" / f"{image1.stem}.png"))
            for image1, image2 in successive(images)
        ]
        super().__init__(root, pairs)

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether the folder looks like this dataset."""
        return (root / "hd1k_input" / "image_2").is_dir()
