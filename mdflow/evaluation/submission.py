"""Results on the test sets in the layouts that the benchmarks' servers take."""

import logging
import zipfile
from collections.abc import Callable, Iterator
from pathlib import Path

import numpy as np
from tqdm import tqdm

from mdflow.data import built_at
from mdflow.data.datasets.kitti import RIGHT
from mdflow.data.datasets.known import place_of
from mdflow.data.io import write_flow
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor
from mdflow.migrations.outputs import submission_files
from mdflow.system.ownership import Layout
from mdflow.system.paths import at_home
from mdflow.system.storage import make_folder, require_room, whole_file

KITTI_LARGEST = 511.0
"""The largest displacement in pixels that KITTI's 16-bit PNG holds, rounded down (its development kit)."""

Part = tuple[Dataset, str]


def sintel_parts(root: Path) -> Iterator[Part]:
    """clean/SCENE/frame_0001.flo and final/...: the two folders that Sintel's bundler takes."""
    only = place_of("sintel", at_home(root)).get("render")
    if only:
        logging.getLogger(__name__).warning("Warning: %s is in one pass, but Sintel's bundler needs all of both.", root)
    for render in (only,) if only else ("clean", "final"):
        yield _test_set("sintel", root, "test", render=render), f"{render}/{{}}.flo"


def kitti2015_parts(root: Path) -> Iterator[Part]:
    """flow/000000_10.png."""
    yield _test_set("kitti2015", root, "testing"), "flow/{}.png"


def kitti2012_parts(root: Path) -> Iterator[Part]:
    """000000_10.png at the top."""
    yield _test_set("kitti2012", root, "testing"), "{}.png"


def _test_set(name: str, path: Path, split: str, **options: object) -> Dataset:
    """The test split of a root, or what lies under a folder of it; InputError for frames that no server scores."""
    place = {"split": split} | place_of(name, at_home(path))
    if place["split"] == "training" or place.get("camera") in RIGHT:
        raise InputError(
            f"The server of {name} does not score the frames in {path}; give {Path(str(place['root']), split)}."
        )
    return built_at(at_home(path), name, place | options)


SUBMISSIONS: dict[str, Callable[[Path], Iterator[Part]]] = {
    "sintel": sintel_parts,
    "kitti2015": kitti2015_parts,
    "kitti2012": kitti2012_parts,
}
SUBMITTED = Layout("submission", submission_files)


def write_submission(predictor: Predictor, benchmark: str, root: Path, folder: Path) -> Path:
    """Predict the benchmark's test set at `root` into folder/BENCHMARK and its zip, which is returned.

    Raises InputError if the test split is not there or the folder cannot be written.
    """
    target = folder / benchmark
    parts, written = list(SUBMISSIONS[benchmark](root)), []
    for dataset, layout in parts:
        for index in tqdm(range(len(dataset)), desc=layout.format(benchmark), unit="pair", leave=False):
            written.append(_write_flow(predictor, dataset, index, target, layout))
            if len(written) == 1:  # the archive has each file once more
                needed = 2 * written[0].stat().st_size * sum(len(part) for part, _ in parts)
                require_room(folder, needed, "Give --submission on another disk.")
    archive = folder / f"{benchmark}.zip"
    with whole_file(archive) as partial, zipfile.ZipFile(partial, "w", zipfile.ZIP_DEFLATED) as file:
        for path in written:
            file.write(path, path.relative_to(target))
    return archive


def _write_flow(predictor: Predictor, dataset: Dataset, index: int, target: Path, layout: str) -> Path:
    sample = dataset[index]
    path = target / layout.format(sample.name)
    make_folder(path.parent)
    flow = predictor(sample.image1, sample.image2)
    if path.suffix == ".png":
        flow = np.clip(flow, -KITTI_LARGEST, KITTI_LARGEST)
    write_flow(path, flow)
    return path
