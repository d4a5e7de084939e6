"""Train a network on unlabelled video with photometric and smoothness losses (stage 1 of MDFlow).

Recipes:
    scratch takes optimisers that get further than AdamW in minutes, which are SOAP for FastFlowNet and LadderFlow and
    Muon for the others. finetune takes small steps, and keeps the flow near that of the starting weights. paper takes
    AdamW and ARFlow's self-supervision.

The start:
    An untrained network would fail the forward-backward check everywhere, so that check begins halfway through. Until
    then downsampled frames are compared too, without which the flow can stay at zero for hundreds of steps.

One decoder:
    In minutes only the finest of FastFlowNet's five decoders would learn, so from random weights all levels share one,
    and the run chooses the input scale after its last step. --set one_decoder=false trains all five and chooses no
    scale; then give --set teacher_turn.one_decoder=false to distill too.

When training goes wrong:
    A step whose loss or gradient is not finite moves no weight. Its batch is kept in bad_batches/, on a GPU only if the
    step is logged. After 20 in a row the run stops, with the last good weights in checkpoints/. A run also stops if
    more than 1 % of the pairs are unreadable. On SIGTERM or Ctrl+C it saves, and ends with status 143 or 130.
"""

import argparse

from mdflow.commands import unlabelled
from mdflow.commands.training import add_dry_run_argument, add_training_arguments
from mdflow.config import PretrainConfig, recipes_of
from mdflow.distillation import pretraining
from mdflow.training.request import Request


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow pretrain`."""
    parser.add_argument("--network", metavar="NAME", help="the network to train (default fastflownet)")
    parser.add_argument(
        "--recipe", choices=list(recipes_of("pretrain")), help="default scratch, or finetune from trained weights"
    )
    add_dry_run_argument(parser)
    add_training_arguments(parser, PretrainConfig)
    unlabelled.add_unlabelled_arguments(parser)


def run(arguments: argparse.Namespace) -> None:
    """Train, then write network.safetensors and report.html into the run folder."""
    (pretraining.dry_run if arguments.dry_run else pretraining.run)(_request_of(arguments))


def _request_of(arguments: argparse.Namespace) -> Request:
    return unlabelled.request_of(arguments, network__name=arguments.network, network__init=arguments.init)
