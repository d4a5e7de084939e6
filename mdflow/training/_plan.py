"""The plan of a distillation: all that is decided before its first step. The numbers are in configs/recipes/distill."""

import math
from collections.abc import Collection, Mapping
from functools import reduce
from typing import Any, Literal

from mdflow.config import _FROM_TEACHER, SHIPPED, UNTRAINED, Count, DistillConfig, Share, _recipe, _recipe_turns
from mdflow.networks._own import is_code
from mdflow.system import ranks
from mdflow.system.settings import Settings, build, overlay, put
from mdflow.training._paper import only_in_paper
from mdflow.training._start import start_of
from mdflow.training.devices import pick_device
from mdflow.training.runs.folder import flat

OTHER = {"student": "teacher", "teacher": "student"}  # in the order of their turns
LONG_STEPS, LONG_MINUTES = 10_000, 120  # of a GPU: a tenth of the steps of RAFT's first published stage
READ = "batch_size", "augment.", "confidence.", "supervised.", "optimiser.", "multi_frame"  # by every turn
READ_IF_PHOTOMETRIC = "loss.", "unsupervised", "labels"


class Turn(Settings):
    """One network learns."""

    stage: str
    role: Literal["student", "teacher"]
    network: str
    start: str
    labels: Literal["student", "teacher", "files"]  # whose it learns, unless validation finds them clearly worse
    steps: Count | None  # none: by the clock
    share: Share = 1  # of the minutes that are left; in a recipe, of a round's
    shift: int = 0  # added to the seed: no turn sees the batches of another again
    rate_share: Share = 1  # of the setting optimiser.learning_rate
    plain: Share = 0  # of the samples: crops that are not augmented
    enlarged: Share = 0  # of these, if the network has fine iterations
    halved: bool = False  # whether they have the size at which the network labels
    photometric: bool = False  # whether they also have the photometric and smoothness losses
    frozen_norm: bool = False  # whether BatchNorm keeps its statistics
    iterations: Count | None = None  # the most that a RAFT takes in a step; it labels and is stored with all of its own
    first_pairs: Count = 24  # that each process labels, one a step; then one in ...
    pair_every: Count = 16  # ... so many steps
    settings: dict[str, Any]  # those that it reads, with the rate that applies

    def config(self, run: DistillConfig) -> DistillConfig:
        """The run's settings as this turn has them."""
        batch_size = math.lcm(self.settings.get("batch_size", run.batch_size), ranks.count())
        return build(DistillConfig, base=overlay(run.model_dump(), self.settings), batch_size=batch_size)

    def entered(self, steps: int) -> int:
        """How many pairs a rank has learned from after so many steps."""
        return min(steps, self.first_pairs + steps // self.pair_every)


def plan_of(
    config: DistillConfig, accurate: Collection[str], batch_size: int = 1, typed: Collection[str] | None = None
) -> tuple[Turn, ...]:
    """The turns of a run. `accurate`: the roles whose weights are only fine-tuned; `batch_size`: the device's.

    The config has the settings of the last network that learns. They reach the other only if they were `typed` or
    differ from their defaults; without `typed` all do.
    """
    steps, given = steps_of(config), flat(config.model_dump(mode="json"))
    usual = {role: flat(defaults_of(config, role, batch_size)) for role in steps}
    turns: list[Turn] = []
    for number, role in ((number, role) for number in range(1, config.rounds + 1) for role in steps):
        own = sections_of(config, role, role in accurate)
        untouched = [key for key, one in usual[list(steps)[-1]].items() if given.get(key) == one]
        values = given | {key: usual[role][key] for key in untouched if typed is not None and key not in typed}
        values["optimiser.learning_rate"] = float(f"{own.get('rate_share', 1) * values['optimiser.learning_rate']:g}")
        read, own["settings"] = READ + (READ_IF_PHOTOMETRIC if own.get("photometric") else ()), {}
        for key, value in values.items():
            if key.startswith(read) and not (config.offline and only_in_paper(key)):
                put(own["settings"], key.split("."), value)
        forward = sections_of(config, "student", "student" in accurate)["share"] if len(steps) > 1 else 0
        left = config.rounds + 1 - number  # all rounds take equally long
        own["share"] = forward / left if forward and role == "student" else (1 - forward) / (left - forward)
        is_first = not turns and config.offline and is_new(config, OTHER[role]) and not is_new(config, role)
        learns_own = is_first or not sections_of(config, OTHER[role]).get("teaches", True)
        own["labels"] = "files" if config.label_folder else role if learns_own else OTHER[role]
        own |= {"stage": f"round{number}_{role}", "role": role, "shift": 2000 * number + 1000 * (role == "teacher")}
        own |= {"network": getattr(config, role).name, "start": start_of(getattr(config, role))}
        own["steps"] = None if config.minutes else steps[role]
        turns.append(Turn(**{key: value for key, value in own.items() if key in Turn.model_fields}))
    return tuple(turns)


def steps_of(config: DistillConfig) -> dict[str, int]:
    """The roles that learn, with their steps in a round."""
    return {role: steps for role, steps in zip(OTHER, config.turns(), strict=True) if steps}


def recipe_of(config: DistillConfig) -> str:
    """The name of its recipe."""
    return "offline" if config.offline else "paper"


def defaults_of(config: DistillConfig, role: str, batch_size: int) -> dict[str, Any]:
    """All settings of a role, where nothing is typed."""
    own = sections_of(config, role)
    base = overlay(_recipe("distill", recipe_of(config)), own.get("settings", {}))
    return build(DistillConfig, base=base, batch_size=batch_size * own.get("batch_factor", 1)).model_dump(mode="json")


def sections_of(config: DistillConfig, role: str, accurate: bool = False) -> dict[str, Any]:
    """What the recipe says of a role's turns. It explains the words."""
    holds: Mapping[str, object] = {
        "new" if is_new(config, role) else "trained": True,
        "shipped": start_of(getattr(config, role)) == SHIPPED,
        "accurate": accurate,
        "mutual": all(config.turns()) and start_of(config.student) != _FROM_TEACHER,
        "outmatched": is_outmatched(config, role),
        "files": config.label_folder,
    }
    words = {role, getattr(config, role).name, f"beside-{getattr(config, OTHER[role]).name}"}
    words |= {pick_device(config.device).type, *filter(holds.get, holds)}
    sections = _recipe_turns("distill", recipe_of(config)).items()
    return reduce(overlay, (section for name, section in sections if words.issuperset(name.split())), {})


def is_new(config: DistillConfig, role: str) -> bool:
    """Whether a network starts from nothing; a user's code may load weights."""
    own = config.teacher if start_of(getattr(config, role)) == _FROM_TEACHER else getattr(config, role)
    return (str(own.init) if is_code(own.name) else start_of(own)) == UNTRAINED


def is_outmatched(config: DistillConfig, role: str) -> bool:
    """Whether a new network lacks the budget to get ahead of the other."""
    enough = config.minutes >= LONG_MINUTES if config.minutes else config.turns()[0] >= LONG_STEPS
    is_long = enough and pick_device(config.device).type != "cpu"
    return is_new(config, role) and not (is_new(config, OTHER[role]) or is_long) and all(config.turns())
