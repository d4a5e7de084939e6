"""Exact labels from the footage's own frames, after RealFlow (Han et al., ECCV 2022).

Labels by networks are wrong where it matters most: beside fast things, and where the picture leaves the frame. Pairs
that are made from the frames are right there too, so a network that learns them gets ahead of its labels.
"""

from functools import lru_cache

import cv2
import numpy as np

from mdflow.data.augment.copy_paste import Things
from mdflow.data.sample import Sample

EVEN = 31  # pixels over which a label is evened out, so that the frame bends where it would tear
SPEEDS = 0.8, 1.6  # times the label: networks, and so labels, fall short of fast motion
THINGS = 4


def restaged(pair: Sample, rng: np.random.Generator) -> Sample:
    """A labelled pair with things in front that are about as fast as its fastest parts; every other one `bent`."""
    texture = cv2.flip(pair.image1, 0)
    if rng.random() < 0.5:
        pair = bent(pair, rng.uniform(*SPEEDS))
    assert pair.flow12 is not None  # it is labelled
    images, flow, known = [pair.image1.copy(), pair.image2.copy()], pair.flow12.copy(), pair.known1.astype(np.uint8)
    pace = float(np.percentile(np.linalg.norm(flow[::8, ::8], axis=2), 95))
    for _ in range(THINGS):
        paster(*known.shape).paste(images, flow, known, texture, pace * rng.uniform(0.3, 1), rng)
    return Sample(pair.name, images[0], images[1], flow12=flow, valid1=known > 0)


def bent(pair: Sample, speed: float) -> Sample:
    """Frame 2 moved back by so many times the evened label, and frame 2 itself; beyond its border it is mirrored."""
    assert pair.flow12 is not None
    flow = cv2.blur(pair.flow12, (EVEN, EVEN)) * np.float32(speed)
    rows, columns = np.indices(flow.shape[:2], np.float32)
    ends = columns + flow[..., 0], rows + flow[..., 1]
    image = cv2.remap(pair.image2, *ends, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REFLECT)
    return Sample(pair.name, image, pair.image2, flow12=flow)


@lru_cache(16)
def paster(height: int, width: int) -> Things:
    """What pastes things into frames of these even sides."""
    return Things((height // 2, width // 2), 1)
