"""What the variational steps of FastFlowNet's head learn from. They are local, so crops suffice."""

from collections.abc import Sequence

import numpy as np
import torch

from mdflow.data.augment.head_crops import Example
from mdflow.data.batches import Batch
from mdflow.inference.refiner.cells import Grid
from mdflow.networks.head import STEPS, TREND_CELL, trend_of
from scripts.make_weights.stages.inputs import shrink_truth


def make_example(grids: Sequence[Grid], truth: np.ndarray, weight: np.ndarray) -> Example:
    """A pair before the head's first step, shrunk until that step's cells have 8 pixels, as they have in the head."""
    (flow, *frames), cell = grids, STEPS[0].cell
    times, (rows, columns) = frames[0].cell, (side // cell for side in frames[0].flows.shape[1:])
    whole = TREND_CELL // cell
    padded = torch.from_numpy(
        np.pad(flow.flows, [(0, 0), *((0, -side % whole) for side in flow.flows.shape[1:])], "edge")
    )
    start = torch.cat([padded, trend_of(padded[None], cell)[0]])[:, :rows, :columns]
    truth, weight = shrink_truth(truth, weight, times)
    maps = (truth / times).astype(np.float16), weight.astype(np.float16)[..., None]
    images = (planes.transpose(1, 2, 0).astype(np.uint8) for planes, _ in frames)
    cut = (one[: rows * cell, : columns * cell].copy() for one in (*maps, *images))
    return Example(start.permute(1, 2, 0).numpy().copy(), *cut)


def mirrored(crops: Batch, rng: np.random.Generator) -> Batch:
    """A batch of `head_crops`, each axis of which is reversed half of the time."""
    for axis, side in enumerate((-1, -2)):
        if rng.random() < 0.5:
            crops = {name: maps.flip(side) for name, maps in crops.items()}
            for name in "start", "flow12":
                crops[name][:, axis::2] *= -1
    return crops
