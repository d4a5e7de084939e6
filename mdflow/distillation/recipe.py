"""The turns as a distillation's recipe has them. The numbers are in configs/recipes/distill."""

from collections.abc import Mapping, Sequence
from functools import reduce
from itertools import product
from typing import Any

from mdflow.config import FROM_TEACHER, UNTRAINED, DistillConfig, RunConfig, recipe_settings, recipe_turns
from mdflow.distillation.turn import RATE, Turn, is_per_turn
from mdflow.networks.own import is_code
from mdflow.system import ranks
from mdflow.system.settings import nested, overlay, validated
from mdflow.training.devices import pick_device
from mdflow.training.start import GIVEN, start_of

OTHER = {"student": "teacher", "teacher": "student"}  # in the order of their turns
LONG_STEPS, LONG_MINUTES = 10_000, 120  # of a GPU: a tenth of the steps of RAFT's first published stage


def recipe_turn(
    config: DistillConfig, role: str, trained: bool, defaults: Mapping[str, Any], typed: Mapping[str, Any]
) -> Turn:
    """A role's first turn as the recipe has it. Its settings are the `defaults`, by keys such as "augment.crop".

    Of the `typed` settings only the batch size counts here, by which the steps between new pairs go.
    """
    row, own = row_of(config, role, trained), getattr(config, role)
    learns_own = role == "teacher" and config.offline and is_outmatched(config)
    row |= {"labels": "files" if config.label_folder else role if learns_own else OTHER[role], "role": role}
    row |= {"stage": f"round1_{role}", "shift": 2000 + 1000 * (role == "teacher"), "network": own.name}
    row |= {"steps": None if config.minutes else steps_of(config)[role], "start": start_of(own)}
    row["settings"] = nested({key: value for key, value in defaults.items() if is_per_turn(key, config.offline)})
    if is_new(config, role):  # the head would learn to mend the flow of random weights
        row.pop("head_rate", None)
    row.setdefault("frozen_norm", not (is_new(config, role) or is_code(own.name) or start_of(own) == GIVEN))
    turn = validated(Turn, {key: value for key, value in row.items() if key in Turn.model_fields})
    if "samples_per_pair" in row:
        batch_size = turn.steered(typed).values()["batch_size"]
        turn = turn.changed({"pair_every": max(row["samples_per_pair"] * ranks.count() // batch_size, 1)})
    return turn.at_rate(defaults[RATE])


def in_rounds(first: Sequence[Turn], config: DistillConfig) -> list[Turn]:
    """The turns of all rounds, from the first turn of each role. All rounds take equally long."""
    forward = first[0].share if first else 0  # the student's share of a round
    if len(first) > 1 and "share" in config.teacher_turn:
        teacher = first[1].share
        forward = forward / (forward + teacher or 1) if "share" in config.student_turn else 1 - teacher
    turns = [
        turn.model_copy(update={"stage": f"round{past + 1}_{turn.role}", "shift": turn.shift + 2000 * past})
        for past, turn in product(range(config.rounds), first)
    ]
    role = first[0].role if first else "teacher"
    if turns and config.offline and is_new(config, OTHER[role]) and not (is_new(config, role) or config.label_folder):
        turns[0] = turns[0].changed({"labels": getattr(config, f"{role}_turn").get("labels", role)})
    return shared_out(turns, forward)


def shared_out(turns: Sequence[Turn], forward: float) -> list[Turn]:
    """The turns, each with its share of the minutes that are left. `forward`: the student's share of a round."""
    forward, shared = forward * (len({turn.role for turn in turns}) > 1), []
    for turn in turns:
        left = turns[-1].round - turn.round + 1
        share = (1 - forward) / (left - forward or 1) if turn.role == turns[-1].role else forward / left
        shared.append(turn.model_copy(update={"share": share}))
    return shared


def row_of(config: DistillConfig, role: str, trained: bool) -> dict[str, Any]:
    """What the config's recipe says of a role: defaults, then the role, then the network."""
    name, state = recipe_of(config), "trained" if trained else "new"
    table = recipe_turns("distill", name, config.recipe_values)
    is_mutual = all(config.turns()) and start_of(config.student) != FROM_TEACHER
    kind = role if role == "teacher" or is_mutual else "student_alone"
    entries = table["defaults"], table["roles"].get(kind, {}), table["networks"].get(getattr(config, role).name, {})
    settings = recipe_settings("distill", name, stored=config.recipe_values)
    row = reduce(overlay, [{"settings": settings}, *(entry.get(state, {}) for entry in entries)])
    row = overlay(row, row.get(pick_device(config.device).type, {}))
    if role == "student" and start_of(config.student) == UNTRAINED:
        row = overlay(row, table.get("untrained_student", {}).get(config.student.name, {}))
    return row | table.get("outmatched", {}) if role == "student" and is_outmatched(config) else row


def steps_of(config: DistillConfig) -> dict[str, int]:
    """The roles that learn, with their steps in a round."""
    return {role: steps for role, steps in zip(OTHER, config.turns(), strict=True) if steps}


def recipe_of(config: DistillConfig) -> str:
    """The name of a distillation's recipe."""
    return "offline" if config.offline else "paper"


def owner_of_start(config: RunConfig, role: str) -> str:
    """The role whose weights a role starts from: a student may take the teacher's."""
    return "teacher" if role == "student" and start_of(getattr(config, role)) == FROM_TEACHER else role


def is_new(config: RunConfig, role: str) -> bool:
    """Whether a network starts from random weights. A user's code may load weights of its own."""
    own = getattr(config, owner_of_start(config, role))
    return (str(own.init) if is_code(own.name) else start_of(own)) == UNTRAINED


def is_outmatched(config: DistillConfig) -> bool:
    """Whether an untrained student lacks the budget to get ahead of the teacher."""
    enough = config.minutes >= LONG_MINUTES if config.minutes else config.turns()[0] >= LONG_STEPS
    is_long = enough and pick_device(config.device).type != "cpu"
    return is_new(config, "student") and not (is_new(config, "teacher") or is_long) and all(config.turns())
