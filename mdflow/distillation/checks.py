"""Checks of a distillation's settings, and of each turn against its network."""

import copy
import logging
import math
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import product
from typing import Any

import torch
from torch.nn.modules.batchnorm import _BatchNorm

from mdflow.config import UNTRAINED, DistillConfig, only_in
from mdflow.data.previous import require_previous
from mdflow.data.sample import Dataset
from mdflow.distillation.decide import why_without_preset
from mdflow.distillation.paper import unread_by, without_effect
from mdflow.distillation.recipe import LONG_MINUTES, LONG_STEPS
from mdflow.distillation.turn import FIXED, PER_TURN, RESETS, SCHEDULE, Turn
from mdflow.errors import InputError
from mdflow.networks.modes import fewer_iterations, for_training
from mdflow.networks.network import FlowNetwork
from mdflow.networks.one_decoder import has_one_decoder
from mdflow.networks.own import check_crop
from mdflow.networks.scale import STRIDES
from mdflow.networks.sizes import size_of
from mdflow.ops.losses import output_weights
from mdflow.system import ranks
from mdflow.system.settings import flat, warn_once
from mdflow.training.devices import pick_device
from mdflow.training.optimiser import ENCODER_GROUP
from mdflow.training.pseudo_labels.uncertainty import foretelling

LEVELS = "supervised.level_weights"


def check_settings(config: DistillConfig, insisted: Collection[str]) -> None:
    """InputError for settings that do not go together. `insisted`: the flags, if the recipe was named too."""
    if changed := [key for key in without_effect(config) if key in insisted]:
        raise InputError(f"{', '.join(changed)} would have no effect with offline=true; leave out one or the other.")
    if config.label_folder and not config.offline:
        raise InputError("The recipe paper labels each batch itself; leave out --labels, or give --recipe offline.")
    if config.multi_frame and not config.offline and pick_device(config.device).type == "mps":
        raise InputError("multi_frame needs float64, which Apple's GPUs lack; leave it out, or give --device cpu.")


def require_preset(flags: Mapping[str, Any], run: DistillConfig) -> None:
    """InputError if a flag names a preset that the teacher cannot be trained for."""
    has_presets = run.offline and run.teacher.name == "fastflownet"  # else `check_turn` warns
    if has_presets and (reason := why_without_preset("teacher", run)) and (speed := flags.get("teacher_turn.speed")):
        raise InputError(
            f"With {reason} the teacher cannot be trained for the preset {speed}; leave out --speed, and the result "
            "runs as a network alone."
        )


def require_inputs(turns: Sequence[Turn], networks: Mapping[str, FlowNetwork], video: Dataset) -> None:
    """InputError if a turn needs the frame before a pair or the student's uncertainty, and there is none."""
    if any(turn.values().get("multi_frame") for turn in turns):
        require_previous(video, "multi_frame")
    if any(turn.values().get("confidence.deviation") for turn in turns):
        foretelling(networks["student"])


def unread(typed: Mapping[str, Any], turns: Sequence[Turn], run: DistillConfig) -> Iterator[str]:
    """A warning for each of the typed settings that no turn reads."""
    roles, read = {turn.role for turn in turns}, {key for turn in turns for key in flat(turn.settings)}
    by_clock = any(not turn.steps for turn in turns)
    for key, value in typed.items():
        role, is_own, name = key.partition("_turn.")
        if is_own and role not in roles:
            yield f"{key} has no effect: the {role} has no turn."
        elif name == "share" and not (by_clock and len(roles) > 1):
            yield f"{key} has no effect: it divides --minutes between two networks that learn."
        elif (key.startswith(PER_TURN) and key not in read) or (key in only_in("offline") and not run.offline):
            yield f"{key} has no effect: no turn of this plan reads it."
        elif value and key == "never_worse" and not run.reference_flow:
            yield f"{key} has no effect: it needs reference_flow=true."
        elif value and key in (("student_steps", "teacher_steps") if by_clock else ("minutes",)):
            yield f"{key} has no effect: the turns go by {'the clock' if by_clock else 'their steps'}."


