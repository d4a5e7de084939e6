"""From what was asked of `distill` to its plan: resolve the starting weights, overlay each turn, and check it."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from mdflow.config import SHIPPED, UNTRAINED, DistillConfig, _only_in
from mdflow.distillation import session
from mdflow.distillation.asked import Asked, for_turns, translated, without_unused
from mdflow.distillation.checks import (
    check_settings,
    check_turns,
    reset_factors,
    runnable,
    unread,
    with_fitting_weights,
)
from mdflow.distillation.recipe import OTHER, recipe_turn, row_of, steps_of, turns_of
from mdflow.distillation.starts import networks_of, resolved
from mdflow.distillation.stored_plan import edited_settings, lowered, resumed_turns, unheeded
from mdflow.distillation.turn import PER_TURN, RATE, SCHEDULE, Turn
from mdflow.system.settings import build, nested, overlay
from mdflow.training._start import start_of
from mdflow.training.messages import warn
from mdflow.training.request import Request, for_device
from mdflow.training.runs.folder import flat

NAMED = SHIPPED, UNTRAINED  # the starts that take the recipe's options; a file of weights has its own


def planned(request: Request) -> tuple[DistillConfig, tuple[Turn, ...]]:
    """The settings for config.yaml, and the turns. Nothing is written; InputError for a value that cannot apply."""
    asked = translated(request)
    # 1. The recipe gives each role a turn, and a stored plan has its own in their place.
    config, recipe, defaults = from_recipe(asked)
    starts, goes_on = resolved(config, asked.request), asked.request.goes_on(config)
    stored = partial(from_plan, asked, offline=config.offline) if asked.stored else None
    # 2. Over those turns lie the file's settings, and then the flags.
    typed = flat(config.model_dump(mode="json")) if goes_on and not stored else for_turns(asked, defaults)
    turns = [runnable(turn, config) for turn in turns_of(starts, recipe.values(), typed, stored)]
    # 3. Each turn is checked against its network.
    turns = checked(asked, config, turns, recipe)
    return config if goes_on else recorded(config, turns, recipe), tuple(turns)


def from_recipe(asked: Asked) -> tuple[DistillConfig, dict[str, Turn], dict[str, Any]]:
    """The run's settings, the recipe's turn for each role that learns, and the defaults of the last such role."""
    request = asked.request
    starts = resolved(request.config(DistillConfig, asked.base), request)  # the weights choose the recipe's rows
    trained = [role for role in steps_of(starts) if session.starts_trained(role, starts, request)]
    defaults = {role: defaults_of(starts, role, trained, asked) for role in steps_of(starts) or ["teacher"]}
    last = list(defaults.values())[-1]
    shared = {key: one for turn in asked.stored[-1:] for key, one in flat(turn.settings).items() if key != RATE}
    config = without_unused(request.config(DistillConfig, nested(last | shared)), request)
    check_settings(config)
    starts = resolved(config, request)
    turns = {role: recipe_turn(starts, role, role in trained, defaults[role], asked.typed) for role in steps_of(starts)}
    return config, turns, last


def checked(asked: Asked, config: DistillConfig, wanted: list[Turn], recipe: dict[str, Turn]) -> list[Turn]:
    """The turns that will run, which are the stored ones if the run is resumed. It warns of what has no effect."""
    request = asked.request
    starts, goes_on = resolved(config, request), request.goes_on(config)
    turns = lowered(resumed_turns(config.out, wanted), config) if goes_on else wanted
    if goes_on or asked.stored:
        turns = [turn.with_edits_kept(recipe.get(turn.role, turn)) for turn in turns]
    networks = networks_of(starts, request, download=False)
    turns = with_fitting_weights(turns, networks, starts)
    # A config file may list settings that nobody chose, and a plan lists those of the other recipe too.
    edits = {key: one for key, one in asked.typed.items() if asked.stored and key not in _only_in("offline")}
    warnings = [*unread(edits | request.typed_flags(), turns, config)]
    warnings += reset_factors(request.typed_flags() if "format" in asked.typed else asked.typed, turns, recipe)
    warnings += check_turns(turns, recipe, networks, starts, goes_on)
    if goes_on and asked.stored:
        warnings += unheeded(config, turns, with_fitting_weights(wanted, networks, starts))
    elif goes_on and (edited := edited_settings(config.out)):
        warnings.append(f"--resume does not read the settings in plan.yaml; give {', '.join(edited)} by --set.")
    for sentence in dict.fromkeys(warnings):
        warn(sentence)
    return turns


def defaults_of(starts: DistillConfig, role: str, trained: list[str], asked: Asked) -> dict[str, Any]:
    """All settings of a role on this device where nothing is typed, with the options and steps of both roles."""
    row = row_of(starts, role, role in trained)
    derived = for_device(starts, starts.offline, row.get("gpu_batch_factor", 1))
    config = build(DistillConfig, base=overlay(row["settings"], derived))
    found = config.model_dump(mode="json")
    found["batch_size"] *= row.get("batch_factor", 1)
    found["renew"] &= "pairs" not in asked.typed
    for one in OTHER:
        start = start_of(getattr(starts, one))
        row = row_of(starts, one, one in trained or start == SHIPPED)
        found[one]["options"] = row.get(f"{one}_options", row.get("options", {})) if start in NAMED else {}
        found[f"{one}_steps"] = None if starts.minutes or "steps" in asked.typed else row.get("default_steps")
    return flat(overlay(found, asked.base))


def from_plan(asked: Asked, fresh: Sequence[Turn], offline: bool) -> Iterator[Turn]:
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
            _only_in("network", Turn): turn.network != new.network,
            _only_in("weights", Turn): turn.start != new.start == UNTRAINED,
            _only_in("offline", Turn): "offline" in typed and not offline,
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
