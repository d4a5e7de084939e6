"""The data that a training is validated and measured on."""

from mdflow.config import RunConfig
from mdflow.data import open_dataset, split_options, split_weight
from mdflow.data.batches import Cached, Covering
from mdflow.data.datasets.labelled import labelled_places
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.evaluation.validation import validated_size
from mdflow.training.start import open_sources

HELD_OUT_SEED = 1_000_000  # added to the synthetic seed: scenes that no training sees


def open_held_out(config: RunConfig, size: tuple[int, int] | None = None) -> Dataset:
    """The pairs of `whole_held_out`, shrunk to cover a size, by default that of the run's curves and panels."""
    return Cached(Covering(whole_held_out(config), size or validated_size(config)))


def whole_held_out(config: RunConfig) -> Dataset:
    """What a training is judged on: data.held_out, or synthetic scenes that it does not see, or its own pairs.

    Label-free scores over-fit little, so for a user's own material the training pairs may serve.
    """
    unseen = {"length": config.score_pairs, "seed": config.data.synthetic.seed + HELD_OUT_SEED}
    sources = config.data.held_out or [without_seed(source) for source in config.data.sources]
    try:
        return open_sources(config, sources, **unseen)
    except InputError as error:
        if not config.data.held_out:
            raise
        raise InputError(
            f"The validation data, data.held_out, cannot be used: {str(error).rstrip('.')}; give "
            "--set 'data.held_out=[PATH]', or --set 'data.held_out=[]' to validate on the training data."
        ) from error


def without_seed(source: str) -> str:
    """A source of synthetic scenes without a seed and a length of its own; another source as it is."""
    plain, weight = split_weight(source)
    name, _ = split_options(plain)
    if name != "synthetic":
        return source
    kept = "&".join(part for part in plain.partition("?")[2].split("&") if not part.startswith(("seed=", "length=")))
    return name + (f"?{kept}" if kept else "") + (f":{weight:g}" if weight is not None else "")


def open_labelled(root: str) -> Dataset:
    """A dataset to measure on; InputError if it has no labels."""
    dataset = open_dataset(root)
    if not labelled_places(dataset):
        raise InputError(f"'{root}' has no ground truth to evaluate against; give a labelled dataset.")
    return dataset
