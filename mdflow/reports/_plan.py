"""The plan of a training in a few lines."""

from collections.abc import Sequence

from mdflow.config import DistillConfig
from mdflow.training._turn import Turn
from mdflow.training.unsupervised import _PHOTOMETRIC


def plan_lines(turns: Sequence[Turn], run: DistillConfig) -> str:
    """The turns of the first round, and what validation decides."""
    lines, left = ["Plan:" if run.rounds == 1 else f"Plan, for each of up to {run.rounds} rounds:"], 1.0
    for turn in (turn for turn in turns if turn.round == turns[0].round):
        length = f"{turn.steps} steps" if turn.steps else f"{100 * left * turn.share:.0f} % of the time"
        whose = {"files": "the files'", turn.role: "its own"}.get(turn.labels, f"the {turn.labels}'s")
        lines += [f"  The {turn.role}, {turn.network}, learns {whose} pseudo-labels for {length}."]
        lines += [f"    {line}" for line in method_lines(turn, turn.config(run))]
        if turn.head_rate and turn.options().get("head", turn.size == "auto" and run.refiner):
            lines += [f"    A refinement head, if the chosen size has one, learns at a rate of {turn.head_rate:g}."]
        left *= 1 - turn.share
    decides = "refuses worse pseudo-labels, takes back a harmful turn, and averages an unclear one with its start"
    decides = decides if run.never_worse and run.reference_flow else "only reports"
    return "\n".join([*lines, f"  Validation {decides}."])


def method_lines(turn: Turn, config: DistillConfig) -> list[str]:
    """Mask and losses; samples and optimiser."""
    mask, optimiser = config.confidence, config.optimiser
    masks = ["occlusion"] * mask.occlusion
    masks += [] if mask.quantile is None else [f"the best {100 * mask.quantile:g} % by census"]
    masks += [] if mask.threshold is None else [f"census up to {mask.threshold:g}"]
    masks = ["its own occlusion"] if turn.photometric and not config.offline else masks
    losses = [f"pseudo-labels (exponent {config.supervised.exponent:g})"]
    if turn.photometric and config.unsupervised and (turn.plain or not config.offline):
        losses += [name for name in sorted(_PHOTOMETRIC) if getattr(config.loss, name)]
        losses += ["smoothness"] * bool(config.loss.smooth1 or config.loss.smooth2)
    kind = "Muon" if optimiser.orthogonal else "SOAP" if optimiser.soap else "AdamW" if optimiser.decoupled else "Adam"
    crops = f"{config.batch_size} crop(s) of {config.augment.crop[0]}x{config.augment.crop[1]} a step"
    crops += f", {turn.most_iterations()} iterations at most" if turn.iterations else ""
    crops += ", the update block frozen" * turn.frozen_update
    return [
        f"Mask: {', '.join(masks) or 'none'}. Losses: {', '.join(losses)}.",
        f"{crops}, {100 * (1 - turn.plain):.0f} % augmented. {kind} at a rate of {optimiser.learning_rate:g}.",
    ]
