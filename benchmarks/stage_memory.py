"""The memory that a training step of each of MDFlow's three stages needs in float32, computed without a GPU.

    python -m benchmarks.stage_memory [sintel] [kitti]

The steps of configs/mdflow run forward and backward on tensors without values, and the bytes of all that are alive are
added up. Weights, the optimiser's state, CUDA's context, cuDNN's workspace and the allocator's waste come on top.
"""

import argparse
import weakref
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

import torch
from torch import Tensor
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_leaves

from mdflow.config import DistillConfig, PretrainConfig, RunConfig
from mdflow.data.augment.geometry import with_geometry, with_window
from mdflow.distillation.paper import teach_student, teach_teacher
from mdflow.networks import create
from mdflow.reports.tables import text_table
from mdflow.system.settings import build
from mdflow.training.optimiser import total
from mdflow.training.pretrain import pretrain_step
from mdflow.training.step import Step

CONFIGS = Path(__file__).parents[1] / "configs" / "mdflow"


class Tally(TorchDispatchMode):
    """Within, `alive` has the bytes of each storage that an operation gave, and `peak` their largest sum."""

    def __init__(self) -> None:
        super().__init__()
        self.alive, self.peak = dict[int, int](), 0

    def __torch_dispatch__(self, func: Callable[..., Any], types: Any, args: Any = (), kwargs: Any = None) -> Any:
        result = func(*args, **(kwargs or {}))
        for storage in (one.untyped_storage() for one in tree_leaves(result) if isinstance(one, Tensor)):
            if id(storage) not in self.alive:
                self.alive[id(storage)] = storage.nbytes()
                weakref.finalize(storage, self.alive.pop, id(storage))
                self.peak = max(self.peak, sum(self.alive.values()))
        return result


def gibibytes(step: Step, config: RunConfig) -> tuple[float, float]:
    """What a step at the end of its stage keeps for the backward pass, and its peak."""
    shape = config.batch_size, 3, *config.data.frame
    without_autocast = patch.multiple(  # it refuses this device
        torch, autocast=lambda *_, **__: nullcontext(), is_autocast_enabled=lambda *_: False
    )
    with without_autocast, Tally() as tally:
        batch = {name: torch.empty(shape, device="meta") for name in ("image1", "image2", "coloured1", "coloured2")}
        batch = batch if getattr(step, "func", None) is teach_student else with_window(batch, config.augment)
        loss = total(step(with_geometry(batch, config.augment), 1))
        kept = sum(tally.alive.values())
        loss.backward()
    return kept / 2**30, tally.peak / 2**30


def stage_of(data: str, number: int) -> tuple[Step, RunConfig]:
    """The step and the settings of stage 1, 2 or 3."""
    first = build(PretrainConfig, CONFIGS / f"{data}_stage1.yaml")
    later = build(DistillConfig, CONFIGS / f"{data}_stages2_3.yaml")
    teacher, student = (create(one.name, **one.options).to("meta").train() for one in (first.network, later.student))
    if number == 1:
        return partial(pretrain_step, teacher, first), first
    own = later.student_turn if number == 2 else later.teacher_turn
    later = later.model_copy(update={"batch_size": own.get("batch_size", later.batch_size)})
    teach = partial(teach_student, teacher, student) if number == 2 else partial(teach_teacher, student, teacher)
    return partial(teach, later), later


def main(words: Sequence[str] | None = None) -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sets", nargs="*", default=["sintel", "kitti"], metavar="SET")
    lines = [
        [data, str(number), *(f"{one:.1f}" for one in gibibytes(*stage_of(data, number)))]
        for data in parser.parse_args(words).sets
        for number in (1, 2, 3)
    ]
    print(text_table(["set", "stage", "GiB kept for the backward pass", "GiB at the peak"], lines))


if __name__ == "__main__":
    main()
