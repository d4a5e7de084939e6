"""Training samples that show a video as a network will meet it: at its scale, with its own colours and noise."""

import numpy as np

from mdflow.data.batches import Batch, cut, either_way, planes
from mdflow.data.sample import Sample, added_in
from mdflow.ops.geometry import enlarge
from mdflow.ops.losses import labels_at

SHIFT = 6  # pixels by which the second frame's crop may lie beside the first's, or a steady motion would be memorised
FLIPS = 0.5, 0.15  # the probabilities of a horizontal and of a vertical flip


def plain_crop(
    pair: Sample, size: tuple[int, int], rng: np.random.Generator, flips: tuple[float, float] = FLIPS
) -> Batch:
    """A part of `size` (height, width) of a labelled pair, in whole pixels; smaller frames are enlarged.

    Its "own1" marks the labels that come from the pair's own two frames, which are all unless they were completed.
    """
    pair = either_way(pair, rng)
    room = (np.array(pair.image1.shape[:2]) - size).clip(0, SHIFT)
    pair = cut(pair, tuple((size + room).tolist()), False, rng)
    assert pair.flow12 is not None  # it is labelled
    first, second = rng.integers(room + 1, size=(2, 2))
    down, across = np.where(rng.random(2) < flips[::-1], -1, 1)

    def part(array: np.ndarray, corner: np.ndarray) -> np.ndarray:
        return array[corner[0] :, corner[1] :][: size[0], : size[1]][::down, ::across]

    flow = (part(pair.flow12, first) + (first - second)[::-1]) * (across, down)
    parts = {"image1": part(pair.image1, first), "image2": part(pair.image2, second)}
    parts |= {"flow12": flow.astype(np.float32), "valid1": part(pair.known1, first)[..., None]}
    parts["own1"] = parts["valid1"] & ~part(added_in(pair), first)[..., None]
    return {name: planes(array) for name, array in parts.items()}


def enlarged_crop(
    pair: Sample, size: tuple[int, int], rng: np.random.Generator, flips: tuple[float, float] = FLIPS
) -> Batch:
    """A plain crop of half of the `size`, enlarged to it as a fine iteration enlarges the frames."""
    small = plain_crop(pair, (size[0] // 2, size[1] // 2), rng, flips)
    valid = small["valid1"][None].float()
    flow, share = labels_at(size, small["flow12"][None].nan_to_num(), valid)
    images = {name: enlarge(small[name][None].float(), 2)[0].round().byte() for name in ("image1", "image2")}
    added = enlarge((valid - small["own1"][None].float()), 2)[0] > 0
    return images | {"flow12": flow[0], "valid1": share[0] > 0.5, "own1": (share[0] > 0.5) & ~added}
