"""The one planner of `distill`: choose the starting weights, open the networks, make the turns, and check them.

A turn's values come from the recipe, then from a stored plan, then from a config file, and last from the flags.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from mdflow.config import AUTO, SHIPPED, UNTRAINED, DistillConfig, only_in
from mdflow.data.datasets.videos import keep_one_file_open
from mdflow.data.sample import Dataset
from mdflow.distillation.asked import Asked
from mdflow.distillation.checks import (
    check_turns,
    require_preset,
    reset_factors,
    runnable,
    unread,
    with_fitting_weights,
)
from mdflow.distillation.paper import without_effect
from mdflow.distillation.recipe import OTHER, in_rounds, recipe_turn, row_of, steps_of
from mdflow.distillation.session import starts_trained
from mdflow.distillation.starts import networks_of, starts_for, with_starts
from mdflow.distillation.stored_plan import edited_settings, lowered, resumed_turns, unheeded
from mdflow.distillation.turn import PER_TURN, RATE, SCHEDULE, Turn
from mdflow.networks.network import FlowNetwork
from mdflow.system.settings import build, flat, nested, overlay
from mdflow.training.judging import Judges, open_judges
from mdflow.training.messages import warn
from mdflow.training.request import Request, for_device
from mdflow.training.start import open_training_data, start_of


@dataclass
class Plan:
    """What a run will do. `config` goes to config.yaml, and `starts` is the same with the starting weights named."""

    request: Request
    config: DistillConfig
    starts: DistillConfig
    turns: tuple[Turn, ...]
    download: bool = True

    @cached_property
    def networks(self) -> dict[str, FlowNetwork]:
        """The networks by role, which each further process opens for itself."""
        return networks_of(self.starts, self.request, self.download)

    @cached_property
    def judges(self) -> Judges:
        """The sets with ground truth that measure the run, read and checked."""
        return open_judges(self.config, self.request.judges)

    @cached_property
    def dataset(self) -> Dataset:
        """All pairs of the video, which each further process opens for itself too."""
        dataset = open_training_data(self.config, self.judges)
        if self.config.offline:  # which reads single pairs from all over the video
            keep_one_file_open(dataset)
        return dataset

    def __getstate__(self) -> dict[str, Any]:
        return {key: one for key, one in vars(self).items() if key not in ("networks", "dataset")}


def make_plan(asked: Asked, download: bool = True) -> Plan:
    """Nothing is written; InputError for a value that cannot apply. Only with `download` are published weights read."""
    request, goes_on, chosen = asked.request, asked.resumed is not None, starts_for(asked)
    options = {role: {"options": options_of(with_starts(asked.config, chosen), role, asked)} for role in OTHER}
    starts = with_starts(request.config(DistillConfig, overlay(options, asked.base)), chosen)
    networks = networks_of(starts, request, download)
    trained = [role for role in steps_of(starts) if starts_trained(role, starts, networks.__getitem__)]

    defaults = {role: defaults_of(starts, role, trained, asked, options) for role in steps_of(starts) or ["teacher"]}
    last = list(defaults.values())[-1]
    shared = {key: one for turn in asked.stored[-1:] for key, one in flat(turn.settings).items() if key != RATE}
    config = request.config(DistillConfig, nested(last | shared))
    if unused := without_effect(config):
        warn(f"{', '.join(unused)} has no effect in the recipe offline; --recipe paper uses it.")
        config = DistillConfig(**overlay(config.model_dump(), nested(unused)))
    starts = with_starts(config, chosen)
    recipe = {
        role: recipe_turn(starts, role, role in trained, defaults[role], asked.typed) for role in steps_of(starts)
    }

    typed = typed_over_turns(asked, config, last)
    wanted = in_rounds([turn.steered(typed) for turn in recipe.values()], starts)
    wanted = [runnable(turn.trimmed(), config) for turn in (from_plan(asked, wanted) if asked.stored else wanted)]
    turns = lowered(resumed_turns(config.out, wanted), config) if goes_on else wanted
    if goes_on or asked.stored:
        turns = [turn.with_edits_kept(recipe.get(turn.role, turn)) for turn in turns]
    turns = with_fitting_weights(turns, networks, starts)

    plan = Plan(request, config if goes_on else recorded(config, turns, recipe), starts, tuple(turns), download)
    plan.networks = networks
    for sentence in dict.fromkeys(warnings_of(plan, asked, recipe, wanted, unused)):
        warn(sentence)
    return plan


def options_of(starts: DistillConfig, role: str, asked: Asked) -> dict[str, Any]:
    """The recipe's options for a role's network. Weights that the user has named by their file bring their own."""
    start = start_of(getattr(starts, role))
    if start not in (SHIPPED, UNTRAINED) and str(getattr(asked.config, role).init) != AUTO:
        return {}
    row = row_of(starts, role, start != UNTRAINED)
    return dict(row.get(f"{role}_options", row.get("options", {})))


def defaults_of(
    starts: DistillConfig, role: str, trained: list[str], asked: Asked, options: dict[str, Any]
) -> dict[str, Any]:
    """All settings of a role on this device where nothing is typed, with the options and steps of both roles."""
    row = row_of(starts, role, role in trained)
    derived = for_device(starts, starts.offline, row.get("gpu_batch_factor", 1))
    found = build(DistillConfig, base=overlay(row["settings"], derived | options)).model_dump(mode="json")
    found["batch_size"] *= row.get("batch_factor", 1)
    found["renew"] &= "pairs" not in asked.typed
    for one in OTHER:
        row = row_of(starts, one, one in trained or start_of(getattr(starts, one)) == SHIPPED)
        found[f"{one}_steps"] = None if starts.minutes or "steps" in asked.typed else row.get("default_steps")
    return flat(overlay(found, asked.base))


def typed_over_turns(asked: Asked, config: DistillConfig, defaults: Mapping[str, Any]) -> dict[str, Any]:
    """The settings that are laid over the recipe's turns. `defaults`: those of the last role that learns."""
    if asked.resumed is not None and not asked.stored:
        return flat(config.model_dump(mode="json"))
    if not asked.of_last_role:
        return asked.typed
    return {key: one for key, one in asked.typed.items() if defaults.get(key) != one} | asked.request.typed_flags()


