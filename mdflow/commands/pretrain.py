"""Train a network on unlabelled video with photometric and smoothness losses (stage 1 of MDFlow)."""

import argparse

from mdflow.commands import unlabelled
from mdflow.commands.training import add_training_arguments
from mdflow.config import PretrainConfig, recipes_of
from mdflow.distillation import pretraining
from mdflow.training.request import Request


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow pretrain`."""
    parser.add_argument("--network", metavar="NAME", help="the network to train (default fastflownet)")
    parser.add_argument(
        "--recipe", choices=list(recipes_of("pretrain")), help="default scratch, or finetune from trained weights"
    )
    add_training_arguments(parser, PretrainConfig)
    unlabelled.add_unlabelled_arguments(parser)


def run(arguments: argparse.Namespace) -> None:
    """Train, then write network.safetensors and report.html into the run folder."""
    pretraining.run(_request_of(arguments))


def _request_of(arguments: argparse.Namespace) -> Request:
    return unlabelled.request_of(arguments, network__name=arguments.network, network__init=arguments.init)
