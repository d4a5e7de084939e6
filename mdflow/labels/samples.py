"""The training samples that are made of pairs with pseudo-labels."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

import numpy as np
import torch

from mdflow.config import AugmentConfig
from mdflow.data.augment.hard_views import HardViews
from mdflow.data.augment.head_crops import Example, crop_of
from mdflow.data.augment.plain_crops import SHIFT, enlarged_crop, plain_crop
from mdflow.data.batches import Batch, cut, scaled
from mdflow.data.large_frames import part_of
from mdflow.data.sample import PairList, Sample
from mdflow.labels.cache import LabelCache
from mdflow.labels.drives.other_speed import with_other_speed
from mdflow.labels.rendered import RenderedPairs
from mdflow.labels.scale import labelling_shrink
from mdflow.ops.motion_weights import motion_weights

FOR_HEAD = "head/"
VIEWED = 720, 1280  # the part of a larger frame that an augmented view is of; from more it would alias


@dataclass
class LabelSamples:
    """Augmented views, and plain crops of which the share `enlarged` has twice its size.

    Plain crops show the frames at 1/shrink of their size; without `shrink`, at the size at which a network labels.
    """

    pairs: LabelCache
    augment: AugmentConfig
    seed: int
    enlarged: float = 0
    shrink: int | None = 1
    for_head: bool = False  # whether a sample also has a "weight", and the head's crop by keys with FOR_HEAD
    head_cell: int | None = None  # the pixels a side of the cells from which the head starts; none: as stored
    fixed_camera: bool = False
    lower_edge: float = 0  # the share of the plain crops that hold the frame's lower edge
    faster: float = 0  # the share of the plain crops whose ground passes at another speed
    rendered: float = 0  # the share of the other samples that are crops of `scenes`
    scenes: RenderedPairs | None = None

    @property
    def flips(self) -> tuple[float, float]:
        """The probabilities of a horizontal and of a vertical flip."""
        return self.augment.flip_horizontal, self.augment.flip_vertical

    @cached_property
    def views(self) -> HardViews:
        """Made in the worker that needs them."""
        return HardViews(
            PairList(), self.augment.crop, self.seed, self.augment.colour, self.augment.asymmetric, self.flips
        )

    def __getitem__(self, key: tuple[int, int, bool]) -> Batch:
        """The sample of a number, from the pair at an index, plain or not."""
        number, index, is_plain = key
        pair = self.pairs[index]
        sample = self.for_network(number, pair, is_plain)
        if not self.for_head:
            return sample
        examples = unpacked(self.pairs.read(f"{index}.head"))
        example = examples[number % len(examples)].on_cells(self.head_cell)
        crop = crop_of(example, np.random.default_rng([self.seed, number, 2]))
        sample["weight"] = weights_of(sample, self.fixed_camera)
        return sample | {FOR_HEAD + name: one for name, one in crop.items()}

    def for_network(self, number: int, pair: Sample, is_plain: bool) -> Batch:
        """The part of a sample that the network itself learns from."""
        rng = np.random.default_rng([self.seed, number, 1])
        shrink, (height, width) = self.shrink or labelling_shrink(pair.image1), self.augment.crop
        if not is_plain and self.scenes and rng.random() < self.rendered:
            scene = shrunk_part(self.scenes.draw(number, rng), (height + SHIFT, width + SHIFT), 2, rng)
            return plain_crop(scene, self.augment.crop, rng, self.flips) | {"plain": torch.tensor(False)}
        if not is_plain:
            largest = max(2 * height, VIEWED[0]), max(2 * width, VIEWED[1])
            self.views.dataset = PairList([shrunk_part(pair, largest, max(shrink // 2, 1), rng)])
            view = self.views[number]
            return view | {"own1": view["valid1"], "plain": torch.tensor(False)}
        crop = plain_crop
        if rng.random() < self.enlarged:
            crop, shrink = (enlarged_crop, 1) if shrink == 1 else (plain_crop, shrink // 2)
        pair = with_other_speed(pair, rng) if self.faster and rng.random() < self.faster else pair
        if self.lower_edge and rng.random() < self.lower_edge:  # with no room for a SHIFT, which would move a bonnet
            pair = lower_part(pair, (shrink * height, shrink * width), rng)
        pair = shrunk_part(pair, (height + SHIFT, width + SHIFT), shrink, rng) if shrink > 1 else pair
        return crop(pair, self.augment.crop, rng, self.flips) | {"plain": torch.tensor(True)}


def packed(examples: Sequence[Example]) -> dict[str, np.ndarray]:
    """A pair's examples for the head as the arrays of one file; all but the first have a number behind their names."""
    return {f"{name}{index or ''}": part for index, one in enumerate(examples) for name, part in one._asdict().items()}


def unpacked(arrays: Mapping[str, np.ndarray]) -> list[Example]:
    """The opposite of `packed`."""
    indices = range(len(arrays) // len(Example._fields))
    return [Example(*(arrays[f"{name}{index or ''}"] for name in Example._fields)) for index in indices]


def weights_of(sample: Batch, fixed_camera: bool) -> torch.Tensor:
    """How much each label (1,H,W) of a sample counts: small moving things more, before a fixed camera.

    The head can sharpen only those things that the network has found.
    """
    valid = sample["valid1"].float()
    if not fixed_camera:
        return valid
    return valid * torch.from_numpy(motion_weights(sample["flow12"].permute(1, 2, 0).contiguous().numpy()))


def shrunk_part(pair: Sample, size: tuple[int, int], shrink: int, rng: np.random.Generator) -> Sample:
    """A random part of at most `size` (height, width) of the pair at 1/shrink of its size."""
    height, width = (min(most, max(side // shrink, 1)) for most, side in zip(size, pair.image1.shape, strict=False))
    pair = cut(pair, (shrink * height, shrink * width), False, rng)
    return scaled(pair, height, width) if shrink > 1 else pair


def lower_part(pair: Sample, size: tuple[int, int], rng: np.random.Generator) -> Sample:
    """A part of at most `size` (height, width) at the pair's lower edge; half of the time it holds a corner."""
    below, beside = (np.array(pair.image1.shape[:2]) - size).clip(0)
    return part_of(pair, below, int(np.clip(rng.uniform(-0.5, 1.5), 0, 1) * beside), *size)