def reset_factors(typed: Mapping[str, Any], turns: Sequence[Turn], recipe: Mapping[str, Turn]) -> Iterator[str]:
    """A warning for each of the recipe's factors that a typed rate turns off."""
    for turn, (key, rates) in product(turns, RESETS.items()):
        own, usual = (
            one.videos.get("noisy", {}).get(key, getattr(one, key)) for one in (turn, recipe.get(turn.role, turn))
        )
        prefix = f"{turn.role}_turn."
        if own == 1 != usual and prefix + key not in typed and any(typed.get(prefix + rate) for rate in rates):
            yield f"The {turn.role}'s rates apply as given, so its {key} is 1; --set {prefix}{key}={usual:g} keeps it."


def unread_in_paper(turns: Sequence[Turn], recipe: Mapping[str, Turn]) -> Iterator[str]:
    """A warning for each changed value that a turn of the recipe paper ignores, unless it applies in another turn."""
    for turn in turns:
        changed = turn.differences(recipe.get(turn.role, turn))
        for key in (key for key in unread_by(turn) if key in changed):
            if not any(key not in unread_by(one) and one.values().get(key) == changed[key] for one in turns):
                reason = "with" if turn.photometric else "without"
                mask = ", and masks by the learner's own occlusion" * (turn.photometric and "confidence" in key)
                yield (
                    f"{turn.role}_turn.{key} has no effect: in the recipe paper, a turn {reason} the photometric loss "
                    f"does not read it{mask}."
                )


def check_turns(
    turns: Sequence[Turn],
    recipe: Mapping[str, Turn],
    networks: Mapping[str, FlowNetwork],
    run: DistillConfig,
    has_begun: bool,
) -> Iterator[str]:
    """Check every turn and give the warnings. A run that `has_begun` goes on as it is, so errors only warn it."""
    yield from () if run.offline else unread_in_paper(turns, recipe)
    for role, network in networks.items():
        try:
            if role not in recipe:  # it only labels frames, which are padded to its stride
                height, width = (math.ceil(side / network.stride) * network.stride for side in run.augment.crop)
                check_crop(network, (height, width))
            for turn in (turn for turn in turns if turn.role == role and role in recipe):
                yield from check_turn(turn, recipe[role], network, run)
                is_new = turn.start == UNTRAINED and size_of(network)
                if turn.one_decoder and not has_begun and (is_new or has_one_decoder(network)):
                    yield from long_with_one_decoder(f"{role}_turn.one_decoder", turn.steps or 0, run.minutes)
        except InputError as error:
            if not has_begun:
                raise
            yield str(error)


def long_with_one_decoder(key: str, steps: int, minutes: float | None) -> Iterator[str]:
    """A warning if a FastFlowNet with one decoder trains for long; `key` is the setting that chooses one decoder."""
    if minutes >= LONG_MINUTES if minutes else steps >= LONG_STEPS:
        yield (
            "All levels of FastFlowNet share one decoder, so only 28 % of its weights learn. That suits a run of "
            f"minutes. To train five decoders in this long run, start it with --set {key}=false, best from the "
            "weights of a short run (--init)."
        )


def check_turn(turn: Turn, recipe: Turn, network: FlowNetwork, run: DistillConfig) -> Iterator[str]:
    """Raise InputError for a value that cannot run, and give a warning for each that has no effect.

    Values that are the default, or as in the `recipe`'s turn, pass: a recipe has them for many networks.
    """
    config, about = turn.config(run), f"{turn.role}_turn"
    try:
        key = "videos"
        for row in turn.videos.values():
            turn.changed(flat(row))
        key = "augment.crop"
        yield from check_crop_of(turn, network)
        if turn.values()[key := LEVELS]:
            output_weights(count_of_flows(turn, network, run), config.supervised)
        if turn.values()[key := "supervised.uncertainty"] and (run.offline or not turn.photometric):
            foretelling(network)
    except InputError as error:
        raise InputError(f"{str(error).rstrip('.')} ({about}.{key}).") from error
    blank = Turn.model_validate(recipe.model_dump(include=FIXED | SCHEDULE))  # with the defaults
    for key in sorted(turn.differences(recipe).keys() & turn.differences(blank).keys()):
        if reason := why_without_effect(key, turn, network, config):
            yield f"{about}.{key} has no effect: {reason}."
    for key, value in turn.options().items():
        if getattr(run, turn.role).options.get(key, value) != value:
            yield f"{turn.role}.options.{key} has no effect: {about}.size.{key} replaces it."


