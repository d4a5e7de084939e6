"""Whether a video is noisy: how much of its frames no flow explains, such as a sensor's noise, rain or snow."""

from collections.abc import Sequence

import cv2
import numpy as np

from mdflow.data.sample import Sample
from mdflow.ops._arrays import sampled, stays_inside

WINDOW = 15, 15  # pixels, within which a change of light is taken off and the rest is averaged
# 34 public clips had up to 0.11, and real snowfall 0.07. Simulated night, heavy rain and dense snow had 0.21 to 0.38.
NOISY = 0.125


def is_noisy(references: Sequence[Sample]) -> bool:
    """Whether most of these pairs are noisy, by an estimate of their flow."""
    return bool(np.median([noise_of(one) for one in references]) > NOISY)


def noise_of(pair: Sample) -> float:
    """The median difference between a pair's frames along its flow, as a share of the first frame's contrast.

    The median passes over occlusions and lost objects. The contrast is the standard deviation of the gray levels.
    """
    assert pair.flow12 is not None  # it is labelled
    if not (inside := stays_inside(pair.flow12)).any():
        return 0
    one, two = (cv2.cvtColor(image, cv2.COLOR_RGB2GRAY).astype(np.float32) for image in (pair.image1, pair.image2))
    change = one - sampled(two, pair.flow12)
    left = cv2.blur(np.abs(change - cv2.blur(change, WINDOW)), WINDOW)
    return float(np.median(left[inside]) / max(float(one.std()), 1))
