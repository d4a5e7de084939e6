from dataclasses import replace

import cv2
import numpy as np
import pytest
from augmenting import CPU, as_sample, only_geometry, view_of

from mdflow.config import AugmentConfig
from mdflow.data.augment import samples
from mdflow.data.sample import Sample
from mdflow.labels.entries import directions_of

SIZE = 48, 64


@pytest.fixture
def pair():
    """A smooth texture that moves right by six pixels."""
    texture = cv2.resize(np.random.default_rng(0).integers(0, 256, (12, 16, 3), np.uint8), (198, 144))
    flow = np.zeros((144, 192, 2), np.float32) + np.float32([6, 0])
    return Sample("pair", texture[:, 6:], texture[:, :-6], flow, flow21=-flow)


@pytest.fixture(autouse=True)
def bare(monkeypatch):
    only_geometry(monkeypatch)


def views(pairs, count):
    """One batch, as samples."""
    pooled = [one for pair in pairs for one in directions_of(pair, CPU)]
    batch = samples.hard_views((pooled * count)[:count], AugmentConfig(crop=SIZE, colour=0), np.random.default_rng(0))
    return [as_sample(batch, place) for place in range(count)]


def misfit(sample, flow):
    ends = np.dstack(np.indices(SIZE, np.float32)[::-1]) + flow
    inside = sample.known1 & ((ends >= 0) & (ends <= np.array(SIZE[::-1]) - 1)).all(-1)
    back = cv2.remap(sample.image2, ends, None, cv2.INTER_LINEAR)
    return np.median(cv2.absdiff(back, sample.image1)[inside])


def test_the_label_leads_to_the_same_colour_whatever_motion_is_added_and_whatever_the_frames_sizes(pair):
    upright = Sample("upright", pair.image1[:, :100], pair.image2[:, :100], pair.flow12[:, :100])
    made = views([pair, upright], 30)
    assert max(misfit(one, one.flow12) for one in made) <= 2
    assert np.median([misfit(one, one.flow12 + 1) for one in made]) > 4


def test_motion_from_a_part_of_a_pixel_to_a_tenth_of_the_view_is_added_to_a_still_pair(pair):
    still = Sample("still", pair.image1, pair.image1, 0 * pair.flow12)
    speeds = [np.linalg.norm(one.flow12, axis=2).mean() for one in views([still], 60)]
    assert min(speeds) < 0.5 and max(speeds) > 0.08 * SIZE[1]


def test_masked_labels_stay_masked_unless_one_frame_is_shown_twice(pair, monkeypatch):
    pair, rng = replace(pair, valid1=np.zeros(pair.flow12.shape[:2], bool)), np.random.default_rng(0)
    monkeypatch.setattr(samples, "EXACT", 0)
    assert not any(view_of(pair, SIZE, rng).valid1.any() for _ in range(5))
    monkeypatch.setattr(samples, "EXACT", 1)
    assert all(view_of(pair, SIZE, rng).valid1.mean() > 0.7 for _ in range(5))
