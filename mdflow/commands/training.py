"""What the training verbs share: their flags, and the config that these give."""

import argparse
from collections.abc import Callable
from pathlib import Path
from typing import Any

from mdflow.commands.binned import say_binning
from mdflow.commands.predictor import parse_size
from mdflow.config import (
    UNTRAINED,
    DistillConfig,
    PretrainConfig,
    RunConfig,
    SuperviseConfig,
)
from mdflow.data.sample import Dataset, evenly
from mdflow.distillation.recipe import row_of
from mdflow.evaluation.validation import validated_size
from mdflow.inference.binned import unwatched
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import binning_of
from mdflow.system import ranks
from mdflow.training.held_out import open_held_out
from mdflow.training.messages import announce, list_left_out, say_data, write_result
from mdflow.training.request import Request, only_network
from mdflow.training.runs.folder import Run, RunFolder, open_run, run_config
from mdflow.training.start import open_training_data, start_of

_MEASURED = 8  # pairs whose size is held against a binning


def add_training_arguments(
    parser: argparse.ArgumentParser, kind: type[RunConfig], start: str = UNTRAINED, defaults: RunConfig | None = None
) -> None:
    """The flags of all training verbs; their help says `defaults`, else those of `kind`; `start` is that of --init."""
    defaults = defaults or kind()
    crop = "x".join(map(str, defaults.augment.crop))
    if kind is DistillConfig:
        own = row_of(DistillConfig(offline=True, device="cpu"), "teacher", trained=True)["settings"]["augment"]["crop"]
        crop += f"; {own[0]}x{own[1]} for a trained fastflownet"
    parser.add_argument("-o", "--out", type=Path, metavar="RUN", help=f"the run folder (default {defaults.out})")
    parser.add_argument(
        "--init",
        type=Path,
        metavar="FILE",
        help=f"initial weights: a file, shipped, published or untrained (default {start})",
    )
    parser.add_argument("--size", type=parse_size, metavar="HxW", help=f"training crop size (default {crop})")
    add_learning_arguments(parser, kind, defaults)


def add_learning_arguments(
    parser: argparse.ArgumentParser, kind: type[RunConfig], defaults: RunConfig | None = None
) -> None:
    """The flags of whatever learns: from which data, how long, by which settings."""
    defaults = defaults or kind()
    sources = " ".join(defaults.data.sources)
    parser.add_argument(
        "--data", nargs="+", metavar="PATH", help=f"videos, folders, dataset roots, or synthetic (default {sources})"
    )
    parser.add_argument(
        "--config",
        type=Path,
        metavar="FILE",
        help="YAML file with settings" + ", or a run's plan.yaml" * (kind is DistillConfig),
    )
    parser.add_argument(
        "--set", action="append", default=[], metavar="KEY.SUB=VALUE", help="a setting, see docs/settings.md"
    )
    steps, batch = str(defaults.steps), "by the device" if "minutes" in kind.model_fields else defaults.batch_size
    if kind is DistillConfig:
        student = row_of(DistillConfig(offline=True, device="cpu"), "student", trained=True)
        steps += f" a turn; {student['default_steps']} for a trained student on a CPU"
        batch = f"{defaults.batch_size} a GPU, up to 16 for fastflownet; on a CPU 1 a process, 2 for fastflownet"
    parser.add_argument("--steps", type=int, help=f"training steps (default {steps})")
    parser.add_argument("--batch-size", type=int, help=f"image pairs per step (default {batch})")
    parser.add_argument("--seed", type=int, help=f"random seed (default {defaults.seed})")
    parser.add_argument("--device", help=f"cpu, cuda, or auto (default {defaults.device})")
    parser.add_argument(
        "--checkpoint-every",
        type=int,
        metavar="N",
        help=f"steps between checkpoints (default {defaults.checkpoint_every})",
    )
    parser.add_argument("--resume", action="store_true", help="resume from the last checkpoint in the run folder")
    parser.add_argument("--overwrite", action="store_true", help="replace an existing run")


def build_config(
    kind: type[Run], arguments: argparse.Namespace, base: dict[str, Any] | None = None, **flags: Any
) -> Run:
    """The verb's config from its file, flags and --set, over `base` in place of some of its defaults.

    Of a resumed run over that run's own settings.
    """
    return run_config(kind, arguments.resume, arguments.config, arguments.set, base, **flags_of(arguments), **flags)


def flags_of(arguments: argparse.Namespace) -> dict[str, Any]:
    """The settings that the flags of all training verbs give."""
    same = {
        name: getattr(arguments, name) for name in ("out", "steps", "batch_size", "seed", "device", "checkpoint_every")
    }
    return same | {"augment__crop": arguments.size, "data__sources": arguments.data}


def train_one(
    kind: type[PretrainConfig] | type[SuperviseConfig],
    train: Callable[[Any, FlowNetwork, Dataset, Dataset, RunFolder], None],
    arguments: argparse.Namespace,
    trained_base: dict[str, Any] | None = None,
) -> None:
    """Train one network by `train` as the arguments say, then write network.safetensors into the run folder.

    trained_base: the defaults that differ where the network starts from trained weights.
    """
    ranks.join()
    flags = {"network__name": arguments.network, "network__init": arguments.init}
    config = build_config(kind, arguments, **flags)
    if start_of(config.network) != UNTRAINED:
        config = build_config(kind, arguments, trained_base, **flags)
    network = only_network(config, Request(flags, resume=arguments.resume))
    dataset, held_out = open_training_data(config), open_held_out(config, validated_size(config, network))
    with open_run(config, arguments.resume, arguments.overwrite) as folder:
        announce(folder, config, [(config.network, config.steps)])
        say_data(dataset)
        (network,) = folder.keep_start(network=network)
        if folder.writes:
            sizes = (dataset[place].image1.shape[:2] for place in evenly(len(dataset), _MEASURED))
            say_binning(binning_of(network), sizes, "give --set network.options.binning=1")
        try:
            with unwatched():
                train(config, network, dataset, held_out, folder)
        finally:
            list_left_out(folder, dataset)
        write_result(folder, "network", network)
