"""What the training verbs share: their flags, and the config that these give."""

import argparse
from pathlib import Path
from typing import Any

from mdflow.commands.flags import parse_size
from mdflow.config import UNTRAINED, DistillConfig, QuantizeConfig, RunConfig
from mdflow.distillation.recipe import row_of
from mdflow.migrations.runs import read_config
from mdflow.training.runs.folder import run_config


def add_training_arguments(parser: argparse.ArgumentParser, kind: type[RunConfig], start: str = UNTRAINED) -> None:
    """The flags of all training verbs; their help gives the defaults of `kind`, and `start` as that of --init."""
    defaults = kind()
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
    add_learning_arguments(parser, kind)


def add_dry_run_argument(parser: argparse.ArgumentParser) -> None:
    """--dry-run, for a training of one network."""
    parser.add_argument("--dry-run", action="store_true", help="open the network and the data, and print all settings")


def add_learning_arguments(parser: argparse.ArgumentParser, kind: type[RunConfig]) -> None:
    """The flags of whatever learns: from which data, how long, by which settings."""
    defaults = kind()
    sources = "" if kind in (DistillConfig, QuantizeConfig) else f" (default {' '.join(defaults.data.sources)})"
    parser.add_argument(
        "--data", nargs="+", metavar="PATH", help=f"videos, folders, dataset roots, or synthetic{sources}"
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
        batch = f"{defaults.batch_size} a GPU, up to 32 for fastflownet; on a CPU 1 a process, 2 for fastflownet"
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


def build_config[Run: RunConfig](kind: type[Run], arguments: argparse.Namespace, **flags: Any) -> Run:
    """The verb's config from its file, flags and --set; of a resumed run over that run's own settings."""
    values = read_config(arguments.config) if arguments.config else None
    return run_config(kind, arguments.resume, values, arguments.set, **flags_of(arguments) | flags)


def flags_of(arguments: argparse.Namespace) -> dict[str, Any]:
    """The settings that the flags of all training verbs give."""
    same = {
        name: getattr(arguments, name) for name in ("out", "steps", "batch_size", "seed", "device", "checkpoint_every")
    }
    return same | {"augment__crop": arguments.size, "data__sources": arguments.data}
