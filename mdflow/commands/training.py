"""What the training verbs share: flags, config, validation data, what they say."""

import argparse
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from mdflow.commands.predictor import parse_size
from mdflow.config import (
    UNTRAINED,
    NetworkConfig,
    PretrainConfig,
    RunConfig,
    SuperviseConfig,
)
from mdflow.data import split_options, split_weight
from mdflow.data.batches import Cached
from mdflow.data.sample import Dataset
from mdflow.data.tolerant import left_out_of
from mdflow.errors import InputError
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.storage import write_whole
from mdflow.training._start import make_network, open_sources, open_training_data, origin_of, start_of
from mdflow.training.runs.folder import Run, RunFolder, open_run, run_config

HELD_OUT_SEED = 1_000_000  # added to the synthetic seed: scenes that no training sees


def add_training_arguments(
    parser: argparse.ArgumentParser, kind: type[RunConfig], start: str = UNTRAINED, defaults: RunConfig | None = None
) -> None:
    """The flags of all training verbs; their help says `defaults`, else those of `kind`; `start` is that of --init."""
    defaults = defaults or kind()
    crop = "x".join(map(str, defaults.augment.crop))
    parser.add_argument("-o", "--out", type=Path, metavar="RUN", help=f"the run folder (default {defaults.out})")
    parser.add_argument(
        "--init", type=Path, metavar="FILE", help=f"initial weights: a file, shipped or untrained (default {start})"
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
    parser.add_argument("--config", type=Path, metavar="FILE", help="YAML file with settings")
    parser.add_argument(
        "--set", action="append", default=[], metavar="KEY.SUB=VALUE", help="a setting, see docs/settings.md"
    )
    parser.add_argument("--steps", type=int, help=f"training steps (default {defaults.steps})")
    parser.add_argument("--batch-size", type=int, help=f"image pairs per step (default {defaults.batch_size})")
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
    return run_config(
        kind,
        arguments.resume,
        arguments.config,
        arguments.set,
        base,
        out=arguments.out,
        steps=arguments.steps,
        batch_size=arguments.batch_size,
        augment__crop=arguments.size,
        seed=arguments.seed,
        device=arguments.device,
        checkpoint_every=arguments.checkpoint_every,
        data__sources=arguments.data,
        **flags,
    )


def announce(folder: RunFolder, config: RunConfig, learners: Sequence[tuple[NetworkConfig, int]]) -> str:
    """Say what learns, from which start, for how long, from which data, into which folder; that sentence."""
    if minutes := getattr(config, "minutes", None):
        each = ", and ".join(f"{one.name}, {origin_of(one)}" for one, _ in learners) + f", for {minutes:g} minutes"
    else:
        each = " and ".join(f"{one.name}, {origin_of(one)}, for {steps} steps" for one, steps in learners)
    sentence = f"Training {each}, on {', '.join(config.data.sources)}, into {config.out}."
    if folder.writes:
        print(sentence, flush=True)
    return sentence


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
    network = make_network(config.network, config)
    dataset, held_out = open_training_data(config), open_held_out(config)
    folder = open_run(config, arguments.resume, arguments.overwrite)
    announce(folder, config, [(config.network, config.steps)])
    (network,) = folder.keep_start(network=network)
    try:
        train(config, network, dataset, held_out, folder)
    finally:
        list_left_out(folder, dataset)
    write_result(folder, "network", network)


def list_left_out(folder: RunFolder, dataset: Dataset) -> None:
    """Write what could not be read to left_out.txt in the run folder, if there is anything."""
    sentences = left_out_of(dataset)
    if sentences and folder.writes:
        path = folder.path / "left_out.txt"
        write_whole(path, "".join(f"{sentence}.\n" for sentence in sentences).encode())
        print(f"{len(sentences)} files or pairs could not be read and were left out; '{path}' lists them.")


def write_result(folder: RunFolder, name: str, network: FlowNetwork) -> None:
    """Write trained weights into the run folder, and say so once."""
    path = folder.save_network(name, network)
    if folder.writes:
        print(f"Wrote {path}.")


def open_held_out(config: RunConfig) -> Dataset:
    """What a training is judged on: data.held_out, or synthetic scenes that it does not see, or its own pairs.

    Label-free scores over-fit little, so for a user's own material the training pairs may serve.
    """
    unseen = {"length": config.score_pairs, "seed": config.data.synthetic.seed + HELD_OUT_SEED}
    sources = config.data.held_out or [without_seed(source) for source in config.data.sources]
    try:
        return Cached(open_sources(config, sources, **unseen))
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
