"""Which part of a published set a training reads, and the line that says so."""

from pathlib import Path

from mdflow.data.datasets import kitti
from mdflow.data.datasets.chairs import FlyingChairs
from mdflow.data.datasets.files import FileDataset, PairFiles
from mdflow.data.datasets.known import DATASETS, PUBLISHED, found_at
from mdflow.data.datasets.sources import read_source, split_weight
from mdflow.data.sample import Dataset, inner_datasets
from mdflow.system.paths import text_at_home

KITTI = "kitti2015", "kitti2012"
LEVELS = {  # what the folders above a frame are, the outermost first
    "sintel": ("split", "pass", "scene"),
    **dict.fromkeys([*KITTI, *(f"{name}_multiview" for name in KITTI)], ("split", "camera")),
    "kitti_raw": ("drive", "camera", ""),
    "middlebury": ("split", "scene"),
    "spring": ("split", "scene", "camera"),
    "things_subset": ("split", "pass", "camera"),
}
BENCHMARKS = "sintel", *KITTI, "middlebury", "spring", "hd1k"
TEST_SPLITS = {"test", "testing", "eval-data"}


def without_labels(source: str) -> str:
    """The source for a training that needs no ground truth: KITTI is its multi-view extension, if that is there."""
    source = text_at_home(source)
    name, place, given = read_source(split_weight(source)[0], frozenset(DATASETS))
    if name or not Path(place).is_dir():
        return source
    name, found = found_at(Path(place))
    if name not in KITTI:
        return source
    name = kitti.name_of(found | given, labelled=False)
    return source if name in KITTI else f"{name}={source}"


def what_is_read(dataset: Dataset) -> list[str]:
    """For each source a line with its set, split, pass and pairs, and whether a benchmark scores them."""
    if inner := inner_datasets(dataset):
        return [line for one in inner for line in what_is_read(one)]
    name, pairs = dataset.name, f"{len(dataset)} pair{'s' * (len(dataset) != 1)}"
    if name not in PUBLISHED or not isinstance(dataset, FileDataset):
        return [f"Data: {name}, {pairs}." + " The benchmark scores these pairs." * (name in BENCHMARKS)]
    folders = folders_of(dataset)
    parts = [f"{kind} {min(own)}" if len(own) == 1 else f"{len(own)} {kind}s" for kind, own in folders.items()]
    is_test = not TEST_SPLITS.isdisjoint(folders.get("split", ()))
    return [f"Data: {', '.join([name, *parts, pairs])}. {scoring(dataset, is_test)}"]


def folders_of(dataset: FileDataset) -> dict[str, set[str]]:
    """The splits, passes, scenes and cameras that a set's frames are from."""
    folders = {pair.image1.parent for pair in dataset.pairs}
    if isinstance(dataset, FlyingChairs):
        return {"split": {dataset.root.name if dataset.root.name in ("train", "val") else dataset._split}}
    if dataset.name == "sceneflow":
        below = [folder.relative_to(dataset.root).parts for folder in folders]
        splits = {parts[1] for parts in below} & {"TRAIN", "TEST"}
        return ({"split": splits} if splits else {}) | {"pass": {parts[0] for parts in below}}
    kinds = LEVELS.get(dataset.name, ())
    return {kind: {one.parts[level] for one in folders} for level, kind in enumerate(kinds, -len(kinds)) if kind}


def scoring(dataset: FileDataset, is_test: bool) -> str:
    """Whether a benchmark scores the pairs: by its server, or by the ground truth that papers report on."""
    if dataset.name == "kitti_raw":
        return "KITTI's benchmarks score frames of some drives, and these are not left out."
    count = sum(is_scored(dataset.name, pair) for pair in dataset.pairs)
    if not count:
        return "No benchmark scores them."
    sentence = f"The benchmark scores {'them' if count == len(dataset) else f'{count} of them'}"
    sentence += " on its server." if is_test else ", so a figure on this split is one on training data."
    folder = dataset.pairs[0].image1.parent
    if dataset.name in KITTI and kitti.extended(folder.parent, kitti.Kitti2012._cameras):
        sentence += f" For the other frames of the multi-view extension, give {dataset.name}_multiview={folder.parent}."
    return sentence


def is_scored(name: str, pair: PairFiles) -> bool:
    """Whether a pair of a set is one of its benchmark's."""
    if name.startswith(KITTI):
        return pair.name.endswith("_10") and pair.image1.parent.name not in kitti.RIGHT
    return name in BENCHMARKS and pair.image1.parent.parent.name != "albedo"
