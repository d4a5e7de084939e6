"""What a training starts from, by its config: the network and the data."""

import logging
from collections.abc import Sequence

import torch

from mdflow.config import (
    AUTO,
    DEFAULT_MODEL,
    FROM_TEACHER,
    OLDER,
    ROADS,
    SHIPPED,
    UNTRAINED,
    NetworkConfig,
    RunConfig,
    SuperviseConfig,
)
from mdflow.data import open_datasets
from mdflow.data.batches import Cached
from mdflow.data.sample import Dataset
from mdflow.data.tolerant import Tolerant
from mdflow.data.training_sets import without_labels
from mdflow.data.unjudged import JudgedFiles, Unjudged
from mdflow.errors import InputError
from mdflow.evaluation.validation import is_well_trained
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import is_code
from mdflow.networks.sizes import keep_size
from mdflow.system import ranks
from mdflow.training.devices import pick_device
from mdflow.training.judging import Judges, open_judges
from teachers import FURTHER_WEIGHTS, has_own_file, has_publisher, is_near_shipped, load, untrained

GIVEN = "the given module"  # as `init`


def starting_network(config: NetworkConfig, run: RunConfig) -> FlowNetwork:
    """The network with its starting weights, on the run's device; InputError if it has nothing to train."""
    torch.manual_seed(run.seed)
    if (start := start_of(config)) == UNTRAINED:
        network = untrained(config.name, **config.options)
    else:
        network = load(config.name, None if start == SHIPPED else start, **config.options)
    keep_size(network)
    only_teaches = config is getattr(run, "student", None) and getattr(run, "student_steps", None) == 0
    if not only_teaches and not any(parameter.requires_grad for parameter in network.parameters()):
        raise InputError(f"'{config.name}' has no weights to train; choose another network.")
    return network.to(pick_device(run.device))


def warn_of_slow_start(config: NetworkConfig, run: RunConfig) -> None:
    """Warn if a network from random weights will learn nothing on the run's device."""
    is_slow = config.name.lower() == "lightflow" and pick_device(run.device).type == "cpu"
    if is_slow and start_of(config) == UNTRAINED and ranks.number() == 0:
        logging.getLogger(__name__).warning(
            "Warning: from nothing, LightFlow stays at zero flow for hours of a CPU. Start it from the shipped "
            "weights: --init shipped, or for a student --student-init shipped."
        )


def is_trained(network: FlowNetwork, may_open_shipped: bool = True) -> bool:
    """Whether weights are only fine-tuned. Those whose file does not say how they were trained are tried."""
    return network._fine_tuned or (may_open_shipped and is_near_shipped(network)) or is_well_trained(network)


def start_of(config: NetworkConfig) -> str:
    """Where the network's weights come from: a file, SHIPPED or UNTRAINED."""
    start = str(config.init)
    is_of_another = start in (DEFAULT_MODEL, OLDER) and config.name.lower() not in FURTHER_WEIGHTS[start]
    if start == AUTO or is_of_another:  # as in a stored plan that is given another network
        start = SHIPPED if has_own_file(config.name) or has_publisher(config.name) else UNTRAINED
    return start


def origin_of(config: NetworkConfig) -> str:
    """Where the network's weights come from, for people."""
    start = start_of(config)
    words = {UNTRAINED: "scratch", SHIPPED: "the shipped weights", FROM_TEACHER: "the teacher's weights"}
    words |= {"published": "the published weights", ROADS: "the shipped weights for roads"}
    words |= {DEFAULT_MODEL: "the default's weights", OLDER: "the older shipped weights"}
    if has_publisher(config.name):
        words[SHIPPED] = "the published weights"
    elif is_code(config.name):
        words[UNTRAINED] = words[SHIPPED] = "the weights that its code gives it"
    return f"from {words.get(start, start)}"


def open_training_data(config: RunConfig, judges: Judges | None = None) -> Dataset:
    """The dataset to train on, in memory if config.data.cache. It has no frame of the `judges`, or of the config's."""
    judges = judges or open_judges(config)
    files = JudgedFiles(one.dataset for one in judges.sets.values())
    dataset: Dataset = Tolerant(open_sources(config, config.data.sources, files), config.data.unreadable)
    if judges.sets:
        dataset = Unjudged(dataset, judges.frames, ", ".join(config.data.sources))
    return Cached(dataset) if config.data.cache else dataset


def open_sources(
    config: RunConfig, sources: Sequence[str], without: JudgedFiles | None = None, **synthetic: object
) -> Dataset:
    """The sources, of which a supervised run takes the labelled pairs; `synthetic` replaces settings of that set."""
    settings = config.data.synthetic.model_dump() | synthetic
    if not isinstance(config, SuperviseConfig) and sources is not config.data.held_out:
        sources = [without_labels(one) for one in sources]
    trim = without.remove_from if without else None
    return open_datasets(sources, isinstance(config, SuperviseConfig), trim, **settings)
