"""The camera step: what it mends, what it must leave alone, and the core against the tensor operations."""

from contextlib import nullcontext

import av
import cv2
import numpy as np
import pytest
import torch

from mdflow import Predictor
from mdflow.inference._core.choice import exported_plan
from mdflow.inference.predictor import image_tensor
from mdflow.inference.refiner._stored import plan_in, released
from mdflow.inference.refiner.pipeline import Grid, Review, reviewed
from mdflow.inference.refiner.plans import PLANS, _CameraStep
from mdflow.kernels.native import without_kernels
from mdflow.kernels.review import has_review
from mdflow.networks.checkpoint import load_network, save_network
from teachers import load

needs_core = pytest.mark.skipif(not has_review(), reason="needs a compiler")
HEIGHT, WIDTH, HORIZON, PAN = 384, 960, 200, 6
SKY = np.s_[: HORIZON - 24, : WIDTH - 24]
LIMITS_OF_RELEASE = (0.3, 0.8), (0.05, 0.25), (0.06, 0.12), (0.125, 0.375)


def texture(seed=0):
    rng = np.random.default_rng(seed)
    return 85 * sum(cv2.resize(rng.random((400 // side, 1200 // side, 1)), (1200, 400)) for side in (3, 9, 27))


def landscape():
    """Rough ground under a sky with faint clouds."""
    picture = texture()
    picture[:HORIZON] = 190 + 0.08 * cv2.GaussianBlur(texture(1), (0, 0), 4)[:HORIZON]
    return picture


def frames_of(picture, pan=PAN, count=2):
    views = (picture[:HEIGHT, 100 - pan * time :][:, :WIDTH] for time in range(count))
    return [np.dstack([view.round().astype("u1")] * 3) for view in views]


def constant(dx, dy=0):
    return np.zeros((HEIGHT, WIDTH, 2), "f4") + np.float32([dx, dy])


def after_step(one, two, flow):
    review = Review(one, two, Grid(np.ascontiguousarray(flow.transpose(2, 0, 1)), 1))
    review.take(_CameraStep())
    return review.flow.flows.transpose(1, 2, 0)


def error(flow, truth, part=np.s_[:]):
    return np.linalg.norm(flow - truth, axis=2)[part].mean()


def pan_with_hole():
    """A pan whose sky a codec has copied in place, and the flow that the frames then show."""
    (one, two), flow = frames_of(landscape()), constant(PAN)
    two[: HORIZON - 8], flow[: HORIZON - 8] = one[: HORIZON - 8], 0
    return one, two, flow


def with_box(one, two, flow, corner, size, way, gray):
    (top, left), (height, width) = corner, size
    one[top : top + height, left : left + width] = two[top + way[1] :, left + way[0] :][:height, :width] = gray
    flow[top : top + height, left : left + width] = way
    return np.s_[top : top + height, left : left + width]


def test_a_sky_that_was_copied_in_place_moves_with_the_ground():
    assert error(after_step(*pan_with_hole()), constant(PAN), SKY) < 0.05


def test_like_windows_that_were_matched_one_period_off_follow_the_camera():
    picture, flow, windows = texture(), constant(PAN), np.s_[100:220, 220:380]
    picture[80:240, 280:520] = 128 + 50 * np.outer(*(np.sin(np.arange(n) * np.pi / 12) for n in (160, 240)))
    flow[windows] = PAN - 24, 0
    assert error(after_step(*frames_of(picture), flow), constant(PAN), windows) < 0.1


@pytest.mark.parametrize(
    ("corner", "size", "way"),
    [((40, 640), (120, 240), (-5, 2)), ((240, 640), (100, 200), (0, 0)), ((80, 640), (14, 28), (-5, 2))],
    ids=["a van before the sky", "a van that the camera tracks", "a bird"],
)
def test_a_plain_thing_keeps_its_motion_and_the_sky_far_from_it_is_mended(corner, size, way):
    one, two, flow = pan_with_hole()
    thing = with_box(one, two, flow, corner, size, way, 30)
    found = after_step(one, two, flow)
    assert error(found, flow, thing) < 0.05
    assert error(found, constant(PAN), np.s_[:24, :80]) < 0.05


def test_the_sky_above_a_road_does_not_take_the_roads_motion():
    one, flow = frames_of(landscape())[0], constant(0)
    flow[HORIZON:, :, 0] = np.linspace(0, 12, HEIGHT - HORIZON)[:, None]
    two = cv2.remap(one, np.indices((HEIGHT, WIDTH), "f4")[::-1].transpose(1, 2, 0) - flow, None, cv2.INTER_CUBIC)
    assert np.array_equal(after_step(one, two, flow), flow)


def test_one_thing_before_a_blank_wall_is_not_taken_for_the_camera():
    (one, two), flow = frames_of(np.full((400, 1200), 200.0)), constant(0)
    with_box(one, two, flow, (100, 240), (200, 120), (5, 0), frames_of(texture())[0][:200, :120])
    assert np.array_equal(after_step(one, two, flow), flow)


def test_a_fixed_camera_loses_guesses_on_a_blank_sky_although_a_third_of_its_texture_moves():
    (one, two), flow = frames_of(landscape(), 0), constant(0)
    crowd = with_box(one, two, flow, (HORIZON + 8, 200), (170, 340), (4, 0), frames_of(texture(2))[0][:170, :340])
    flow[: HORIZON - 24] = 0.3, -0.6
    found = after_step(one, two, flow)
    assert np.abs(found[SKY]).mean() < 0.05 and error(found, flow, crowd) < 0.01


@pytest.fixture(scope="module")
def compressed(tmp_path_factory):
    """Two frames of that pan, after H.264."""
    with av.open(path := tmp_path_factory.mktemp("pan") / "pan.mp4", "w") as file:
        stream = file.add_stream("libx264", 30, {"crf": "28", "preset": "veryfast", "threads": "1", "bf": "0"})
        stream.height, stream.width = HEIGHT, WIDTH
        for frame in (*(av.VideoFrame.from_ndarray(one) for one in frames_of(landscape(), count=3)), None):
            file.mux(stream.encode(frame))
    with av.open(path) as file:
        return [frame.to_ndarray(format="rgb24") for frame in file.decode(video=0)][1:]


@needs_core
@pytest.mark.parametrize("speed", ["fastest", *PLANS])
def test_no_preset_has_a_hole_in_a_compressed_sky(speed, compressed):
    predictor, odd = Predictor(speed=speed), [np.ascontiguousarray(one[3:-2, :-5]) for one in compressed]
    flow = predictor(*odd)
    assert error(flow, np.float32([PAN, 0]), SKY) < 0.3
    assert error(flow, reviewed(speed, *odd, predictor.sketch(*odd)).transpose(1, 2, 0)) < 0.01


@needs_core
def test_a_new_head_has_no_hole_and_a_stored_one_keeps_its_flow(compressed, tmp_path):
    new, stored = (load("fastflownet", shrink=2, fine_iterations=0, head=True) for _ in range(2))
    stored.load_state_dict(stored.state_dict() | {"refinement.still_limits": torch.tensor(LIMITS_OF_RELEASE)})
    errors = []
    for network, version in ((new, 5), (stored, 3)):
        save_network(tmp_path / "own.safetensors", network)
        predictor = Predictor(opened := load_network(tmp_path / "own.safetensors"))
        flow = predictor(*compressed)
        for way in (nullcontext, without_kernels):
            with way():
                assert error(flow, predictor(*map(image_tensor, compressed))[0].permute(1, 2, 0).numpy()) < 0.002
        assert exported_plan(opened).version == version
        errors.append(error(flow, constant(PAN), SKY))
    assert errors[0] < 0.3 and errors[1] > 2


def test_the_refiners_of_the_first_release_go_without_it():
    assert not any(isinstance(step, _CameraStep) for speed in PLANS for step in plan_in(released(speed), speed))
