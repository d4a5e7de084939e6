"""A folder inside a published data set means the pairs that lie under it: a split, pass, scene, camera or drive."""

import os
import re
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from mdflow.data.datasets import kitti, middlebury, sintel, spring
from mdflow.data.datasets.files import FileDataset
from mdflow.data.datasets.folders import list_folders
from mdflow.data.datasets.hd1k import Hd1k
from mdflow.data.datasets.things import SceneFlow, ThingsSubset
from mdflow.errors import InputError

DEEPEST = 6  # folders below a root: optical_flow/TRAIN/A/0000/into_future/left

Options = dict[str, Any]


class Part(NamedTuple):
    """A set's name, the options that open the least of it around a folder, and that folder as the set spells it."""

    name: str
    options: Options
    folder: Path


def split_options(split: Path, **more: str | None) -> Options:
    """The options of the split in a folder, and those of `more` that have a value."""
    return {"root": split.parent, "split": split.name} | {key: value for key, value in more.items() if value}


def in_sintel(split: Path, inner: str) -> Options | None:
    """Below a split lie passes and labels."""
    if inner not in ("", *sintel.PASSES, "flow", "flow_viz", "occlusions", "invalid"):
        return None
    is_official = split.name in sintel.SPLITS and any((split / render).is_dir() for render in sintel.PASSES)
    options = split_options(split, render=inner if inner in sintel.PASSES else None)
    return options if is_official or sintel.Sintel.has_split(split) else None


def in_kitti(cameras: tuple[str, ...], split: Path, inner: str) -> Options | None:
    """Below a split lie cameras and labels."""
    if inner in cameras:
        has_frames = kitti.split_has_frames(split, (inner,), kitti.ANY_FRAME)
        return split_options(split, camera=inner) if has_frames else None
    is_known = not inner or re.match(r"(flow|disp|viz|obj)_", inner)
    return split_options(split) if is_known and kitti.split_has_frames(split, cameras, kitti.ANY_FRAME) else None


def in_raw(folder: Path, inner: str) -> Options | None:
    """A date holds drives, and a drive cameras; people keep both outside of their root too."""
    if inner:
        is_camera = re.fullmatch(r"image_0[0-3]", inner) and kitti.is_drive(folder)
        return {"root": folder, "cameras": (inner[-2:],)} if is_camera else None
    folders = list_folders(folder)
    drives = [one for one in (folder, *folders) if kitti.is_drive(one)]
    if not drives or not (drives[0].name.startswith(folder.name) or drives == folders):
        return None
    has_colour = any(any(drive.glob("image_0[23]")) for drive in drives)
    return {"root": folder} if has_colour else {"root": folder, "cameras": ("00", "01")}


def in_middlebury(root: Path, inner: str) -> Options | None:
    """Each split has a folder of frames and one of flow."""
    for split, (frames, flow) in middlebury.FOLDERS.items():
        if inner in (frames, flow) and any((root / frames).glob("*/frame10.*")):
            return {"root": root, "split": split}
    return None


def in_hd1k(root: Path, inner: str) -> Options | None:
    """It has a folder of frames and one of flow."""
    return {"root": root} if inner in ("hd1k_input", "hd1k_flow_gt") and Hd1k.recognises(root) else None


def in_spring(split: Path, inner: str) -> Options | None:
    """Below a split lie scenes."""
    is_scene = any((split / inner / f"frame_{camera}").is_dir() for camera in ("left", "right"))
    return split_options(split) if (is_scene if inner else spring.Spring.has_split(split)) else None


def in_subset(split: Path, inner: str) -> Options | None:
    """Below a split lie passes and labels."""
    is_known = inner in ("", "image_clean", "image_final", "flow", "flow_occlusions") and ThingsSubset.has_split(split)
    return split_options(split, render=inner.partition("image_")[2]) if is_known and (split / "flow").is_dir() else None


def in_sceneflow(root: Path, inner: str) -> Options | None:
    """Below the root lie passes and flow."""
    if inner in ("frames_cleanpass", "frames_finalpass"):
        return {"root": root, "render": inner.removeprefix("frames_")}
    return {"root": root} if inner == "optical_flow" and SceneFlow.recognises(root) else None


LAYOUTS: dict[str, Callable[[Path, str], Options | None]] = {
    "sintel": in_sintel,
    "kitti2015": partial(in_kitti, kitti.Kitti2015._cameras),
    "kitti2012": partial(in_kitti, kitti.Kitti2012._cameras),
    "kitti_raw": in_raw,
    "middlebury": in_middlebury,
    "hd1k": in_hd1k,
    "spring": in_spring,
    "things_subset": in_subset,
    "sceneflow": in_sceneflow,
}
"""Each gives the options for the folder of some name in another, or with "" for that other; None if it is foreign."""


def part_at(path: Path, name: str | None = None) -> Part | None:
    """The part of a set that a folder is, of the named set or of any."""
    if not path.is_dir():
        return None
    # A set may be put together from links, and a link may lead into a set.
    for folder in dict.fromkeys([path.resolve() if ".." in path.parts else path.absolute(), path.resolve()]):
        for outer in (folder, *folder.parents[:DEEPEST]):
            inner = "".join(folder.relative_to(outer).parts[:1])
            for known, layout in LAYOUTS.items():
                if name not in (None, known, f"{known}_multiview") or not (options := layout(outer, inner)):
                    continue
                if name or known != "sintel" or any(outer.glob("*/*/frame_0*")):  # many a folder is called "final"
                    return Part(name or known, options, folder)
    return None


def keep_under(dataset: FileDataset, folder: Path) -> None:
    """Leave a set only the pairs that have a file under a folder; InputError if there are none."""
    start, first = f"{folder}{os.sep}", dataset.pairs[0].image1.parent
    dataset.pairs = [pair for pair in dataset.pairs if any(str(file).startswith(start) for file in vars(pair).values())]
    if not dataset.pairs:
        raise InputError(
            f"No pair of {dataset.name} lies under {folder}; expected a folder of its frames, such as {first}, and no "
            f"option that names another. For any other images, give frames={folder}."
        )
