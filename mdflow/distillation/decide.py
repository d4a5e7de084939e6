"""From the facts of a video to turns without `auto`. Nothing here reads a frame or runs a network."""

import math
from collections.abc import Collection, Sequence

import numpy as np

from mdflow.distillation.facts import Facts
from mdflow.distillation.recipe import shared_out
from mdflow.distillation.turn import CROP, Size, Turn
from mdflow.networks.scale import LARGE
from mdflow.networks.sizes import best_trade, first_near_best

# 34 public clips had up to 0.11, and real snowfall 0.07. Simulated night, heavy rain and dense snow had 0.21 to 0.38.
NOISY = 0.125
PANORAMA = 2.5  # times as wide as high; KITTI's frames have 3.3


def decide(turns: Sequence[Turn], facts: Facts, on_roads: Collection[str] = ()) -> list[Turn]:
    """The turns with the facts in place of each `auto`, and with the recipe's rows for that kind of video.

    `on_roads` are the roles whose starting weights know roads.
    """
    decided, shares = [], []
    for turn in turns:
        camera = (facts.camera or "turns") if turn.camera == "auto" else turn.camera
        # In heavy noise the pseudo-labels lose a fixed camera's small things, and higher rates would learn that.
        noisy = (facts.noise or 0) > NOISY and camera != "fixed" if turn.noisy == "auto" else turn.noisy
        turn = turn.model_copy(update={"camera": camera, "noisy": noisy})
        if (share := turn.row().get("share")) is not None:
            shares.append(share if turn.role == "student" else 1 - share)
        has_crop, turn = CROP in turn.row(), turn.with_row()
        if turn.size == "auto":
            turn = turn.model_copy(update={"size": best_size(facts, turn.role, turn.seen_side, turn.role in on_roads)})
        decided.append(within_frames(turn, facts) if has_crop else turn)
    return shared_out(decided, shares[0]) if shares else decided


def within_frames(turn: Turn, facts: Facts) -> Turn:
    """The turn with its crop cut to the frames as its network sees them. Low frames give a wider one."""
    shrink, (high, wide) = turn.options().get("shrink", 1), turn.values()[CROP]
    height, width = (max(side // (facts.binning * shrink), 1) for side in facts.frame)
    wide = min(high * wide // min(high, height), width)
    if shrink == 2:  # A coarse level of odd width is pooled otherwise, and a road learned without that has holes.
        wide -= (wide - 32 * math.ceil(width / 32)) % 64
    return turn.changed({CROP: [min(high, height), max(wide, 1)]})


def best_size(facts: Facts, role: str, seen_side: int = 0, knows_roads: bool = False) -> Size:
    """Below 720p the first of a role's sizes whose error is near the least; from there on the best trade for time."""
    sizes, side = facts.sizes[role], min(facts.frame) / facts.binning
    if seen_side:  # the road's errors before training do not tell which scale can learn it
        fitting = [one for one in sizes if side / (one.size.shrink or 1) <= seen_side] or sizes[:1]
        # The weights for roads are about as accurate on halved frames, but a panorama would keep too few lines.
        halved = [one for one in fitting if one.size.shrink == 2 and max(facts.frame) < PANORAMA * min(facts.frame)]
        fitting = halved if knows_roads and halved else fitting
        return min(fitting, key=lambda one: one.size.shrink or 1).size
    errors, is_large = [one.error for one in sizes], math.prod(facts.frame) >= LARGE
    # A tenth of a pixel could be all of a fixed camera's small things. Only the errors of `binnings` guard those.
    if is_large and len(sizes) > 1 and (facts.camera != "fixed" or sizes[0] in facts.binnings):
        return sizes[best_trade(errors, [one.work for one in sizes])].size
    return sizes[first_near_best(list(np.c_[errors]))].size
