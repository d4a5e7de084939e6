"""EPE in pixels on the pairs that public_pairs.yaml lists, read from the data sets' own folders.

    python -m benchmarks.public_pairs --kitti2015 KITTI --sintel Sintel --network raft_small=raft-small.pth

Sets whose folder is not given are left out. DIS and the presets are always measured; a `--network` has no refiner.
"""

import argparse
from collections.abc import Iterator, Sequence
from pathlib import Path

import cv2
import numpy as np
import yaml

from benchmarks.errors import error, from_frames
from mdflow import InputError, Predictor, read_flow, write_flow, write_image
from mdflow.commands.evaluate import FITS_OF_SETS
from mdflow.commands.predictor import name_and_checkpoint
from mdflow.data.io import read_images, read_mask
from mdflow.data.sample import Sample
from mdflow.ops.arrays import pixel_grid, stays_inside
from mdflow.reports.tables import text_table
from teachers import load

SETS = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text(encoding="utf-8"))["sets"]
SPEEDS = ("fastest", "fast", "balanced", "best")


def read_truth(kind: str, file: Path, size: tuple[int, ...]) -> tuple[np.ndarray, np.ndarray]:
    """Flow (H,W,2) and its known pixels, from a flow, the left view's disparity or a homography."""
    if kind == "flow":
        return read_flow(file)
    if kind == "homography":
        flow = cv2.perspectiveTransform(pixel_grid(size), np.loadtxt(file)) - pixel_grid(size)
        return flow, stays_inside(flow)
    stored = cv2.imread(str(file), cv2.IMREAD_UNCHANGED)
    if stored is None or stored.shape != size:
        raise InputError(f"{file} is not a disparity map of its image's size; unpack the data set again.")
    # OpenCV divides by the scale in a PFM's header, which the stereo benchmarks ignore.
    disparity = stored * (abs(float(file.read_bytes().split(maxsplit=4)[3])) if file.suffix == ".pfm" else 1 / 256)
    known = np.isfinite(disparity) & (disparity > 0)
    return np.dstack([np.where(known, -disparity, 0), np.zeros(size)]).astype(np.float32), known


def listed_pairs(name: str, root: Path) -> Iterator[Sample]:
    """The pairs of a set; InputError if one is missing, since the mean of the rest would not be the manual's."""
    listed = SETS[name]

    def find(pattern: str) -> Path:
        if found := sorted(root.glob(pattern)):
            return found[0]
        raise InputError(f"{root} has no {pattern}; give --{listed['root']} the folder of {listed['source']}.")

    for pair in listed["pairs"]:
        first, second, truth, *invalid = (find(pattern.format(*pair)) for pattern in listed["files"])
        image1, image2 = read_images([first, second])
        flow, known = read_truth(listed.get("truth", "flow"), truth, image1.shape[:2])
        if invalid:
            known = known & ~read_mask(invalid[0])
        yield Sample(str(first), image1, image2, flow12=flow, valid1=known)


def copy_pairs(pairs: Sequence[Sample], root: Path) -> None:
    """Write pairs in KITTI's layout, which the commands and the other benchmarks read."""
    images, flows = root / "training" / "image_2", root / "training" / "flow_occ"
    for folder in (images, flows):
        folder.mkdir(parents=True, exist_ok=True)
    for number, pair in enumerate(pairs):
        assert pair.flow12 is not None
        write_image(images / f"{number:06}_10.png", pair.image1)
        write_image(images / f"{number:06}_11.png", pair.image2)
        write_flow(flows / f"{number:06}_10.png", pair.flow12, pair.known1)


def table(sets: dict[str, list[Sample]], networks: Sequence[str]) -> str:
    """The EPE of each network and preset on each set."""
    loaded = [load(*name_and_checkpoint(text, None)) for text in networks]
    presets = [Predictor(speed=speed) for speed in SPEEDS]
    lines = []
    for name, pairs in sets.items():
        predictors = [Predictor(network, FITS_OF_SETS.get(name, "pad")) for network in loaded] + presets
        lines.append([name, str(len(pairs)), *(f"{error(from_frames(one), pairs):.2f}" for one in predictors)])
    return text_table(["", "pairs", *networks, *SPEEDS], lines)


def main(words: Sequence[str] | None = None) -> None:
    """Print the table, or copy the pairs."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for flag, source in {one["root"]: one["source"] for one in SETS.values()}.items():
        parser.add_argument(f"--{flag}", type=Path, metavar="ROOT", help=source)
    parser.add_argument("--network", action="append", default=["zero", "dis"], metavar="NAME=FILE", help="one more")
    parser.add_argument("--copy-to", type=Path, metavar="FOLDER", help="only write the pairs, a folder for each set")
    arguments = parser.parse_args(words)
    roots = {name: root for name, one in SETS.items() if (root := getattr(arguments, one["root"]))}
    if not roots:
        parser.error("give the folder of at least one data set")
    try:
        sets = {name: list(listed_pairs(name, root)) for name, root in roots.items()}
        if arguments.copy_to:
            for name, pairs in sets.items():
                copy_pairs(pairs, arguments.copy_to / name)
        else:
            print(table(sets, arguments.network))
    except InputError as problem:
        parser.exit(2, f"{problem}\n")


if __name__ == "__main__":
    main()
