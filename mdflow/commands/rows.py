"""The rows of `mdflow evaluate`: what each runs, and names that tell them apart."""

import argparse
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from mdflow.commands.predictor import is_exported, name_and_checkpoint, parse_option, predictor_of, setup_of, stage_file
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.evaluation.evaluate import evaluate_pairs, figures_of
from mdflow.inference.binned import unwatched
from mdflow.inference.resolve import PRESET_OPTIONS, resolve
from mdflow.inference.setup import Setup
from mdflow.migrations.adapted import is_run
from teachers import option_names

BASELINES = ("zero", "dis")
SPLITS = {"train", "training", "val", "validation", "test", "testing"}


class Row(NamedTuple):
    """`label`: the --network or --speed as typed, by which programs find it in the JSON. `name`: all that made it."""

    label: str
    name: str
    setup: Setup


def chosen_rows(arguments: argparse.Namespace, compare: bool = True) -> list[Row]:
    """A row for every --network and every --speed; beside a single --speed also each learned network within it.

    Without `compare`, a --network and a --speed are one method, as for `predict`.
    """
    networks, speeds, checkpoint = arguments.network, arguments.speed, arguments.checkpoint
    if not networks and not speeds:
        if is_exported(checkpoint):
            return list(stage_rows(arguments, "exported", None, None, checkpoint))
        if checkpoint:
            return list(stage_rows(arguments, checkpoint, None, None, checkpoint))
        raise InputError("No network was given; use --network NAME, or --speed.")
    if not networks:
        return preset_rows(arguments)
    if not compare:
        return [row for speed in speeds or [None] for row in network_rows(arguments, speed)]
    wanting = [text for text in networks if "=" not in text and text.lower() not in BASELINES]
    for_presets = speeds and (is_run(checkpoint) or not wanting)
    of_networks = changed(arguments, checkpoint=None if for_presets else checkpoint)
    of_presets = changed(arguments, checkpoint=checkpoint if for_presets else None, option=[], stage=[])
    if speeds and arguments.size:
        of_networks.fit = arguments.fit or "resize"
    rows = []
    for row in network_rows(of_networks, None):
        if (
            len(speeds) == 1
            and row.setup.weights.network.lower() not in BASELINES
            and not is_exported(row.setup.weights.file)
        ):
            options = dict(row.setup.weights.options)
            if row.setup.weights.trained_for:  # without those that its own preset has added
                options = {key: options[key] for key in options.keys() & PRESET_OPTIONS}
            within = setup_of(of_networks, speeds[0], row.setup.weights.network, row.setup.weights.file, options)
            rows.append(Row(row.label, f"{row.name} --speed {speeds[0]}", within))
            if within != row.setup:  # a result that was trained for this preset runs in it anyway
                # Weights that the row above uses were not given in vain.
                rows.append(Row(f"{row.label} alone", row.name, replace(row.setup, warnings=())))
        else:
            rows.append(row)
    return rows + preset_rows(of_presets)


def renamed(rows: list[Row], names: list[str] | None) -> list[Row]:
    """The rows under the user's names, if there are any."""
    if names and len(names) != len(rows):
        raise InputError(
            f"--brief has {len(names)} names; give none, or one for each of {', '.join(row.name for row in rows)}."
        )
    return [row._replace(name=name) for row, name in zip(rows, names, strict=True)] if names else rows


def describe_presets(rows: list[Row], sets: Mapping[str, Dataset]) -> Iterator[str]:
    """A sentence for each row in which a checkpoint runs in a preset, with its network's own error on labelled sets."""
    for row in (row for row in rows if row.setup.preset.speed and row.setup.preset.refiner and row.setup.weights.file):
        weights = row.setup.weights
        bare = resolve(None, weights.network, weights.file, {"head": False} if row.setup.stages else {})
        predictor = predictor_of(replace(bare, device=row.setup.device, warnings=()), None)
        with unwatched():
            errors = {name: figures_of(list(evaluate_pairs(predictor, one)))["epe"] for name, one in sets.items()}
        found = " and ".join(f"{error:.2f} px on {name}" for name, error in errors.items())
        own = f" Without them{' and the head' * row.setup.stages}, its network has an EPE of {found}." * bool(found)
        yield f"{row.name} runs in the preset {row.setup.preset.speed}, whose stages learned from ground truth.{own}"


def network_rows(arguments: argparse.Namespace, speed: str | None) -> Iterator[Row]:
    """Every --network, with those of the options that it has."""
    if arguments.checkpoint and len(arguments.network) > 1:
        raise InputError("--checkpoint works with a single --network; for several, use --network NAME=FILE.")
    named = [name_and_checkpoint(text, arguments.checkpoint) for text in arguments.network]
    options = own_options(arguments.option, [name for name, _ in named])
    for text, (name, checkpoint) in zip(arguments.network, named, strict=True):
        yield from stage_rows(changed(arguments, option=options[name]), text, speed, name, checkpoint)


def preset_rows(arguments: argparse.Namespace) -> list[Row]:
    """Every --speed."""
    return [row for speed in arguments.speed for row in stage_rows(arguments, speed, speed, None, arguments.checkpoint)]


def stage_rows(
    arguments: argparse.Namespace, text: str, speed: str | None, network: str | None, checkpoint: str | None
) -> Iterator[Row]:
    """The row of a network or a preset, or one for each --stage."""
    for stage in arguments.stage or [None]:
        label = f"{text} {stage}" if stage else text
        setup = setup_of(arguments, speed, network, stage_file(checkpoint, stage))
        other = [f"({setup.weights.network})"] if speed and not setup.weights.is_default else []
        yield Row(label, " ".join([label, *other, *flags_of(arguments)]), setup)


def flags_of(arguments: argparse.Namespace) -> Iterator[str]:
    """The given flags that change a flow."""
    given = vars(arguments) | {"size": arguments.size and "x".join(map(str, arguments.size))}
    usual = {"compile": False, "precision": "float32", "background": "still", "camera_step": True}
    for name in ("checkpoint", "fit", "size", "refine", "review", *usual):
        value, flag = given[name], name.replace("_", "-")
        if value is not None and value != usual.get(name):
            yield f"--{flag}" if value is True else f"--no-{flag}" if value is False else f"--{flag} {value}"
    yield from (f"--option {option}" for option in arguments.option)


def changed(arguments: argparse.Namespace, **flags: object) -> argparse.Namespace:
    """A copy in which these flags differ."""
    return argparse.Namespace(**vars(arguments) | flags)


def own_options(options: list[str], names: list[str]) -> dict[str, list[str]]:
    """Those of the options that each network has; InputError for one that no network has."""
    if not options:
        return {name: [] for name in names}  # a network in an ONNX file may have any name
    keys = {option: parse_option(option)[0] for option in options}
    known = {name: option_names(name) for name in names}
    for key in keys.values():
        if not any(key in own for own in known.values()):
            has = "; ".join(f"'{name}' has {', '.join(own) or 'none'}" for name, own in known.items())
            raise InputError(f"None of the networks has an option {key}: {has}.")
    return {name: [option for option in options if keys[option] in own] for name, own in known.items()}


def data_name(source: str, sources: list[str]) -> str:
    """As much of the end of a path as tells it from the others, and more than a split's name such as "test"."""
    parts = Path(source).parts
    others = {Path(other).parts for other in sources} - {parts}
    for count in range(1, len(parts)):
        end = parts[-count:]
        if end[0].lower() not in SPLITS and all(other[-count:] != end for other in others):
            return "/".join(end)
    return Path(source).as_posix()
