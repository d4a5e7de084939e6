"""The frames and pairs that curation chose, in a folder: decoded once, read in any order."""

import json
from itertools import chain, count
from pathlib import Path

import cv2
from tqdm import tqdm

from mdflow.data.curation.contact import contact_sheet
from mdflow.data.curation.curate import Curation
from mdflow.data.datasets.files import FileDataset, PairFiles
from mdflow.data.datasets.folders import require_folder
from mdflow.data.datasets.frames import open_clip
from mdflow.data.io import write_image
from mdflow.errors import InputError
from mdflow.system.ownership import Layout, own_folder
from mdflow.system.paths import at_home
from mdflow.system.storage import make_folder, require_room, with_ending, write_whole
from mdflow.system.text import read_text

PAIRS_FILE = "pairs.json"
RESERVED = ("pairs", "clips")  # files that stand beside the clips, that of mdflow adapt included
CURATED = Layout("curate")


class Curated(FileDataset):
    """ROOT/pairs.json lists pairs of images below ROOT: [["clip/000000.png", "clip/000002.png"], ...]."""

    name = "curated"
    expected = "ROOT/pairs.json and the images that it names, as `mdflow curate` writes them"

    def __init__(self, root: Path | str):
        root = require_folder(at_home(root), self.expected)
        pairs = [pair_files(root, pair) for pair in read_pairs(root / PAIRS_FILE)]
        super().__init__(root, pairs)

    @classmethod
    def recognises(cls, root: Path) -> bool:
        """Whether the folder looks like this dataset."""
        return (root / PAIRS_FILE).is_file()


def read_pairs(path: Path) -> list:
    """The list in the file; InputError when it is something else."""
    try:
        pairs = json.loads(read_text(path))
    except (ValueError, RecursionError) as error:
        raise InputError(f"{path} is not JSON: {error}; create it again with `mdflow curate`.") from error
    right = isinstance(pairs, list) and all(
        isinstance(pair, list) and len(pair) == 2 and all(isinstance(name, str) for name in pair) for pair in pairs
    )
    if not right:
        raise InputError(f"{path} is not a list of pairs of file names; create it again with `mdflow curate`.")
    return pairs


def pair_files(root: Path, pair: list[str]) -> PairFiles:
    """The files of a pair; InputError when a name leads out of the folder."""
    image1, image2 = (root / name for name in pair)
    for image in (image1, image2):
        if not image.resolve().is_relative_to(root.resolve()):
            raise InputError(
                f"{root / PAIRS_FILE} refers to {image}, which is outside its folder; do not use this file."
            )
    return PairFiles(Path(pair[0]).with_suffix("").as_posix() + f"-{image2.stem}", image1, image2)


def extract(curations: list[Curation], folder: Path | str) -> None:
    """Write the frames of all pairs, cropped, pairs.json, and for each clip its report and contact sheet.

    Raises InputError as require_new does, or when the results cannot be written or will not fit the disk. What a
    stopped curation has left in the folder is removed.
    """
    folder, sources = at_home(folder), [curation.source for curation in curations]
    clips, pairs = clip_names(sources), list[list[str]]()
    with own_folder(folder, CURATED, False, {"command": "curate"}, sources) as output:
        require_new(folder, sources)
        if earlier := output.files():
            raise InputError(f"{folder} already holds results, such as {earlier[0]}; give another folder or remove it.")
        output.require_free(with_ending(folder / clip, ending) for clip in clips for ending in (".json", ".png"))
        require_room(folder, sum(map(bytes_of, curations)), "Give fewer videos, or -o on another disk.", output.spare)
        output.delete_earlier()
        for curation, clip in zip(curations, clips, strict=True):
            make_folder(folder / clip)
            write_frames(curation, folder / clip)
            write_whole(with_ending(folder / clip, ".json"), json.dumps(curation.as_dict(), indent=1).encode())
            write_image(with_ending(folder / clip, ".png"), contact_sheet(curation))
            pairs += [[f"{clip}/{number:06d}.png" for number in pair] for pair in curation.pairs]
        write_whole(folder / PAIRS_FILE, json.dumps(pairs).encode())  # last, so that a folder with this file is whole


def bytes_of(curation: Curation) -> int:
    """What the frames of a clip's pairs take as PNG, judged by the first."""
    top, bottom, left, right = curation.crop
    first = open_clip(curation.source)[curation.pairs[0][0]][top:bottom, left:right]
    return len(cv2.imencode(".png", first)[1]) * len({number for pair in curation.pairs for number in pair})


def require_new(folder: Path, sources: list[Path]) -> None:
    """Raise InputError when the folder already holds pairs, or a clip's frames would be written into a source."""
    if (folder / PAIRS_FILE).exists():
        raise InputError(f"{folder} already holds curated pairs; give another folder or remove it.")
    for clip in clip_names(sources):
        inside = [one for one in sources if (folder / clip).resolve().is_relative_to(one.resolve())]
        if inside:
            raise InputError(f"The frames for {folder / clip} would be written into {inside[0]}; give another folder.")


def write_frames(curation: Curation, folder: Path) -> None:
    """Write every frame that a pair uses."""
    frames = open_clip(curation.source)
    top, bottom, left, right = curation.crop
    numbers = sorted({number for pair in curation.pairs for number in pair})
    for number in tqdm(numbers, desc=f"writing {folder.name}", leave=False, disable=None):
        write_image(folder / f"{number:06d}.png", frames[number][top:bottom, left:right])


def clip_names(sources: list[Path]) -> list[str]:
    """A folder name a clip: its file's, with a number where two are alike or the folder has such a file itself."""
    names: list[str] = []
    for source in sources:
        stem = source.resolve().stem
        numbered = (f"{stem}_{number}" for number in count(1))
        names.append(next(name for name in chain([stem], numbered) if name not in [*names, *RESERVED]))
    return names
