from dataclasses import replace

import cv2
import numpy as np
import pytest

from mdflow.data.augment import copy_paste, hard_views
from mdflow.data.augment.hard_views import HardViews
from mdflow.data.sample import Sample

SIZE = 48, 64


@pytest.fixture
def pair():
    """A smooth texture that moves right by six pixels."""
    texture = cv2.resize(np.random.default_rng(0).integers(0, 256, (12, 16, 3), np.uint8), (198, 144))
    flow = np.zeros((144, 192, 2), np.float32) + np.float32([6, 0])
    return Sample("pair", texture[:, 6:], texture[:, :-6], flow, flow21=-flow)


@pytest.fixture
def bare(monkeypatch):
    """Nothing is put in front of the views, and they keep their colours."""
    for name in ("WALLED", "SHADOWED", "VIGNETTED", "THINGS"):
        monkeypatch.setattr(copy_paste, name, 0)
    monkeypatch.setattr(HardViews, "_recoloured", lambda _, images, rng: map(copy_paste.halved, images))


def misfit(sample, flow):
    ends = np.dstack(np.indices(SIZE, np.float32)[::-1]) + flow
    inside = sample.known1 & ((ends >= 0) & (ends <= np.array(SIZE[::-1]) - 1)).all(-1)
    back = cv2.remap(sample.image2, ends, None, cv2.INTER_LINEAR)
    return np.median(cv2.absdiff(back, sample.image1)[inside])


def test_the_label_leads_to_the_same_colour_whatever_motion_is_added(pair, bare):
    samples = [HardViews([pair], SIZE, 0).sample(number) for number in range(30)]
    assert max(misfit(one, one.flow12) for one in samples) <= 2
    assert np.median([misfit(one, one.flow12 + 1) for one in samples]) > 4


def test_motion_from_a_part_of_a_pixel_to_a_tenth_of_the_view_is_added_to_a_still_pair(pair, bare):
    still = Sample("still", pair.image1, pair.image1, 0 * pair.flow12)
    speeds = [np.linalg.norm(HardViews([still], SIZE, 0).sample(n).flow12, axis=2).mean() for n in range(60)]
    assert min(speeds) < 0.5 and max(speeds) > 0.08 * SIZE[1]


def test_masked_labels_stay_masked_unless_one_frame_is_shown_twice(pair, bare, monkeypatch):
    nothing = np.zeros(pair.flow12.shape[:2], bool)
    views = HardViews([replace(pair, valid1=nothing, valid2=nothing)], SIZE, 0)
    monkeypatch.setattr(hard_views, "EXACT", 0)
    assert not any(views.sample(number).valid1.any() for number in range(5))
    monkeypatch.setattr(hard_views, "EXACT", 1)
    assert all(views.sample(number).valid1.mean() > 0.7 for number in range(5))