def check_crop_of(turn: Turn, network: FlowNetwork) -> Iterator[str]:
    """InputError unless a turn's crop fits its network at an input scale that the turn may have."""
    crop = turn.values()["augment.crop"]
    fitting = [shrink for shrink, stride in STRIDES.items() if math.gcd(*crop) % stride == 0]
    if turn.size != "auto" or not (fitting and network.input_scale):
        check_crop(turn.without_head(network), crop)
    elif len(fitting) < len(STRIDES):
        yield f"The {turn.role}'s augment.crop fits only shrink={fitting[0]}, and is rounded at another input scale."


def runnable(turn: Turn, run: DistillConfig) -> Turn:
    """The turn with other labels or steps, and a warning, where the run cannot give it those that it names."""
    changes: dict[str, Any] = {} if turn.steps or run.minutes else {"steps": run.steps}
    if (turn.labels == "files") != bool(run.label_folder):
        changes["labels"] = "files" if run.label_folder else turn.role
    for key, value in changes.items():
        reason = "the run has no minutes" if key == "steps" else f"label_folder is {run.label_folder or 'none'}"
        warn_once(f"{turn.role}_turn.{key} has no effect, and becomes {value}: {reason}.")
    return turn.model_copy(update=changes)


def why_without_effect(key: str, turn: Turn, network: FlowNetwork, config: DistillConfig) -> str:
    """Why the recipe, the network or other values leave a key of the turn no effect; empty if they do not."""
    if key in only_in("offline", Turn) and not config.offline:
        return "only the recipe offline has it"
    if key.startswith(("size", "speed", "one_decoder", "head_rate")) and not size_of(network):
        return f"only FastFlowNet has it, and this is {turn.network}"
    has_norm, optimiser = any(isinstance(one, _BatchNorm) for one in network.modules()), config.optimiser
    may_add = turn.size == "auto" and config._may_add_head and "head" not in getattr(config, turn.role).options
    has_head = may_add or (size_of(network) | turn.options()).get("head")
    fails, reason = {
        "frozen_update": ("update" not in dict(network.named_children()), f"{turn.network} has no update block"),
        "iterations": (not hasattr(network, "iterations"), f"{turn.network} has no iterations"),
        "matching": (not network._matches_all_pairs, f"only RAFT has it, and this is {turn.network}"),
        "encoder_factor": (ENCODER_GROUP not in network.parameter_groups, f"{turn.network} names no encoder"),
        "noise_factor": (not turn.noisy, "it needs noisy=true or auto"),
        "head_rate": (not has_head, "the network has no head"),
        "one_decoder": (turn.start != UNTRAINED and not has_one_decoder(network), "the weights have five decoders"),
        "enlarged": (not (turn.plain and size_of(network)), "it needs plain crops and FastFlowNet's fine iterations"),
        "photometric": (turn.photometric and config.offline and not turn.plain, "it needs plain crops, and plain is 0"),
        "corrected": ((turn.role, turn.labels) != ("teacher", "student"), "it needs the student's pseudo-labels"),
        "halved": (not config.refiner, "it needs refiner=true"),
        "frozen_norm": (not has_norm, f"{turn.network} has no BatchNorm"),
        "optimiser.soap": (optimiser.soap and optimiser.orthogonal, "optimiser.orthogonal=true chooses Muon"),
        "optimiser.decoupled": (optimiser.orthogonal or optimiser.soap, "Muon or SOAP is chosen"),
    }.get(key, (False, ""))
    return reason * fails


def with_fitting_weights(turns: Sequence[Turn], networks: Mapping[str, FlowNetwork], run: DistillConfig) -> list[Turn]:
    """If both roles have level weights, which fit the flows of only one network, the other's turns go without."""
    having = {turn.role: turn for turn in turns if turn.values().get(LEVELS)}
    others = [
        role
        for role, turn in having.items()
        if len(having) > 1 and count_of_flows(turn, networks[role], run) != len(turn.values()[LEVELS])
    ]
    if len(others) != 1:
        return list(turns)
    if ranks.number() == 0:
        logging.getLogger(__name__).warning("%s does not fit the %s's flows, which keep their gamma.", LEVELS, *others)
    return [turn.changed({LEVELS: []}) if turn.role in others else turn for turn in turns]


@torch.no_grad()
def count_of_flows(turn: Turn, network: FlowNetwork, run: DistillConfig) -> int:
    """How many flows a network gives in a training step of a turn."""
    images = torch.zeros(2, 3, *turn.fitted(network).config(run).augment.crop, device=pick_device(run.device))
    with fewer_iterations(network := for_training(copy.deepcopy(turn.without_head(network))), turn.most_iterations()):
        return len(network(images, images))
