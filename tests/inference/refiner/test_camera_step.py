"""The camera step: what it mends, what it must leave alone, and the core against the tensor operations."""

import sys
from contextlib import nullcontext
from pathlib import Path

import av
import cv2
import numpy as np
import pytest
import torch
import torch.nn.functional as F
from single_kernels import rgba

from mdflow import DenseFlow, Predictor, interpolate, read_flow, track, write_image
from mdflow.commands import main
from mdflow.inference.core.choice import exported_plan
from mdflow.inference.core.plan import packed
from mdflow.inference.predictor import image_tensor
from mdflow.inference.refiner.plans import PLANS, CameraStep
from mdflow.inference.refiner.stored import parsed
from mdflow.kernels.core_library import call, has_core, library
from mdflow.kernels.native import without_kernels
from mdflow.migrations.refiners import unstored_plan
from mdflow.networks.checkpoint import load_network, save_network
from mdflow.networks.head_frames import KernelFrames, TensorFrames
from mdflow.networks.sizes import on_binned_video
from mdflow.ops import camera_step as _camera_step
from teachers import load

needs_core = pytest.mark.skipif(not has_core(), reason="needs a compiler")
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
    planes = np.ascontiguousarray(flow.transpose(2, 0, 1))
    call(
        "camera", [*rgba((one, two)), planes, result := np.empty_like(planes)], [*flow.shape[:2], 1, CameraStep().cell]
    )
    return result.transpose(1, 2, 0)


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


def test_like_windows_that_were_matched_one_period_off_follow_the_camera(monkeypatch):
    picture, flow, windows = texture(), constant(PAN), np.s_[100:220, 220:380]
    picture[80:240, 280:520] = 128 + 50 * np.outer(*(np.sin(np.arange(n) * np.pi / 12) for n in (160, 240)))
    flow[windows] = PAN - 24, 0
    assert error(after_step(*frames_of(picture), flow), constant(PAN), windows) < 0.1
    monkeypatch.setattr(_camera_step, "RIDGE_LEVELS", (255, 256))  # without that sign nothing else mends them
    unmended = after_step_of_head(TensorFrames, *frames_of(picture), flow)
    assert error(unmended, np.float32([PAN, 0]), np.s_[50:110, 110:190]) > 23


def after_step_of_head(form, one, two, flow, compared=4):
    """The flow on cells of 2 pixels, in pixels."""
    cells = F.avg_pool2d(torch.from_numpy(flow).permute(2, 0, 1)[None], 2) / 2
    frames = form(image_tensor(one), image_tensor(two))
    return 2 * frames.with_camera_motion(cells, 2, compared)[0].permute(1, 2, 0).numpy()


both_forms = pytest.mark.parametrize("form", [TensorFrames, pytest.param(KernelFrames, marks=needs_core)])


def with_stripes(period):
    """A wall of upright stripes amid texture, with the left edge of `frames_of` in it."""
    picture = texture()
    picture[96:240, :420] = 128 + 12 * np.sin(np.arange(420) * 2 * np.pi / period)
    return picture


@both_forms
def test_stripes_that_reach_into_the_padding_follow_the_camera(form):
    flow, stripes = constant(PAN), np.s_[52:116, :4]
    flow[96:240, :160] = PAN - 24, 0
    one, two, flow = (np.pad(each, ((0, 0), (32, 32), (0, 0)), "edge") for each in (*frames_of(with_stripes(24)), flow))
    assert error(after_step_of_head(form, one, two, flow)[:, 16:], np.float32([PAN, 0]), stripes) < 0.1


@both_forms
def test_stripes_that_binning_has_made_narrow_are_mended_on_finer_cells(form):
    flow, stripes = constant(PAN), np.s_[52:116, 20:140]
    flow[96:240, 24:300] = PAN - 10, 0
    found = (after_step_of_head(form, *frames_of(with_stripes(10)), flow, cell) for cell in (2, 4))
    finer, usual = (error(one, np.float32([PAN, 0]), stripes) for one in found)
    assert finer < 0.1 and usual > 5


@needs_core
@pytest.mark.filterwarnings("ignore:A binning of 2")
def test_a_binned_network_takes_the_finer_cells_in_the_core_in_pytorch_and_in_a_run(monkeypatch):
    picture, stripes = texture(), np.s_[96:192, 160:540]
    picture[64:224, 200:700] = 128 + 12 * np.sin(np.arange(500) * np.pi / 11)
    pair = frames_of(picture, 20)
    network = load("fastflownet", "older", shrink=2, fine_iterations=0, head=True, binning=2)

    def by_pytorch(images):
        return Predictor(network)(*map(image_tensor, images))[0].permute(1, 2, 0).numpy()

    flows = [Predictor(network)(*pair), by_pytorch(pair)]
    with without_kernels():
        flows.append(by_pytorch(pair))
    with on_binned_video([network], 2):  # a run validates what its result will compute
        predictor, halves = Predictor(network), [cv2.resize(one, None, fx=0.5, fy=0.5) for one in pair]
        in_run = predictor._engine._core(predictor._engine._plan(), halves, ["flow"])[0], by_pytorch(halves)
        flows += [2 * cv2.resize(one, None, fx=2, fy=2) for one in in_run]
    monkeypatch.setattr("mdflow.networks.scaled_fastflownet.BINNED_CELL", 4)
    *finer, usual = (error(one, constant(20), stripes) for one in (*flows, by_pytorch(pair)))
    assert max(finer) < 0.7 * usual


