"""The training samples that are made of pairs with pseudo-labels."""

import math
from dataclasses import dataclass
from functools import cached_property

import numpy as np
import torch

from mdflow.config import AugmentConfig
from mdflow.data._label_cache import LabelCache
from mdflow.data.augment._hard_views import HardViews
from mdflow.data.augment._plain_crops import enlarged_crop, plain_crop
from mdflow.data.batches import Batch, scaled
from mdflow.data.sample import _Pairs


@dataclass
class LabelSamples:
    """Augmented views, and plain crops of which the share `enlarged` has twice its size.

    Frames with a shorter side of `halved_from` or more are halved before a plain crop is cut.
    """

    pairs: LabelCache
    augment: AugmentConfig
    seed: int
    enlarged: float = 0
    halved_from: float = math.inf

    @property
    def flips(self) -> tuple[float, float]:
        """The probabilities of a horizontal and of a vertical flip."""
        return self.augment.flip_horizontal, self.augment.flip_vertical

    @cached_property
    def views(self) -> HardViews:
        """Made in the worker that needs them."""
        return HardViews(
            _Pairs(), self.augment.crop, self.seed, self.augment.colour, self.augment.asymmetric, self.flips
        )

    def __getitem__(self, key: tuple[int, int, bool]) -> Batch:
        """The sample of a number, from the pair at a place, plain or not."""
        number, place, is_plain = key
        pair, rng = self.pairs[place], np.random.default_rng([self.seed, number, 1])
        if not is_plain:
            self.views.dataset = _Pairs([pair])
            return self.views[number] | {"plain": torch.tensor(False)}
        height, width = pair.image1.shape[:2]
        pair = scaled(pair, height // 2, width // 2) if min(height, width) >= self.halved_from else pair
        crop = enlarged_crop if rng.random() < self.enlarged else plain_crop
        return crop(pair, self.augment.crop, rng, self.flips) | {"plain": torch.tensor(True)}
