"""Finding a drive, its focus of expansion and its speed, on the sample dashcam and on what people make of a drive."""

from pathlib import Path

import cv2
import numpy as np
import pytest
from noisy import written

import mdflow
from mdflow.data.decoding.video import Video
from mdflow.labels.drives.ego_motion import Motion, fitted_motion
from mdflow.labels.drives.road_network import RoadNetwork, View
from mdflow.labels.drives.speed import matched
from mdflow.labels.drives.travel import Survey
from mdflow.labels.labels import LabelledPair
from mdflow.ops.arrays import sampled
from mdflow.synthetic.drives import dashcam
from mdflow.synthetic.drives.rendering import Part

DATA = Path(__file__).parents[3] / "data"
FOCUS = -500 * np.tan(np.radians(1.2)) / 640, 500 * np.tan(np.radians(1)) / 640  # by the pose in drive.py
CELLS, NETWORK = (180, 320), RoadNetwork()


@pytest.fixture(scope="module")
def frames():
    video = Video(DATA / "drive.mp4")
    return np.array([video[number] for number in range(16)])


def survey_of(folder, frames):
    written(folder / "clip", np.ascontiguousarray(frames))
    return Survey(mdflow.open_dataset(folder / "clip"), NETWORK)


def with_noise(frames):
    return (frames + np.random.default_rng(0).integers(-2, 3, frames.shape)).clip(0, 255).astype(np.uint8)


KINDS = {
    "ahead": lambda frames: frames,
    "looking back": lambda frames: frames[::-1],
    "each frame three times": lambda frames: frames[:8].repeat(3, 0),
    "after a wait": lambda frames: np.concatenate([with_noise(frames[:1].repeat(20, 0)), frames]),
    "in the dark": lambda frames: (frames * np.linspace(-0.6, 0.5, 360).clip(0.02)[:, None, None]).astype(np.uint8),
}


@pytest.mark.parametrize("kind", KINDS)
def test_a_drive_is_found_with_its_focus_of_expansion(kind, frames, tmp_path):
    within = 0.06 if kind == "in the dark" else 0.025  # there only the nearest dash is seen, which gives no column
    assert survey_of(tmp_path, KINDS[kind](frames)).travel().heading == pytest.approx(FOCUS, abs=within)


@pytest.mark.parametrize("matrix", [[[1.03, 0, -9.6], [0, 1.03, -5.4]], [[1, 0, 6], [0, 1, 0]], [[1, 0, 0], [0, 1, 0]]])
def test_a_zoom_a_pan_and_a_fixed_camera_over_a_road_do_not_travel(frames, matrix, tmp_path):
    steps = (np.linalg.matrix_power(np.vstack([matrix, (0, 0, 1)]), number)[:2].astype(float) for number in range(8))
    moved = np.array([cv2.warpAffine(frames[0], one, (640, 360), borderMode=cv2.BORDER_REFLECT) for one in steps])
    assert survey_of(tmp_path, with_noise(moved)).travel() is None


def test_a_hand_held_camera_and_one_on_its_side_do_not_travel(frames, tmp_path):
    assert Survey(mdflow.open_dataset(DATA / "room.mp4"), NETWORK).travel() is None
    assert survey_of(tmp_path, np.rot90(frames, 1, (1, 2))).travel() is None


@pytest.mark.parametrize("seed", [2, 4, 5, 7])
def test_traffic_below_a_camera_on_a_bridge_is_not_its_travel(seed, frames, tmp_path, monkeypatch):
    monkeypatch.setattr(dashcam, "OVERHEAD", 1)
    drive = dashcam.Drive(np.random.default_rng(seed), list(frames[::8]), (360, 640), frames=6)
    assert np.abs(drive.shot(0, 1).flow).max() > 3 and survey_of(tmp_path, np.array(drive.images)).travel() is None


def test_each_clip_has_its_own_focus_and_bonnet(frames, tmp_path):
    written(tmp_path / "cars" / "bonnet", frames[:8])
    written(tmp_path / "cars" / "bare", np.array([cv2.resize(one[:288, :512], (640, 360)) for one in frames[:8]]))
    survey = Survey(video := mdflow.open_dataset(tmp_path / "cars"), NETWORK)
    bare, bonnet = (survey(LabelledPair.of(video[index])) for index in (0, len(video) - 1))
    assert np.subtract(bare.focus, bonnet.focus) == pytest.approx((0.12, 0.073), abs=0.03)
    assert bare.fixed[-6:, 100:220].mean() < 0.25 and bonnet.fixed[-6:, 100:220].mean() > 0.75


def view_of(motion, gray=None):
    """Ground that moves as a plane, below scenery whose distance varies."""
    is_ground, parts = motion.below(CELLS) > 0.02, np.zeros((*CELLS, len(Part)), np.float32)
    parts[..., Part.GROUND], parts[..., Part.SCENERY] = is_ground, ~is_ground
    flow = np.where(is_ground[..., None], motion.flow(CELLS), Motion(motion.focus, motion.rotation).flow(CELLS))
    return View(np.zeros(CELLS, np.float32) if gray is None else gray, flow, parts)


@pytest.mark.parametrize("speed", [0.6, -0.4])
def test_the_fit_finds_focus_rotation_and_speed(speed):
    true = Motion((0.06, -0.03), (0.002, -0.01, 0.001), speed)
    found = fitted_motion(view_of(true))
    assert found.focus == pytest.approx(true.focus, abs=0.003) and found.speed == pytest.approx(speed, rel=0.03)
    assert found.rotation == pytest.approx(true.rotation, abs=3e-4)


@pytest.mark.parametrize("order", [1, -1], ids=["ahead", "looking back"])
def test_the_speed_is_measured_behind_a_reflection_that_is_stronger_than_the_road(order):
    true, rng = Motion((0, -0.05), speed=0.3), np.random.default_rng(0)
    road, reflection = (scale * cv2.resize(rng.standard_normal((45, 80), np.float32), CELLS[::-1]) for scale in (6, 30))
    flows = (Motion(true.focus, speed=-time * true.speed).flow(CELLS) for time in range(4))
    images = [(128 + sampled(road, flow) + reflection).clip(0, 255).round() for flow in flows]
    slow = Motion(true.focus, speed=order * 0.05)
    view = view_of(slow)._replace(flow=np.ones((*CELLS, 2), np.float32))
    assert matched(images[::order], view, slow).forward().speed == pytest.approx(order * true.speed, rel=0.05)
    assert matched(list(with_noise(np.array(images[:1] * 4)).astype(np.float32)), view, slow) is None
