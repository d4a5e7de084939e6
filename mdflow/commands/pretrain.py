"""Train a network on unlabelled video with photometric and smoothness losses (stage 1 of MDFlow)."""

import argparse
import copy
import time
from functools import partial

from mdflow.commands import _unlabelled
from mdflow.commands.training import (
    add_training_arguments,
    announce,
    build_config,
    list_left_out,
    make_network,
    open_held_out,
    open_training_data,
    start_of,
    write_result,
)
from mdflow.config import _FROM_NOTHING, _NEW_OPTIONS, UNTRAINED, PretrainConfig
from mdflow.evaluation._validation import Validation, is_ahead
from mdflow.system import ranks
from mdflow.system.settings import build
from mdflow.training import pretrain
from mdflow.training.pretrain import trained_start
from mdflow.training.runs.folder import open_run
from teachers import known_name

_PASSES = 2.2  # both directions, and the photometric loss
_NO_GAIN = (
    "The trained weights are not ahead of those that the run began with, checkpoints/start_network.safetensors. "
    "Train for longer (--minutes), or on video with more motion."
)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow pretrain`."""
    parser.add_argument("--network", metavar="NAME", help="the network to train (default fastflownet)")
    add_training_arguments(parser, PretrainConfig, defaults=build(PretrainConfig, base=_FROM_NOTHING))
    _unlabelled.add_unlabelled_arguments(parser)


def run(arguments: argparse.Namespace) -> None:
    """Train, then write network.safetensors and report.html into the run folder."""
    began = time.monotonic()
    ranks.join()
    config = _config_of(arguments)
    _unlabelled.on_cores(config, partial(_train, config, arguments, began))


def _train(config: PretrainConfig, arguments: argparse.Namespace, began: float) -> None:
    """What each rank does."""
    network = make_network(config.network, config)
    dataset, held_out, judges = open_training_data(config), open_held_out(config), _unlabelled.judges_of(arguments)
    folder = open_run(config, arguments.resume, arguments.overwrite)
    lead = announce(folder, config, [(config.network, config.steps)])
    (network,) = folder.keep_start(network=network)
    _unlabelled.say_time(folder, config, [(network, config.steps)], _PASSES)
    start = copy.deepcopy(network)
    validation = Validation(held_out, config.score_pairs, config.data.frame)
    clock = _unlabelled.clock_of(config, folder, began, validation, [start])
    try:
        pretrain.run(config, network, dataset, held_out, folder, clock)
    finally:
        list_left_out(folder, dataset)
    write_result(folder, "network", network)
    remarks = [] if is_ahead(validation(network), validation(start)) else [_NO_GAIN]
    _unlabelled.conclude(folder, lead, remarks, {"start": start, "trained": network}, validation, judges)


def _config_of(arguments: argparse.Namespace) -> PretrainConfig:
    """The settings over the defaults that suit the start; a file of settings for new weights has the plain ones."""
    flags = {"network__name": arguments.network, "network__init": arguments.init}
    flags["minutes"] = _unlabelled.minutes_of(arguments)
    config = build_config(PretrainConfig, arguments, **flags)
    if start_of(config.network) != UNTRAINED:
        return build_config(PretrainConfig, arguments, trained_start(), **flags)
    if arguments.config:
        return config
    options = {"network": {"options": _NEW_OPTIONS.get(known_name(config.network.name), {})}}
    base = _unlabelled.for_device(_unlabelled.for_networks(_FROM_NOTHING, config.network.name), config)
    return build_config(PretrainConfig, arguments, base | options, **flags)
