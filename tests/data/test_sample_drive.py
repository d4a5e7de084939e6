"""The ground truth in data/drive_test is the motion of its frames."""

import importlib
from pathlib import Path

import cv2
import numpy as np
import pytest
from warped import residual

import mdflow

DATA = Path(__file__).parents[2] / "data"
OFFSETS = np.float32([(1, 0), (-1, 0), (0, 1), (0, -1)])
PIXELS = np.dstack(np.meshgrid(range(640), range(360)))
ROAD = np.s_[270:316, 300:]  # between the rail and the bonnet, and beside all traffic


@pytest.fixture(scope="module")
def pairs():
    return list(mdflow.open_dataset(DATA / "drive_test"))


def well_visible(pair):
    return cv2.erode(pair.visible1.astype(np.uint8), np.ones((5, 5)), borderValue=0) > 0


def leaves(pair):
    return ((PIXELS + pair.flow12 < -0.1) | (PIXELS + pair.flow12 > (639.1, 359.1))).any(2)


@pytest.mark.parametrize("index", range(7))
def test_the_flow_warps_frame_2_onto_frame_1_and_a_fifth_of_a_pixel_beside_it_does_worse(pairs, index):
    pair = pairs[index]
    where = well_visible(pair)
    left = residual(pair, pair.flow12)[where]
    assert pair.known1.all() and where.mean() > 0.7
    assert left.mean() < min(1.5, 0.7 * residual(pair, 0 * pair.flow12)[where].mean())
    assert (left > 15).mean() < 0.01  # the shadows of vehicles
    for offset in 0.2 * OFFSETS:
        assert left.mean() < residual(pair, pair.flow12 + offset)[where].mean()


def test_before_the_codec_the_road_moves_as_fast_as_the_stored_flow_says_within_2_percent(pairs, monkeypatch):
    monkeypatch.syspath_prepend(DATA.parent / "scripts" / "sample_camera")
    script, pair = importlib.import_module("drive"), pairs[3]
    drive = script.Drive()
    first, second = (drive.photograph(script.TEST[3] + later).astype(np.float32) for later in (0, 1))
    inner = cv2.erode(pair.visible1.astype(np.uint8), np.ones((15, 15)), borderValue=0)[ROAD] > 0

    def left(speed):  # without the finest and the coarsest differences, which are noise and vignetting
        difference = (first - mdflow.warp(second, speed * pair.flow12)).mean(2)
        fine, coarse = (cv2.GaussianBlur(difference, (0, 0), sigma) for sigma in (1, 5))
        return abs(fine - coarse)[ROAD][inner].mean()

    assert abs(first - pair.image1).mean() < 4
    assert left(1) < min(left(0.98), left(1.02), left(0) / 3)


def test_an_overtaking_car_has_its_own_flow(pairs):
    def left(pair, offset):
        inward = (pair.flow12[..., 0] > 1) & (PIXELS[..., 0] < 250) & (PIXELS[..., 1] > 180)  # the road moves outward
        return residual(pair, pair.flow12 + offset)[inward & well_visible(pair)]

    exact, *beside = (np.concatenate([left(pair, one) for pair in pairs]) for one in (0, *0.3 * OFFSETS))
    assert len(exact) > 10_000
    assert exact.mean() < min(one.mean() for one in beside)


def test_road_that_leaves_the_frame_or_goes_under_the_bonnet_has_the_flow_of_the_same_plane(pairs):
    for pair in pairs:
        points, seen = PIXELS[ROAD].astype(float), pair.visible1[ROAD]
        targets = points + pair.flow12[ROAD]
        plane, _ = cv2.findHomography(points[seen], targets[seen])
        assert leaves(pair)[ROAD].sum() > 500 and not (leaves(pair) & pair.visible1).any()
        assert (~seen & ~leaves(pair)[ROAD]).sum() > 500
        assert abs(cv2.perspectiveTransform(points, plane) - targets).max() < 1 / 64


def test_the_bonnet_stands_still(pairs):
    assert not any(pair.flow12[325:, 200:480].any() for pair in pairs)


def test_what_is_marked_as_hidden_is_not_found_in_frame_2(pairs):
    hidden = [residual(pair, pair.flow12)[~pair.visible1 & ~leaves(pair)] for pair in pairs]
    assert np.concatenate(hidden).mean() > 10


def test_the_clip_has_none_of_the_test_frames(pairs):
    clip = mdflow.open_dataset(DATA / "drive.mp4")
    assert (len(clip), len(pairs)) == (149, 7)
    assert max(cv2.PSNR(seen.image1, pair.image1) for seen in clip for pair in pairs) < 25


def test_the_sample_is_under_2_mb():
    files = [DATA / "drive.mp4", *(DATA / "drive_test").rglob("*.*")]
    assert sum(file.stat().st_size for file in files) < 2_000_000
