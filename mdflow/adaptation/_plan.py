"""The turns of `adapt`, as configs/recipes/adapt has them."""

from collections.abc import Sequence

import numpy as np

from mdflow.adaptation._windows import SMALLEST
from mdflow.config import AugmentConfig, DistillConfig, Share, _AdaptPresetsConfig, _recipe_turns
from mdflow.system.settings import Settings, build
from mdflow.training._plan import plan_of, row_of
from mdflow.training._turn import RATE, Size, Turn

RECIPE = "synthetic_pairs"
TURNS = _recipe_turns("adapt", RECIPE)
SHARED = {"steps", "minutes", "seed", "deterministic", "checkpoint_every", "keep", "score_every"}


class Planned(Settings):
    """A turn with its `shares` of the minutes that are left: a network's `turn`, or else that of a preset's refiner."""

    stage: str
    shares: dict[str, Share]
    rate: float
    turn: Turn | None = None


def turns_of(config: _AdaptPresetsConfig) -> tuple[Planned, ...]:
    """All turns that the run may take."""
    found = []
    for one in TURNS["one" if config.speed else "all"]:
        stage, rate, turn = one["stage"].replace("SPEED", str(config.speed)), config.optimiser.learning_rate, None
        if own := TURNS.get(stage):
            turns = plan_of(distillation(config, own["network"]), ["teacher"])
            turn = next(turn for turn in turns if turn.stage == stage).model_copy(
                update=own | {"size": Size(), "videos": {}}
            )
            turn = turn.at_rate(rate)
            rate = turn.values()[RATE]
        found.append(Planned(stage=stage, shares=one["shares"], rate=rate, turn=turn))
    return tuple(found)


def distillation(config: _AdaptPresetsConfig, network: str) -> DistillConfig:
    """The recipe of `distill` for a network, with this run's settings."""
    crop = np.clip(config.augment.crop, SMALLEST, AugmentConfig().crop if network == "ladderflow" else None)
    own = config.model_dump(include=SHARED)
    own |= {"offline": True, "rounds": 2, "student_steps": 0, "device": "cpu", "complete_labels": False}
    own |= {"batch_size": 1, "score_pairs": 1, "data__workers": 0, "data__frame": config.data.frame}
    own |= {"augment__crop": (crop // SMALLEST * SMALLEST).tolist(), "teacher__name": network}
    return build(DistillConfig, base=row_of(build(DistillConfig, **own), "teacher", True)["settings"], **own)


def plan_lines(turns: Sequence[Planned], config: _AdaptPresetsConfig) -> str:
    """A line for each turn."""
    lines = ["Plan; the first turn finds the video noisy, promising or clean:"]
    for one in turns:
        learns = f"{one.turn.network} learns pseudo-labels" if one.turn else "the refiner learns synthetic pairs"
        shares = "/".join(dict.fromkeys(f"{100 * share:.0f}" for share in one.shares.values()))
        length = f"{shares} % of the time left" if config.minutes else f"{config.steps} steps"
        unless = "" if "clean" in one.shares else ", unless it is clean"
        lines.append(f"  {one.stage}: {learns} at a rate of {one.rate:g}, for {length}{unless}.")
    return "\n".join(lines)
