"""The flow of a video, pair by pair: from a Predictor of any kind, and from mdflow_core."""

import pickle
import subprocess
import sys
import weakref
from itertools import count, islice
from pathlib import Path

import cv2
import numpy as np
import pytest

from mdflow import InputError, Predictor, read_flow, read_image, write_image
from mdflow.commands import main
from mdflow.data.decoding.video import Video
from mdflow.kernels import building
from mdflow.kernels.core_library import binding, has_core, library
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
ROOT = Path(__file__).parents[2]
RECORDED = ROOT / "core" / "tests" / "recorded"
ROOM, ROAD = (read_image(next((ROOT / "data" / name).rglob("*_10.jpg"))) for name in ("room_test", "drive_test"))


def shot(scene, length):
    """A pan by 3 pixels a frame."""
    return [scene[150:310, 100 + 3 * number : 356 + 3 * number] for number in range(length)]


@pytest.fixture
def core(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "core" / "python")
    monkeypatch.setattr("mdflow_core._library", library)
    return sys.modules["mdflow_core"]


@pytest.fixture
def calls(monkeypatch):
    """What each call of the core was asked for."""
    compute, asked = binding.Context.compute, []

    def noted(context, images, blue_first, wanted):
        asked.append(list(wanted))
        return compute(context, images, blue_first, wanted)

    monkeypatch.setattr(binding.Context, "compute", noted)
    return asked


KINDS = {
    "preset": lambda: Predictor(speed="fast"),
    "file": lambda: Predictor(checkpoint=RECORDED / "fastflownet.mdflow"),
    "module in a preset": lambda: Predictor(load("fastflownet", "older"), speed="fast"),
    "module": lambda: Predictor(load("dis"), refine=True),
}


@pytest.mark.parametrize("kind", KINDS)
def test_a_video_has_the_flow_of_single_calls_and_its_cuts(kind):
    predict, frames = KINDS[kind](), shot(ROOM, 3) + shot(ROAD, 2)
    for number, pair in enumerate(predict.video(frames)):
        flow = predict(*frames[number : number + 2])
        assert np.array_equal(pair.flow, flow)
        assert pair.is_cut is (number == 2) and pair.confidence.shape == (160, 256)
        assert pair.is_cut or np.median(flow, (0, 1)) == pytest.approx((-3, 0), abs=0.3)
    assert number == 3


def test_a_pair_comes_with_its_frame_from_a_reader_that_reuses_its_buffer():
    frames, buffer, read = shot(ROOM, 3), np.empty((160, 256, 3), np.uint8), []

    def camera():
        for frame in frames:
            buffer[:] = frame
            read.append(frame)
            yield buffer

    for number, pair in enumerate(Predictor(speed="fast").video(camera())):
        assert len(read) == number + 2 and np.median(pair.flow[..., 0]) == pytest.approx(-3, abs=0.3)


def test_only_what_is_read_is_computed_and_the_confidence_comes_with_the_flow(calls):
    for number, pair in enumerate(Predictor(speed="fast").video(shot(ROOM, 6))):
        assert not pair.is_cut and (number not in (1, 2) or pair.confidence.any())
    assert calls == [["flow"], ["flow"], ["confidence"], ["flow", "confidence"], ["flow", "confidence"], ["flow"]]


@pytest.mark.parametrize("package", ["mdflow", "mdflow_core"])
def test_what_a_caller_edits_changes_nothing_else(package, core):
    way = Predictor(speed="fast") if package == "mdflow" else core.DenseFlow("fast", building.PRESETS)
    frames = shot(ROOM, 3) + shot(ROAD, 2)
    expected = [(pair.flow, pair.confidence, pair.is_cut) for pair in way.video(frames)]
    for pair, (flow, confidence, is_cut) in zip(way.video(frames), expected, strict=True):
        assert np.array_equal(pair.flow, flow)
        pair.flow[:] = 40
        with pytest.raises(ValueError, match="read-only"):
            pair.frames[1][:] = 0
        assert np.array_equal(pair.confidence, confidence) and pair.is_cut is is_cut


