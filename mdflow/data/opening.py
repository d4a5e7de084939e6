"""Datasets: one file each, found by name or by looking."""

from collections.abc import Callable, Sequence
from pathlib import Path

from mdflow.data.datasets.files import FileDataset
from mdflow.data.datasets.folders import folders_below
from mdflow.data.datasets.frames import Frames
from mdflow.data.datasets.inner_folders import keep_under
from mdflow.data.datasets.known import DATASETS, found_with, inner_folder, place_of
from mdflow.data.datasets.labelled import labelled_only
from mdflow.data.datasets.left_out import DEEPEST, say_left_out, say_written
from mdflow.data.datasets.options import build
from mdflow.data.datasets.sources import read_source, split_options, split_weight
from mdflow.data.mixture import Mixture
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.system.paths import text_at_home

__all__ = ["DATASETS", "built_at", "for_source", "open_dataset", "open_datasets", "split_options", "split_weight"]


def open_dataset(source: Path | str, **options) -> Dataset:
    """The dataset that a source names (datasets/sources.py): at a path, in whatever layout it has, or "synthetic".

    Options go to the dataset's constructor: render="final" for Sintel, step=2 for videos;
    "PATH?render=final&split=training" gives them with the path. Raises InputError when nothing is there, nothing is
    recognised (with what was found), or the dataset has no such option.
    """
    name, place, given = read_source(text_at_home(str(source)), frozenset(DATASETS))
    options = given | options
    path = Path(place)
    if name:
        return built_at(path, name, (place_of(name, path) if place else {}) | options)
    if not path.exists():
        raise InputError(
            f"{path} does not exist; expected a video, a folder of frames or videos, or a data set's root."
        )
    name, found = found_with(path, options)
    dataset = built_at(path, name, found | ({"frames": True} if name == "video" and path.is_dir() else {}) | options)
    if isinstance(dataset, Frames):
        say_left_out(path, [path, *dataset.sequences, *dataset.beside])
    elif name == "pairs":  # which has taken the frames of every folder, but no video
        say_left_out(path, [path, *folders_below(path, DEEPEST)])
    return dataset


def built_at(path: Path, name: str, options: dict[str, object]) -> Dataset:
    """The dataset, without its pairs outside of the path."""
    if name in ("pairs", "video", "frames") and "root" in options:
        say_written(Path(str(options["root"])))
    dataset = build(name, options)
    if isinstance(dataset, FileDataset) and (folder := inner_folder(name, path)):
        keep_under(dataset, folder)
    return dataset


def open_datasets(
    sources: Sequence[str], labelled: bool = False, _trim: Callable[[Dataset, str], Dataset] | None = None, **synthetic
) -> Dataset:
    """The mixture of several sources, each with an optional weight after a colon, "clips:0.3"; one as it is.

    labelled: without the pairs that have no flow. The options go to the synthetic set, where it is among
    them, but for those that its source names itself ("synthetic?hard=1"). Raises
    InputError as open_dataset does, and if a source has no labelled pair or its flow does not fit its frames.
    `_trim` may take pairs out of each source's dataset before they are mixed.
    """
    if not sources:
        raise InputError("No data was given; expected at least one path, or synthetic.")
    parts = [split_weight(source) for source in sources]
    datasets = [open_dataset(source, **for_source(source, synthetic)) for source, _ in parts]
    for place, (source, _) in enumerate(parts):
        if _trim:
            datasets[place] = _trim(datasets[place], source)
        if labelled:
            from mdflow.data.ground_truth import read_truth  # here, since it imports PyTorch

            datasets[place] = labelled_only(datasets[place], source)
            read_truth(datasets[place], source, most_pixels=0, skips_damage=True)
    weights = [weight for _, weight in parts]
    if len(datasets) == 1:
        return datasets[0]
    if all(weight is None for weight in weights):
        return Mixture(datasets)
    return Mixture(datasets, [1.0 if weight is None else weight for weight in weights])


def for_source(source: str, synthetic: dict) -> dict:
    """The synthetic set's options that a source leaves open; none for another source."""
    name, given = split_options(source)
    return {key: value for key, value in synthetic.items() if key not in given} if name == "synthetic" else {}
