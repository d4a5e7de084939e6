"""Which weights a turn of a distillation ends with."""

import copy
from collections.abc import Callable

from mdflow.distillation.turn import Turn
from mdflow.evaluation.ratios import GAIN, LOSS, ratio_of
from mdflow.evaluation.validation import digest_of
from mdflow.networks.mixing import mixed_weights
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training.head import set_holding
from mdflow.training.runs.folder import RunFolder
from mdflow.training.runs.kept import keep, was_refused

# Shares of the old figure. The held-out pairs are much like those that were learned, so they overrate a turn.
GREAT_GAIN = 0.5  # up to it the new weights are better than their mean with the old ones, on other frames too
DRIVE_GAIN = 0.85  # a preset gets down to it by learning a short drive's speed by heart, and then fails at others
FAR_AHEAD = 0.8  # times the mean's figure, below which the mean has lost what the new weights have learned


def is_clear_gain(turn: Turn, new: float, old: float) -> bool:
    """Whether validation's figure fell by enough that the true error has fallen too."""
    needed = DRIVE_GAIN if turn.speed and turn.camera == "travels" else GAIN
    return ratio_of(new, old) < needed and max(old - new, 0) >= turn.least_gain


def may_keep_mean(turn: Turn, mean: float, old: float, after_clear_gain: bool) -> bool:
    """Whether the mean of start and result is good enough by validation's figures of that mean and of the start.

    In a preset it must gain, and do so clearly unless the trained weights have. Elsewhere it must only do no harm.
    """
    if not turn.speed:
        return ratio_of(mean, old) < LOSS
    return ratio_of(mean, old) < 1 if after_clear_gain else is_clear_gain(turn, mean, old)


def settle(
    turn: Turn,
    learner: FlowNetwork,
    before: FlowNetwork,
    earlier: FlowNetwork | None,
    compared: Callable[[FlowNetwork, FlowNetwork], tuple[float, float]],
    folder: RunFolder,
) -> list[str]:
    """Leave the learner its trained weights if they clearly gained, or else give it safer ones; a remark on that.

    The mean of start and result has most of a gain, and little of what training has forgotten (Wortsman et al., CVPR
    2022). In a preset and on a drive it is preferred, unless the trained weights gain greatly or are far ahead of it.
    `compared` gives validation's figures of two networks, in pixels.
    `earlier` is what the turn had ended with before it was resumed.
    """
    if earlier is not None:  # a turn that took no further step is not validated again
        if ranks.from_first(digest_of(earlier) == digest_of(learner)):
            return []
        if ranks.from_first(folder.writes and was_refused(folder, turn.stage, learner)):
            learner.load_state_dict(earlier.state_dict())
            return [f"{turn.stage}: keeps its result from before --resume, since it took no further step."]
    chosen, what, advice = learner, "", ""
    new, old = compared(learner, before)
    ratio, is_clear = ratio_of(new, old), is_clear_gain(turn, new, old)
    if not is_clear or ((turn.speed or turn.camera == "travels") and ratio > GREAT_GAIN):
        set_holding(mean := copy.deepcopy(before), turn.held_still)  # the head's limits have no meaningful mean
        mean.load_state_dict(mixed_weights(mean.state_dict(), learner.state_dict(), 0.5))
        mixed = compared(mean, before)
        if is_clear and ratio < FAR_AHEAD * ratio_of(*mixed):
            chosen = learner
        elif may_keep_mean(turn, *mixed, after_clear_gain=is_clear):
            reason = "the new ones alone tend to gain only" if is_clear else "validation found no clear gain"
            chosen, what = mean, f"keeps the mean of the old and the new weights, since {reason}"
        elif turn.speed or not is_clear:
            chosen, what = before, "rolled back, since validation found no gain"
            advice = " Train for longer, or on more varied video." if turn.photometric and not turn.speed else ""
    if earlier is not None and ratio_of(*compared(chosen, earlier)) > 1:
        chosen, what, advice = earlier, "keeps its result from before --resume, since validation found no gain", ""
    keep(folder, turn.stage, chosen)
    if chosen is learner:
        return []
    refused = folder.save_network(f"checkpoints/refused_{turn.stage}", learner)
    learner.load_state_dict(chosen.state_dict())
    return [f"{turn.stage}: {what} on the held-out video; the new weights are in checkpoints/{refused.name}.{advice}"]
