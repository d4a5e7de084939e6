"""From the facts of a video to turns without `auto`. Nothing here reads a frame or runs a network."""

import math
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from mdflow.config import CLASSICAL, DEFAULT_MODEL, SHIPPED, DistillConfig
from mdflow.distillation.facts import Facts
from mdflow.distillation.recipe import shared_out
from mdflow.distillation.turn import CROP, Size, Turn
from mdflow.inference.presets import DEFAULT, input_scale

# 34 public clips had up to 0.11, and real snowfall 0.07. Simulated night, heavy rain and dense snow had 0.21 to 0.38.
NOISY = 0.125
OWN_SCALE = {"binning", "shrink", "coarse_passes", "finest_iterations"}  # options that a preset would not follow


def decide(turns: Sequence[Turn], facts: Facts, sized: Callable[[Turn], Turn]) -> list[Turn]:
    """The turns with the facts in place of each `auto`, and with the recipe's rows for that kind of video.

    `sized` gives a turn its network's size.
    """
    decided, shares = [], []
    for turn in turns:
        camera = (facts.camera or "turns") if turn.camera == "auto" else turn.camera
        # In heavy noise the pseudo-labels lose a fixed camera's small things, and higher rates would learn that.
        noisy = (facts.noise or 0) > NOISY and camera != "fixed" if turn.noisy == "auto" else turn.noisy
        turn = with_labels(turn, facts.own_flow).model_copy(update={"camera": camera, "noisy": noisy})
        if (share := turn.row().get("share")) is not None:
            shares.append(share if turn.role == "student" else 1 - share)
        has_crop, turn = CROP in turn.row(), turn.with_row()
        turn = sized(turn)
        decided.append(within_frames(turn, facts) if has_crop or further_binning(turn, facts) > 1 else turn)
    return shared_out(decided, shares[0]) if shares else decided


def with_labels(turn: Turn, own_flow: float | None) -> Turn:
    """The turn in which the student's flow is `corrected`, unless `Facts.own_flow` says that it is better as it is."""
    is_corrected = own_flow is None or own_flow >= 1
    return turn.model_copy(update={"corrected": is_corrected}) if turn.corrected == "auto" else turn


def within_frames(turn: Turn, facts: Facts) -> Turn:
    """The turn with its crop cut to the frames as its network sees them. Low frames give a wider one."""
    shrink, (high, wide) = turn.options().get("shrink", 1), turn.values()[CROP]
    height, width = (max(side // (facts.binning * further_binning(turn, facts) * shrink), 1) for side in facts.frame)
    wide = min(high * wide // min(high, height), width)
    if shrink == 2:  # A coarse level of odd width is pooled otherwise, and a road learned without that has holes.
        wide -= (wide - 32 * math.ceil(width / 32)) % 64
    return turn.changed({CROP: [min(high, height), max(wide, 1)]})


def with_size(turn: Turn, facts: Facts, own: Mapping[str, int], typed: Mapping[str, Any], may_add_head: bool) -> Turn:
    """The turn with a size in place of `auto`: its preset's input scale and a head, but for options that were `typed`.

    `own` is the network's size, and empty unless it is a FastFlowNet. At another size than the preset's the turn has
    no preset, and without a head other weights than the default's keep their size.
    """
    shrink = max(min(input_scale(turn.speed or DEFAULT, facts.frame) // facts.binning, 2), 1)
    usual = {"shrink": shrink, "fine_iterations": 0, "head": True}
    if turn.size == "auto":
        is_default = own and turn.start in (DEFAULT_MODEL, SHIPPED)  # whose head counts as an added one
        has_head = own and typed.get("head", may_add_head or (own["head"] and not is_default))
        # The default's weights leave the detail to their head, so a fine iteration takes its place.
        headless = usual | {"fine_iterations": 1, "head": False} if is_default else dict(own)
        size = (usual if has_head else headless) | {name: own[name] for name in own if name in typed}
        size |= {"binning": facts.binning} if own and facts.binning > 1 else {}
        turn = turn.model_copy(update={"size": Size.model_validate(size)})
    is_usual = own and dict(own) | turn.options() == usual and not typed.keys() & OWN_SCALE
    return turn if is_usual else turn.model_copy(update={"speed": None})


def why_without_preset(role: str, config: DistillConfig) -> str:
    """The settings that leave a role's FastFlowNet no preset in the recipe offline, in words; empty if none do."""
    options = getattr(config, role).options
    reasons = {
        "refiner=false": not config.refiner,
        "reference_flow=classical": config.reference_flow == CLASSICAL,
        f"{role}.options.head=false": not options.get("head", True),
    }
    reasons |= {f"{role}.options.{key}={one}": True for key, one in options.items() if key in OWN_SCALE}
    reasons |= {f"{role}.options.fine_iterations": options.get("fine_iterations")}
    return " and ".join(reason for reason, holds in reasons.items() if holds)


def further_binning(turn: Turn, facts: Facts) -> int:
    """By how much a turn's preset shrinks the run's frames before the network's `shrink` does."""
    seen = facts.binning * turn.options().get("shrink", 2)
    return max(input_scale(turn.speed, facts.frame) // seen, 1) if turn.speed else 1
