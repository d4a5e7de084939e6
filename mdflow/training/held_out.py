"""The data that a training is validated and measured on."""

from mdflow.config import RunConfig
from mdflow.data import split_options, split_weight
from mdflow.data.batches import Cached, Covering
from mdflow.data.sample import Dataset, spread
from mdflow.data.tolerant import Tolerant
from mdflow.errors import InputError
from mdflow.evaluation.validation import validated_size
from mdflow.training.start import open_sources

HELD_OUT_SEED = 1_000_000  # added to the synthetic seed: scenes that no training sees


def open_held_out(config: RunConfig, size: tuple[int, int] | None = None) -> Dataset:
    """The pairs of `whole_held_out`, shrunk to cover a size, by default that of the run's curves and panels.

    Those that validate are read now, so that no damaged file is met after the first steps.
    """
    readable = Tolerant(whole_held_out(config), config.data.unreadable)
    spread(dataset := Cached(Covering(readable, size or validated_size(config))), config.score_pairs)
    return dataset


def whole_held_out(config: RunConfig) -> Dataset:
    """What a training is judged on: data.held_out, or synthetic scenes that it does not see, or its own pairs.

    Label-free scores over-fit little, so for a user's own material the training pairs may serve.
    """
    unseen = {"length": config.score_pairs, "seed": config.data.synthetic.seed + HELD_OUT_SEED}
    sources = config.data.held_out or [without_seed(source) for source in config.data.sources]
    try:
        return open_sources(config, sources, None, **unseen)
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
