"""The datasets by name, and which of them lies at a path: told by what is in it, not by what it is called."""

from collections.abc import Callable, Sequence
from pathlib import Path

from mdflow.data.curation.curated import Curated
from mdflow.data.datasets.chairs import FlyingChairs
from mdflow.data.datasets.folders import entries, list_folders
from mdflow.data.datasets.frames import Frames
from mdflow.data.datasets.hd1k import Hd1k
from mdflow.data.datasets.inner_folders import part_at
from mdflow.data.datasets.kitti import Kitti2012, Kitti2012Multiview, Kitti2015, Kitti2015Multiview, KittiRaw, name_of
from mdflow.data.datasets.left_out import say_written
from mdflow.data.datasets.middlebury import Middlebury
from mdflow.data.datasets.own_pairs import OwnPairs
from mdflow.data.datasets.sintel import Sintel
from mdflow.data.datasets.spring import Spring
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.datasets.things import SceneFlow, ThingsSubset
from mdflow.data.datasets.videos import Videos
from mdflow.data.datasets.written import is_curated
from mdflow.data.decoding.levels import say_once
from mdflow.data.packing.packed import Packed
from mdflow.data.packing.shards import Shards
from mdflow.data.sample import Dataset
from mdflow.errors import InputError

DATASETS: dict[str, Callable[..., Dataset]] = {
    "synthetic": Synthetic,
    "sintel": Sintel,
    "kitti2015": Kitti2015,
    "kitti2012": Kitti2012,
    "kitti2015_multiview": Kitti2015Multiview,
    "kitti2012_multiview": Kitti2012Multiview,
    "kitti_raw": KittiRaw,
    "chairs": FlyingChairs,
    "middlebury": Middlebury,
    "hd1k": Hd1k,
    "spring": Spring,
    "things_subset": ThingsSubset,
    "sceneflow": SceneFlow,
    "curated": Curated,
    "packed": Packed,
    "shards": Shards,
    "pairs": OwnPairs,
    "video": Videos,
    "frames": Frames,
}
"""By name; a path is taken for the first whose `recognises` says so."""

OWN = ("curated", "packed", "shards", "pairs", "video", "frames")
UNLABELLED = ("shards", "video", "frames")
ON_DISK = tuple(name for name in DATASETS if name != "synthetic")
LABELLED = tuple(name for name in ON_DISK if name not in (*UNLABELLED, "pairs"))
PUBLISHED = tuple(name for name in ON_DISK if name not in OWN)
DEEPEST, MOST_FOLDERS = 3, 100  # how far below a path, and in how many folders, the root of a dataset is looked for


def found_at(path: Path) -> tuple[str, dict[str, object]]:
    """The name of the dataset at the path, and its constructor's options that say where it lies.

    A folder inside a dataset gives its split, pass and camera; the folder around one dataset is that dataset.
    Raises InputError where nothing is known, with the path to give instead if there is one.
    """
    return found_with(path, {})


def found_with(path: Path, given: dict[str, object]) -> tuple[str, dict[str, object]]:
    """As `found_at`, for a source with options, which may tell what is meant."""
    name, found = _layout_at(path)
    if name in PUBLISHED and "step" in given and inner_folder(name, path):  # only plain frames have a step
        return "frames", {"root": path}
    return name_of(found | given) if name.startswith("kitti20") else name, found


def _layout_at(path: Path) -> tuple[str, dict[str, object]]:
    """As `found_at`, before KITTI's sets are told apart."""
    name = known_layout(path)
    if name not in (None, "pairs", "frames"):
        return name, {"root": path}
    if part := part_at(path):
        return part.name, part.options
    split = split_at(path, PUBLISHED)
    if split is not None:
        return split, place_of(split, path)
    inside = roots_below(path, PUBLISHED, 1 if name == "frames" else DEEPEST)
    if len(inside) == 1 and (name != "frames" or len(list_folders(path)) == 1):
        ((root, inner),) = inside.items()
        say_once(f"{path}: using the data set {root} inside it.")
        return inner, place_of(inner, root)
    if inside:
        given = ", ".join(f"{root} ({inner})" for root, inner in inside.items())
        raise InputError(f"{path} holds data sets among its folders: {given}; give one of them, or several.")
    if name is None:
        name = next((one for one in ("video", "frames") if DATASETS[one].lies_below(path)), None)
    if name is None and (curated := sorted(filter(is_curated, entries(path)))):
        raise InputError(f"{path} holds only curated folders, such as {curated[0]}; give one of them, or several.")
    if name is None:
        say_written(path)
        found = ", ".join(sorted(entry.name for entry in entries(path))[:8]) or "nothing"
        raise InputError(
            f"{path} holds {found}: no data set is recognised there; expected videos, frames, "
            "folders of frames, or a root as docs/data.md shows."
        )
    return name, {"root": path}


def place_of(name: str, path: Path) -> dict[str, object]:
    """The options that say where the dataset of that name lies, from its root, a folder around it or one in it."""
    if name not in PUBLISHED or not path.is_dir() or DATASETS[name].recognises(path):
        return {"root": path}
    if part := part_at(path, name):
        return part.options
    if DATASETS[name].has_split(path):
        whole = path if path.name not in ("", "..") else path.resolve()  # "." has no name to be a split's
        return {"root": whole.parent, "split": whole.name}
    inside = list(roots_below(path, [name], DEEPEST))
    return place_of(name, inside[0]) if len(inside) == 1 else {"root": path}


def inner_folder(name: str, path: Path) -> Path | None:
    """The path as the dataset of that name spells it, if it is a folder inside that dataset."""
    part = None if name not in PUBLISHED or known_layout(path, [name]) else part_at(path, name)
    return part.folder if part else None


def was_read_as_frames(path: Path) -> bool:
    """Whether a path lies so deep inside a published set that earlier releases did not know it as a part of that."""
    if not path.is_dir():
        return False
    near = (path, *path.absolute().parents[:2])
    is_known = split_at(path, PUBLISHED) or any(known_layout(one, PUBLISHED) for one in near)
    return bool(part_at(path)) and not is_known


def split_at(path: Path, names: Sequence[str]) -> str | None:
    """The first of these datasets of which a folder is a split."""
    return next((name for name in names if DATASETS[name].has_split(path)), None)


def roots_below(path: Path, names: Sequence[str], deepest: int) -> dict[Path, str]:
    """The roots and splits of datasets of these names in the folders below a path, and the name of each."""
    found: dict[Path, str] = {}
    folders = list_folders(path)
    for _ in range(deepest):
        if len(folders) > MOST_FOLDERS:
            break
        known = {folder: known_layout(folder, names) or split_at(folder, names) for folder in folders}
        found |= {folder: name for folder, name in known.items() if name}
        folders = [inner for folder, name in known.items() if not name for inner in list_folders(folder)]
    return found


def known_layout(path: Path, among: Sequence[str] = ON_DISK) -> str | None:
    """The first of these DATASETS that recognises the path."""
    return next((name for name in among if DATASETS[name].recognises(path)), None)