def with_sky(ground, sky, noise=1.0):
    """Two frames with a sensor's noise, whose ground and sky move sideways by so many pixels; and their flow."""
    flow, rng = constant(ground), np.random.default_rng(0)
    flow[:HORIZON, :, 0] = sky
    places = np.indices((HEIGHT, WIDTH), "f4")[::-1].transpose(1, 2, 0) + np.float32([100, 0])
    views = (cv2.remap(landscape(), places - time * flow, None, cv2.INTER_CUBIC) for time in (0, 1))
    noisy = ((view + rng.normal(0, noise, view.shape)).round().clip(0, 255).astype("u1") for view in views)
    return *(np.dstack([view] * 3) for view in noisy), flow


@pytest.mark.parametrize(
    ("ground", "sky"),
    [(PAN, 0), (PAN, PAN + 1.5), (0, 0.8), (0, 0.3)],
    ids=["still clouds from a train", "clouds that drift in a pan", "before a fixed camera", "a third of a pixel"],
)
def test_faint_clouds_keep_their_own_motion(ground, sky):
    one, two, flow = with_sky(ground, sky)
    assert error(after_step(one, two, flow), flow) < 0.01


def tensors_of(one, two, flow):
    """The step's arguments, with the flow on cells of 4."""
    images = [torch.from_numpy(image).permute(2, 0, 1)[None].float() for image in (one, two)]
    grays = [F.avg_pool2d(image[:, :1], 4) for image in images]
    cells = F.avg_pool2d(torch.from_numpy(flow).permute(2, 0, 1)[None], 4) / 4
    return cells, *grays, _camera_step.unchanged_share(*images)


@pytest.mark.parametrize("dtype", [torch.float16, torch.bfloat16])
@pytest.mark.parametrize("size", [(0, 0), (8, 8), (4, 600), (200, 120)], ids=["blank", "dot", "line", "box"])
def test_a_flat_scene_keeps_its_flow_in_16_bits(size, dtype):
    (one, two), flow = frames_of(np.full((400, 1200), 200.0)), constant(0)
    with_box(one, two, flow, (100, 240), size, (4, 0), 30)
    cells, *seen = (each.to(dtype) for each in tensors_of(one, two, flow))
    assert (_camera_step.with_camera_motion(cells, 1, *seen) - cells).abs().max() < 0.25  # of a cell, and so no NaN


def test_one_nan_spoils_one_value():
    cells, *seen = tensors_of(*pan_with_hole())
    cells[0, 0, 70, 100] = torch.nan
    assert _camera_step.with_camera_motion(cells, 1, *seen).isnan().sum() == 1


def test_a_gradient_passes_where_the_step_acts():
    cells, *seen = tensors_of(*pan_with_hole())
    found = _camera_step.with_camera_motion(cells.requires_grad_(), 1, *seen)
    assert (found - cells)[0, 0, :40].min() > 1
    assert torch.equal(torch.autograd.grad(found.sum(), cells)[0], torch.ones_like(cells))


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


def test_the_flow_of_a_fixed_camera_stays_as_it_is():
    (one, two), flow = frames_of(landscape(), 0), constant(0)
    with_box(one, two, flow, (HORIZON + 8, 200), (170, 340), (4, 0), frames_of(texture(2))[0][:170, :340])
    flow[: HORIZON - 24] = 0.3, -0.6
    assert np.array_equal(after_step(one, two, flow), flow)


@both_forms
@pytest.mark.parametrize(("size", "way"), [((60, 110), (4, 0)), ((90, 70), (0, -5)), ((80, 150), (7, 2))])
def test_a_smooth_ground_stands_still_between_things_that_move_alike(form, size, way):
    (one, two), flow = frames_of(np.tile(np.linspace(100, 140, 1200), (400, 1)), 0), constant(0)
    for top in (16, 144, 272):
        for left in range(16, WIDTH - 160, 192):
            with_box(one, two, flow, (top, left), size, way, frames_of(texture())[0][: size[0], : size[1]])
    ground = cv2.dilate(np.uint8(flow.any(2)), np.ones((17, 17)))[::2, ::2] == 0
    assert error(after_step_of_head(form, one, two, flow), 0, ground) < 0.05


@both_forms
def test_a_sky_between_plain_bars_is_mended(form):
    one, two, flow = pan_with_hole()
    for each, value in ((one, 200), (two, 200), (flow, 0)):
        each[:, :112] = each[:, -112:] = value
    assert error(after_step_of_head(form, one, two, flow), np.float32([PAN, 0]), np.s_[:80, 100:380]) < 0.05


