"""The rendered pairs among a teacher's samples."""

import numpy as np
import pytest

from mdflow.config import AugmentConfig
from mdflow.data.sample import Sample
from mdflow.labels import rendered
from mdflow.labels.rendered import LATEST, PER_PAIR, RenderedPairs
from mdflow.labels.samples import LabelSamples
from mdflow.ops.directions import warp


@pytest.fixture(autouse=True)
def small(monkeypatch):
    monkeypatch.setattr(rendered, "SIZE", (144, 256))
    monkeypatch.setattr(rendered, "MOTION", (6, 12))


@pytest.mark.parametrize("drives", [False, True])
def test_a_resumed_run_draws_the_same_pairs_and_keeps_only_the_latest(drives):
    whole, resumed, last = RenderedPairs(0, drives), RenderedPairs(0, drives), 2 * LATEST * PER_PAIR
    for number in 0, 1, last - 1:
        whole.draw(number, np.random.default_rng(number))
    one, two = (pairs.draw(last, np.random.default_rng(last)) for pairs in (whole, resumed))
    assert np.array_equal(one.image2, two.image2) and len(whole.kept) <= 2


def test_they_replace_augmented_samples_alone_and_move_as_their_flow_says():
    black = np.zeros((160, 256, 3), np.uint8)
    video = Sample("black", black, black, np.zeros((160, 256, 2), np.float32))
    samples = LabelSamples({0: video}, AugmentConfig(crop=(64, 96)), 0, rendered=1, scenes=RenderedPairs(0, False))
    assert not samples[0, 0, True]["image1"].any()
    errors = []
    for sample in (samples[number, 0, False] for number in range(6)):
        one, two, flow = (sample[key].permute(1, 2, 0).float().numpy() for key in ("image1", "image2", "flow12"))
        inner = np.s_[12:-12, 12:-12]
        pairs = ((one[inner].ravel(), warp(two, each)[inner].ravel()) for each in (flow, 0 * flow))
        errors.append([1 - np.corrcoef(*pair)[0, 1] for pair in pairs])  # the frames' exposures differ
        assert not sample["plain"]
    moved, unmoved = np.mean(errors, 0)
    assert moved < 0.7 * unmoved
