"""Small pasted objects: their flow is exact, and the rest of the pair stays."""

import cv2
import numpy as np

from mdflow.data.augment.small_objects import with_small_objects
from mdflow.data.sample import Sample
from mdflow.ops.arrays import length, sampled


def still_pair(valid=None):
    image = cv2.resize(np.random.default_rng(0).integers(0, 256, (12, 16, 3), np.uint8), (256, 192))
    return Sample("", image, image, np.zeros((192, 256, 2), np.float32), valid)


def test_the_objects_warp_back_and_the_background_stays():
    pair, covered = with_small_objects(before := still_pair(), 8, np.random.default_rng(1))
    inner = cv2.erode(covered.view(np.uint8), np.ones((5, 5))) > 0
    along, unmoved = (cv2.absdiff(pair.image1, two)[inner] for two in (sampled(pair.image2, pair.flow12), pair.image2))
    assert np.median(along) < 4 and along.mean() < 0.4 * unmoved.mean()
    assert (length(pair.flow12)[covered] >= 0.49).all() and not pair.flow12[~covered].any()
    assert np.array_equal(before.image1, still_pair().image1)


def test_nothing_is_pasted_where_the_flow_is_unknown():
    pair, covered = with_small_objects(still_pair(np.zeros((192, 256), bool)), 8, np.random.default_rng(1))
    assert not covered.any() and not pair.known1.any()