@pytest.fixture(scope="module")
def compressed(tmp_path_factory):
    """Two frames of that pan, after H.264."""
    with av.open(path := tmp_path_factory.mktemp("pan") / "pan.mp4", "w") as file:
        stream = file.add_stream("libx264", 30, {"crf": "28", "preset": "veryfast", "threads": "1", "bf": "0"})
        stream.cctx.height, stream.cctx.width = HEIGHT, WIDTH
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


@needs_core
def test_a_new_head_has_no_hole_and_a_stored_one_keeps_its_flow(compressed, tmp_path):
    new, stored = (load("fastflownet", "older", shrink=2, fine_iterations=0, head=True) for _ in range(2))
    stored.load_state_dict(stored.state_dict() | {"refinement.still_limits": torch.tensor(LIMITS_OF_RELEASE)})
    del stored.refinement.last_step
    errors = []
    for network, version in ((new, 7), (stored, 3)):
        save_network(tmp_path / "own.safetensors", network)
        predictor = Predictor(opened := load_network(tmp_path / "own.safetensors"))
        flow = predictor(*compressed)
        for way in (nullcontext, without_kernels):
            with way():
                assert error(flow, predictor(*map(image_tensor, compressed))[0].permute(1, 2, 0).numpy()) < 0.002
        assert packed({"own": exported_plan(opened)})[8] == version
        errors.append(error(flow, constant(PAN), SKY))
    assert errors[0] < 0.3 and errors[1] > 2


@needs_core
@pytest.mark.parametrize("has_head", [False, True], ids=["preset", "result"])
def test_the_switch_leaves_the_hole_in_python_in_the_commands_and_in_the_library(
    has_head, compressed, tmp_path, monkeypatch
):
    save_network(
        own := tmp_path / "own.safetensors", load("fastflownet", "older", shrink=2, fine_iterations=0, head=True)
    )
    which, flags = (
        ({"checkpoint": own}, ["--network", f"fastflownet={own}"])
        if has_head
        else ({"speed": "fast"}, ["--speed", "fast"])
    )
    frames = [tmp_path / f"{n}.png" for n in (0, 1)]
    for path, frame in zip(frames, compressed, strict=True):
        write_image(path, frame)

    def run(*words):
        assert not main(list(map(str, words)))

    def predicted(*words):
        run("predict", *frames, *words, "-o", tmp_path / "flows", "--overwrite")
        return read_flow(next(tmp_path.glob("flows/**/*.flo")))[0]

    off = Predictor(**which, camera_step=False)(*compressed)
    hole = 2 if has_head else 0.6  # a preset's network has learned to fill most of it
    assert error(off, constant(PAN), SKY) > hole > 0.3 > error(Predictor(**which)(*compressed), constant(PAN), SKY)
    run("export", *flags, "-o", tmp_path / "on.mdflow")
    run("export", *flags, "--no-camera-step", "-o", tmp_path / "off.mdflow")
    ways = [
        predicted(*flags, "--no-camera-step"),
        predicted("--checkpoint", tmp_path / "on.mdflow", "--no-camera-step"),
        predicted("--checkpoint", tmp_path / "off.mdflow"),
    ]
    monkeypatch.syspath_prepend(Path(__file__).parents[3] / "core" / "python")
    monkeypatch.setattr("mdflow_core._library", library)
    binding = sys.modules["mdflow_core"].DenseFlow(weights=tmp_path / "on.mdflow", camera_step=False)
    ways.append(binding.calc(*compressed, None))
    with without_kernels():
        ways += [Predictor(**which, camera_step=False)(*compressed)] if has_head else []
    ways += [] if has_head else [DenseFlow("fast", camera_step=False).calc(*compressed, None)]
    assert all(error(one, off) < 0.01 for one in ways)


@needs_core
def test_track_and_interpolate_have_the_switch(compressed, tmp_path, monkeypatch):
    frames = [str(tmp_path / f"{n}.png") for n in (0, 1)]
    for path, frame in zip(frames, compressed, strict=True):
        write_image(path, frame)
    call, steps = Predictor._outputs, []

    def watched(self, *given):
        found = call(self, *given)
        on, off = (call(Predictor(speed="fast", camera_step=step), *given) for step in (True, False))
        steps.append([np.array_equal(found, on), np.array_equal(found, off)])
        return found

    monkeypatch.setattr(Predictor, "_outputs", watched)
    for step, flags in ((True, []), (False, ["--no-camera-step"])):
        steps.clear()
        for verb, out in (("track", "tracks"), ("interpolate", "slow.mp4")):
            assert not main([verb, *frames, *flags, "--speed", "fast", "--overwrite", "-o", str(tmp_path / out)])
        track(compressed, [(400, 60)], speed="fast", camera_step=step)
        interpolate(*compressed, speed="fast", camera_step=step)
        assert len(steps) >= 4 and all(one == [step, not step] for one in steps)


def test_the_refiners_of_the_first_release_go_without_it():
    assert not any(isinstance(step, CameraStep) for speed in PLANS for step in parsed(unstored_plan(speed)))
