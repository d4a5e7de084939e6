"""The input scale at which a network makes pseudo-labels."""

import numpy as np

FITS = {1: "pad", 2: "half", 4: "quarter"}  # a Predictor's `fit`, by how much the frames are shrunk
HALVED_FROM = 352  # pixels of the shorter side, from which a network sees half of the size before the refiner
HALVED_WIDE = 256, 480  # the same of both sides of a wide frame, such as 1080p binned by 4


def labelling_shrink(image: np.ndarray) -> int:
    """By how much such a frame is shrunk for a network that labels it; the refiner then adds the detail."""
    side, longer = sorted(image.shape[:2])
    if side < HALVED_FROM:
        return 2 if side >= HALVED_WIDE[0] and longer >= HALVED_WIDE[1] else 1
    return 2 if side < 2.5 * HALVED_FROM else 4