def test_a_pair_is_pickled_without_its_predictor_and_read_by_another_process(core):
    frames = shot(ROOM, 1) + shot(ROAD, 1)
    (in_core,), (pair,) = core.DenseFlow("fast", building.PRESETS).video(frames), Predictor(speed="fast").video(frames)
    for one in in_core, pair:
        copy = pickle.loads(content := pickle.dumps(one))
        assert np.array_equal(copy.flow, one.flow) and np.array_equal(copy.confidence, one.confidence)
        assert len(content) < 1.01 * sum(array.nbytes for array in (*frames, one.flow, one.confidence))
    script = "import pickle, sys; print(pickle.load(sys.stdin.buffer).is_cut)"
    assert subprocess.check_output([sys.executable, "-c", script], input=content).strip() == b"True"


def test_a_gray_frame_may_come_before_one_in_colour(core):
    frames = shot(ROOM, 2) + shot(ROAD, 1)
    frames[0], frames[2] = frames[0][..., 1], frames[2][..., 1]
    for way in Predictor(speed="fast"), core.DenseFlow("fast", building.PRESETS):
        assert [pair.is_cut for pair in way.video(frames)] == [False, True]


def test_a_stream_keeps_nothing_of_earlier_pairs():
    endless = (np.roll(ROOM[:32, :48], number, 1) for number in count())
    pairs = Predictor(speed="fastest").video(endless)
    held = [weakref.ref(one) for pair in islice(pairs, 20) for one in (pair.flow, pair.frames[0])]
    assert sum(one() is not None for one in held) <= 4


@pytest.mark.parametrize("kind", [np.uint8, np.uint16, np.float32])
def test_gray_frames_of_any_depth_have_the_same_cuts(kind, core):
    frames = [frame[..., 1].astype(kind) * (1 if kind is np.uint8 else 9) for frame in shot(ROOM, 2) + shot(ROAD, 2)]
    for way in Predictor(speed="fast"), core.DenseFlow("fast", building.PRESETS):
        assert [pair.is_cut for pair in way.video(frames)] == [False, True, False]


@pytest.mark.parametrize("size", [(1, 1), (3, 9), (17, 5)])
def test_tiny_frames_are_taken(size):
    (pair,) = Predictor(speed="fast").video([np.full(size, level, np.uint8) for level in (0, 200)])
    assert pair.flow.shape == (*size, 2) and pair.is_cut


def test_the_core_package_and_the_command_give_the_same(core, tmp_path):
    frames = [*islice(Video(ROOT / "data" / "drive.mp4"), 4)]
    (tmp_path / "frames").mkdir()
    for number, frame in enumerate(frames):
        write_image(tmp_path / "frames" / f"{number}.png", frame)
    assert main(["predict", str(tmp_path / "frames"), "--confidence", "-o", str(tmp_path / "out")]) == 0
    in_core = core.DenseFlow(weights=building.PRESETS).video(cv2.cvtColor(frame, cv2.COLOR_RGB2BGR) for frame in frames)
    for number, (pair, other) in enumerate(zip(Predictor().video(frames), in_core, strict=True)):
        assert np.array_equal(pair.flow, other.flow) and np.array_equal(pair.confidence, other.confidence)
        assert np.array_equal(read_flow(tmp_path / f"out/flow/{number}.flo")[0], pair.flow)
    assert np.array_equal(pair.flow, Predictor()(*frames[2:]))


@pytest.mark.parametrize(
    ("frames", "words"),
    [
        ("drive.mp4", "got the path"),
        (ROOM, "got one array"),
        ([ROOM, None], "got NoneType"),
        ([ROOM, ROOM[:99]], "same size"),
    ],
    ids=["path", "image", "failed read", "sizes"],
)
def test_what_is_no_video_is_refused(frames, words):
    with pytest.raises(InputError, match=words):
        list(Predictor(speed="fastest").video(frames))


def test_fewer_than_two_frames_have_no_pair():
    assert list(Predictor().video([])) == list(Predictor().video([ROOM])) == []
