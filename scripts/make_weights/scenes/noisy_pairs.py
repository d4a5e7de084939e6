"""Pairs that teach the refiner noise: dots in eddies, and grain on rendered scenes."""

import cv2
import numpy as np

from mdflow.ops.arrays import sampled, stays_inside
from scripts.make_weights.scenes.distractors import waves
from scripts.make_weights.scenes.layers import SIZE
from scripts.make_weights.scenes.occluders import Labelled


def dots_in_eddies(rng: np.random.Generator) -> Labelled:
    """From sparse particles to dense speckle, under a small smooth motion; some dots are in one image alone."""
    wavelength, blur, density = rng.uniform(15, 80), rng.uniform(0.6, 1.6), 10 ** rng.uniform(-2.3, -0.7)
    flow = np.dstack([waves(SIZE, wavelength, rng) for _ in range(2)]) * min(wavelength * rng.uniform(0.02, 0.12), 4)
    flow += 2 * rng.standard_normal(2, np.float32)

    def dots(share: float) -> np.ndarray:
        return cv2.GaussianBlur((rng.random(SIZE) < share * density) * rng.random(SIZE, np.float32), (0, 0), blur)

    lasting, fleeting, noise = dots(1), rng.uniform(0, 0.4), rng.uniform(1, 12)
    gain = rng.uniform(100, 220) / lasting.max()
    shared = sampled(lasting, flow, cv2.INTER_CUBIC), lasting
    grays = [gain * (one + dots(fleeting)) + rng.normal(20, noise, SIZE) for one in shared]
    image1, image2 = (np.dstack([gray.clip(0, 255).astype(np.uint8)] * 3) for gray in grays)
    return image1, image2, flow.transpose(2, 0, 1), stays_inside(flow)


def with_grain(pair: Labelled, rng: np.random.Generator) -> Labelled:
    """A pair with less contrast and a sensor's noise: beside dots alone, the refiner would learn to match that too."""
    contrast, strength, blur = rng.uniform(0.4, 1), rng.uniform(4, 24), rng.uniform(0.3, 1)

    def grainy(image: np.ndarray) -> np.ndarray:
        grain = cv2.GaussianBlur(rng.standard_normal(image.shape, np.float32), (0, 0), blur)
        return cv2.addWeighted(image, contrast, grain, strength / float(grain.std()), 0, dtype=cv2.CV_8U)

    return grainy(pair[0]), grainy(pair[1]), *pair[2:]