def warnings_of(
    plan: Plan, asked: Asked, recipe: Mapping[str, Turn], wanted: Sequence[Turn], told: Mapping[str, Any]
) -> Iterator[str]:
    """Check each turn against its network, and name what has no effect, except for the keys that were `told`."""
    flags, goes_on = asked.request.typed_flags(), asked.resumed is not None
    require_preset({} if goes_on else flags, plan.starts)
    # A config file may list settings that nobody chose, and a plan lists those of the other recipe too.
    edits = {key: one for key, one in asked.typed.items() if asked.stored and key not in only_in("offline")}
    yield from unread({key: one for key, one in (edits | flags).items() if key not in told}, plan.turns, plan.starts)
    yield from reset_factors(flags if "format" in asked.typed else asked.typed, plan.turns, recipe)
    yield from check_turns(plan.turns, recipe, plan.networks, plan.starts, goes_on)
    if goes_on and asked.stored:
        yield from unheeded(plan.config, plan.turns, with_fitting_weights(wanted, plan.networks, plan.starts))
    elif goes_on and (edited := edited_settings(plan.config.out)):
        yield f"--resume does not read the settings in plan.yaml; give {', '.join(edited)} by --set."


def from_plan(asked: Asked, fresh: Sequence[Turn]) -> Iterator[Turn]:
    """The turns of a plan's file under the typed settings. `fresh`: the turns that the run would have without it.

    An added round repeats the last turn of each role, and an added role takes its fresh turns.
    """
    typed, flags, order = asked.typed, asked.request.typed_flags(), [one.stage for one in asked.stored]
    stored, last = {one.stage: one for one in asked.stored}, {one.role: one for one in asked.stored}
    if all(one.role in last for one in fresh):
        fresh = sorted(fresh, key=lambda one: [*order, one.stage].index(one.stage))
    for new in fresh:
        role, turn = new.role, stored.get(new.stage, last.get(new.role, new))
        if new.stage not in stored and role in last and new.round <= max(one.round for one in asked.stored):
            continue  # the turn was deleted from the file
        replaced = {  # which values are the fresh turn's, and when
            ("stage", "network", "start"): True,
            tuple(SCHEDULE): new.stage not in stored,
            ("steps",): typed.keys() & {"steps", "minutes", f"{role}_steps"},
            ("share",): any(key.endswith(("rounds", "_steps", "_turn.share")) for key in typed),
            ("shift",): f"{role}_turn.shift" in typed,
            ("labels",): "label_folder" in flags,
            only_in("network", Turn): turn.network != new.network,
            only_in("weights", Turn): turn.start != new.start == UNTRAINED,
            only_in("offline", Turn): typed.keys() & {"offline", "recipe"} and not asked.config.offline,
        }
        settings = {key: flat(turn.settings).get(key, one) for key, one in flat(new.settings).items()}
        fixed = [] if turn.size == "auto" else [*turn.options(), "binning"]
        sizes = {f"size.{key}": None for key in fixed if f"{role}.options.{key}" in flags}
        turn = turn.model_copy(update={"settings": nested(settings)}).changed(sizes).steered(typed)
        turn = turn.model_copy(update={key: getattr(new, key) for keys in replaced if replaced[keys] for key in keys})
        new = new.changed({"camera": turn.camera, "noisy": turn.noisy}).with_row()
        if turn.with_row().rate_share != new.rate_share and f"{role}_turn.{RATE}" not in typed:
            warn(
                f"{turn.stage} keeps the plan's learning_rate, {turn.values()[RATE]:g}, which follows neither its "
                f"rate_share nor --init. For the recipe's with these weights, give --set "
                f"{role}_turn.{RATE}={new.values()[RATE]:g}."
            )
        if turn.share != new.share and turn.steps:
            warn(f"The share of {turn.stage} has no effect, since that turn goes by steps.")
        yield turn


def recorded(config: DistillConfig, turns: Sequence[Turn], recipe: Mapping[str, Turn]) -> DistillConfig:
    """The config whose `ROLE_turn` also has what else sets a role apart, so that config.yaml gives the turns again."""
    shared = {key: one for key, one in flat(config.model_dump(mode="json")).items() if key.startswith(PER_TURN)}
    for role, turn in {turn.role: turn for turn in turns}.items():
        own = flat(getattr(config, name := f"{role}_turn"))
        for _ in range(3):  # a rate_share that is recorded changes the rate, and a rate resets its factors
            own = turn.differences(recipe[role].steered(shared | flat({name: own}))) | own
        config = config.model_copy(update={name: nested(own)})
    return config
