"""What a training says by itself when it goes wrong: losses that are not finite, and flow that collapses."""

import logging

import torch
from safetensors.torch import save
from torch import Tensor

from mdflow.data.batches import Batch
from mdflow.errors import InputError
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.storage import write_whole, writing
from mdflow.training.runs.folder import RunFolder

LARGEST_BAD_ROW = 20  # steps with a loss that is not finite, one after the other, before the run stops
KEPT_BATCHES = 5  # of a stage, for study
NOT_YET = 0.1  # the share of the steps in which a network may stand still or call everything occluded
STILL = 0.05  # a flow shorter than this share of the true motion stands still ...
WORTH_MOVING = 0.5  # ... where that motion is longer than this, in pixels
BLIND = 5.0  # percent of visible pixels, under which everything counts as occluded

_IF_STILL = (
    "lower loss.smooth1, start with smaller motion (data.resize, data.frame), or start from trained weights (--init)"
)
_IF_BLIND = (
    "the unsupervised loss has almost nothing to learn from, so set loss.occlusion to range_map, raise "
    "loss.forward_backward_from, or start from trained weights (--init)"
)
_WITH_LABELS = "an untrained network needs more steps, a trained one a smaller optimiser.learning_rate"

log = logging.getLogger(__name__)


class Watch:
    """Looks at the steps and examinations of one stage, tells of trouble, and ends a run that cannot recover."""

    def __init__(self, folder: RunFolder, stage: str, steps: int, average: FlowNetwork) -> None:
        self.folder, self.stage, self.steps, self.average = folder, stage, steps, average
        self.bad_row = self.kept = 0
        self.said: set[str] = set()
        self.unread: dict[int, Tensor] = {}
        self.batch: Batch = {}

    def step(self, number: int, good: Tensor, batch: Batch) -> None:
        """Note whether a step's loss and gradient were finite. A GPU's answers wait for the next `look`."""
        self.unread[number], self.batch = good, batch
        if good.is_cpu:
            self.look()

    def look(self) -> None:
        """Count the steps whose loss or gradient was not finite, and keep the batch if the last step is one of them.

        Raises InputError after LARGEST_BAD_ROW of them in a row, once the averaged weights, which no bad step has
        changed, are saved.
        """
        unread, self.unread = self.unread, {}
        for number, good in zip(unread, torch.stack([*unread.values()]).tolist() if unread else (), strict=True):
            self.bad_row = 0 if good else self.bad_row + 1
            if not good and self.kept < KEPT_BATCHES:
                self.keep(number, self.batch if number == max(unread) else None)
            if self.bad_row >= LARGEST_BAD_ROW:
                path = self.folder.save_network(f"checkpoints/good_{self.stage}", self.average)
                raise InputError(
                    f"The loss was not finite for {self.bad_row} steps in a row; the last good weights are in "
                    f"'{path}'. Start from them (--init) with a smaller optimiser.learning_rate."
                )

    def keep(self, number: int, batch: Batch | None) -> None:
        """Say that a step was skipped, and save its batch for study in bad_batches/, each rank its share."""
        path, saved = self.folder.path / "bad_batches" / f"{self.stage}_{number:07d}_{ranks.number()}.safetensors", ""
        if batch is not None:
            self.kept, saved = self.kept + 1, f"; its batch is saved in '{path}'"
            with writing(path):
                path.parent.mkdir(parents=True, exist_ok=True)
            write_whole(path, save({name: value.cpu().contiguous().clone() for name, value in batch.items()}))
        if saved or self.bad_row == 1:
            log.warning("skipped step %d of %s: loss or gradient is not finite%s", number, self.stage, saved)

    def examined(self, finished: int, figures: dict[str, float], photometric: bool = True) -> None:
        """Say once that a network has collapsed, and again only if it had recovered in between.

        The advice names the settings of the `photometric` loss only to a stage that has one.
        """
        if finished < NOT_YET * self.steps:
            return
        moving = figures.get("motion", 0.0)
        speed = figures.get("speed", moving)
        self.say(
            "still",
            moving > WORTH_MOVING and speed < STILL * moving,
            f"after step {finished} of {self.stage} the flow has a mean length of {speed:.2f} px, but the frames move "
            f"by {moving:.1f} px: the network has collapsed to zero flow; "
            f"{_IF_STILL if photometric else _WITH_LABELS}",
        )
        visible = figures.get("visible", 100.0)
        self.say(
            "blind",
            visible < BLIND,
            f"after step {finished} of {self.stage} only {visible:.1f} % of the pixels count as visible, "
            f"because forward and backward flow disagree; {_IF_BLIND if photometric else _WITH_LABELS}",
        )

    def say(self, trouble: str, present: bool, sentence: str) -> None:
        """One warning for each time that a trouble begins."""
        if present and trouble not in self.said:
            log.warning("%s", sentence)
        (self.said.add if present else self.said.discard)(trouble)
