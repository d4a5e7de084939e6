"""What is added to rendered pairs: bends, fences, bands of light and subtitles."""

import cv2
import numpy as np

from scripts.make_weights.scenes.distractors import waves
from scripts.make_weights.scenes.occluders import Labelled, with_bands, with_fence, with_subtitles


def with_bends(pair: Labelled, rng: np.random.Generator) -> Labelled:
    """A pair whose first frame is bent, as cloth and fluids are: on rigid scenes the votes learn to flatten eddies."""
    image1, image2, flow, known = pair
    size, length = known.shape, np.exp(rng.uniform(*np.log([12, 120])))
    shift = np.stack([waves(size, length, rng) + 0.3 * waves(size, length / 2, rng) for _ in range(2)])
    shift *= min(length * rng.uniform(0.01, 0.08), 6) * (waves(size, 200, rng) + rng.uniform(0, 2)).clip(0, 1)
    places = np.indices(size, np.float32)[::-1] + shift

    def taken(plane: np.ndarray, interpolation: int) -> np.ndarray:
        return cv2.remap(plane, places[0], places[1], interpolation, borderMode=cv2.BORDER_REPLICATE)

    # The nearest vector, so that none is made up between two motions.
    flow = shift + np.stack([taken(plane.astype(np.float32), cv2.INTER_NEAREST) for plane in flow])
    inside = ((places >= 0) & (places <= np.array(size[::-1])[:, None, None] - 1)).all(0)
    return (
        taken(image1, cv2.INTER_LANCZOS4),
        image2,
        flow,
        inside & (taken(known.astype(np.uint8), cv2.INTER_NEAREST) > 0),
    )


# Each to this share of the pairs.
ADDED = (with_bends, 0.12), (with_fence, 0.08), (with_bands, 0.06), (with_subtitles, 0.06)
