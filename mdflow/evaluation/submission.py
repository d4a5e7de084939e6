"""Results on the test sets in the layouts that the benchmarks' servers take."""

import logging
import zipfile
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
from mdflow.system.ownership import Layout
from mdflow.system.paths import at_home
from mdflow.system.storage import make_folder, require_room, whole_file

KITTI_LARGEST = 511.0
"""The largest displacement in pixels that KITTI's 16-bit PNG holds, rounded down (its development kit)."""

SUBMISSIONS = {"sintel": "{render}/{name}.flo", "kitti2015": "flow/{name}.png", "kitti2012": "{name}.png"}
"""Where each benchmark wants a pair's flow. Sintel's bundler takes the two folders clean/ and final/."""
SUBMITTED = Layout("submission")


def _test_sets(benchmark: str, root: Path) -> dict[str, Dataset]:
    """For Sintel one for each pass; KITTI's only one has no name."""
    if benchmark != "sintel":
        return {"": _test_set(benchmark, root, "testing")}
    only = place_of("sintel", at_home(root)).get("render")
    if only:
        logging.getLogger(__name__).warning("Warning: %s is in one pass, but Sintel's bundler needs all of both.", root)
    return {
        render: _test_set("sintel", root, "test", render=render) for render in ([only] if only else ["clean", "final"])
    }


def _test_set(name: str, path: Path, split: str, **options: object) -> Dataset:
    """The test split of a root, or what lies under a folder of it; InputError for frames that no server scores."""
    place = {"split": split} | place_of(name, at_home(path))
    if place["split"] == "training" or place.get("camera") in RIGHT:
        raise InputError(
            f"The server of {name} does not score the frames in {path}; give {Path(str(place['root']), split)}."
        )
    return built_at(at_home(path), name, place | options)


def write_submission(predictor: Predictor, benchmark: str, root: Path, folder: Path) -> Path:
    """Predict the benchmark's test set at `root` into folder/BENCHMARK and its zip, which is returned.

    Raises InputError if the test split is not there or the folder cannot be written.
    """
    target = folder / benchmark
    parts, written = _test_sets(benchmark, root), []
    for render, dataset in parts.items():
        for index in tqdm(range(len(dataset)), desc=f"{benchmark} {render}".strip(), unit="pair", leave=False):
            sample = dataset[index]
            written.append(path := target / SUBMISSIONS[benchmark].format(render=render, name=sample.name))
            make_folder(path.parent)
            flow = predictor(sample.image1, sample.image2)
            write_flow(path, np.clip(flow, -KITTI_LARGEST, KITTI_LARGEST) if path.suffix == ".png" else flow)
            if len(written) == 1:  # the archive has each file once more
                needed = 2 * written[0].stat().st_size * sum(map(len, parts.values()))
                require_room(folder, needed, "Give --submission on another disk.")
    archive = folder / f"{benchmark}.zip"
    with whole_file(archive) as partial, zipfile.ZipFile(partial, "w", zipfile.ZIP_DEFLATED) as file:
        for path in written:
            file.write(path, path.relative_to(target))
    return archive
