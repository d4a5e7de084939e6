"""Train a network with ground truth, by its published recipe or on synthetic scenes.

Published recipes:
    The configs in configs/supervised expect their data sets in data/, and --data and data.held_out name other places.
    They differ from their originals in the colour augmentation, in an eraser of up to three boxes instead of RAFT's
    two, and in HD1K's frames, which are not shrunk before cropping. LightFlow needs the crops of its recipe, because it
    normalises over the batch.

Your own ground truth:
    It is compared with the frames first, and refused if it has the opposite direction, other axes or other units.
"""

import argparse

from mdflow.commands.binned import say_binning
from mdflow.commands.training import add_dry_run_argument, add_training_arguments, build_config
from mdflow.config import SuperviseConfig
from mdflow.data.sample import evenly
from mdflow.evaluation.validation import validated_size
from mdflow.inference.binned import unwatched
from mdflow.networks.sizes import binning_of
from mdflow.system import ranks
from mdflow.training import supervise
from mdflow.training.dry_run import say_run
from mdflow.training.held_out import open_held_out
from mdflow.training.judging import open_judges
from mdflow.training.messages import announce, list_left_out, say_data, write_result
from mdflow.training.request import Request, only_network
from mdflow.training.runs.folder import open_run
from mdflow.training.start import open_training_data

_MEASURED = 8  # pairs whose size is held against a binning


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow supervise`."""
    parser.add_argument("--network", metavar="NAME", help="the network to train (default fastflownet)")
    add_dry_run_argument(parser)
    add_training_arguments(parser, SuperviseConfig)


def run(arguments: argparse.Namespace) -> None:
    """Train, then write network.safetensors into the run folder."""
    ranks.join()
    flags = {"network__name": arguments.network, "network__init": arguments.init}
    config = build_config(SuperviseConfig, arguments, **flags)
    request = Request(flags, resume=arguments.resume)
    if arguments.dry_run:
        say_run(config, request)
        return
    network = only_network(config, request)
    judges = open_judges(config)
    dataset, held_out = open_training_data(config, judges), open_held_out(config, validated_size(config, network))
    with open_run(config, arguments.resume, arguments.overwrite, arguments.config, judges) as folder:
        announce(folder, config, [(config.network, config.steps)])
        say_data(dataset)
        (network,) = folder.keep_start(network=network)
        if folder.writes:
            sizes = (dataset[place].image1.shape[:2] for place in evenly(len(dataset), _MEASURED))
            say_binning(binning_of(network), sizes, "give --set network.options.binning=1")
        try:
            with unwatched():
                supervise.run(config, network, dataset, held_out, folder)
        finally:
            list_left_out(folder, dataset)
        write_result(folder, "network", network)
