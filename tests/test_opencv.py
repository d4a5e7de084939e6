"""One program with OpenCV's DIS flow and, one line changed, with ours."""

import subprocess
import sys

import cv2
import numpy as np
import pytest

from mdflow.errors import InputError
from mdflow.opencv import DenseFlow

PROGRAM = """
import cv2, numpy as np
from mdflow.opencv import DenseFlow

previous, next = (cv2.imread(f"{number}.png", cv2.IMREAD_GRAYSCALE) for number in (1, 2))
dis = cv2.DISOpticalFlow_create(cv2.DISOPTICAL_FLOW_PRESET_FAST)
flow = dis.calc(previous, next, None)
flow = dis.calc(previous, next, flow)
magnitude, angle = cv2.cartToPolar(flow[..., 0], flow[..., 1])
print(flow.shape, flow.dtype, round(float(np.median(magnitude))), round(float(np.median(angle))))
"""


def frame(dx: int, dy: int = 0, size: tuple[int, int] = (128, 192)) -> np.ndarray:
    """A part of a smooth texture in BGR, its content further right and down."""
    noise = np.random.default_rng(0).integers(0, 256, (size[0] + 40, size[1] + 200, 3), np.uint8)
    texture = cv2.normalize(cv2.GaussianBlur(noise, (0, 0), 3), None, 0, 255, cv2.NORM_MINMAX)
    return np.ascontiguousarray(texture[20 - dy : 20 - dy + size[0], 150 - dx : 150 - dx + size[1]])


@pytest.fixture(scope="module")
def fast():
    return DenseFlow(speed="fast")


def test_a_program_works_with_both_by_one_line(tmp_path):
    for number in (1, 2):
        cv2.imwrite(str(tmp_path / f"{number}.png"), frame(4 * number, 3 * number))
    said = []
    for line in ("cv2.DISOpticalFlow_create(cv2.DISOPTICAL_FLOW_PRESET_FAST)", 'DenseFlow(speed="fast")'):
        program = PROGRAM.replace("cv2.DISOpticalFlow_create(cv2.DISOPTICAL_FLOW_PRESET_FAST)", line)
        run = subprocess.run([sys.executable, "-c", program], cwd=tmp_path, capture_output=True, text=True)
        assert run.returncode == 0, run.stderr
        said.append(run.stdout)
    assert said[0] == said[1] == "(128, 192, 2) float32 5 1\n"


def test_gray_and_colour_arrays_and_umat_are_taken(fast):
    images = frame(0), frame(3, 2)
    grays = [cv2.cvtColor(image, cv2.COLOR_BGR2GRAY) for image in images]
    for pair in (images, grays, [gray[..., None] for gray in grays], [cv2.UMat(image) for image in images]):
        flow = fast.calc(*pair, None)
        assert isinstance(flow, cv2.UMat) == isinstance(pair[0], cv2.UMat)
        found = flow.get() if isinstance(flow, cv2.UMat) else flow
        assert np.median(found, axis=(0, 1)) == pytest.approx([3, 2], abs=0.3)


def test_colours_reach_the_network_in_its_order(fast, monkeypatch):
    seen = []
    monkeypatch.setattr(fast, "predict", lambda *images: seen.extend(images) or np.zeros((16, 16, 2), np.float32))
    blue = np.zeros((16, 16, 3), np.uint8)
    blue[..., 0] = 200
    fast.calc(blue, blue, None)
    assert seen[0][0, 0].tolist() == [0, 0, 200]


def test_an_initial_flow_takes_the_result_as_by_opencv(fast):
    flow = np.zeros((128, 192, 2), np.float32)
    assert fast.calc(frame(0), frame(3), flow) is flow
    assert np.median(flow[..., 0]) == pytest.approx(3, abs=0.3)
    assert fast.calc(I0=frame(0), I1=frame(3), flow=np.zeros((128, 192, 2))).dtype == np.float32


def test_opencv_can_write_into_the_result(fast):
    flow = fast.calc(frame(0), frame(3), None)
    cv2.rectangle(flow, (0, 0), (9, 9), (0, 0), cv2.FILLED)
    assert not flow[:10, :10].any()
    assert np.median(flow.view(np.complex64).real) == pytest.approx(3, abs=0.3)


@pytest.mark.parametrize("wrap", [np.asarray, cv2.UMat])
def test_a_umat_takes_the_result(fast, wrap):
    flow = cv2.UMat(np.zeros((128, 192, 2), np.float32))
    fast.calc(wrap(frame(0)), wrap(frame(3)), flow)
    assert np.array_equal(flow.get(), fast.calc(frame(0), frame(3), None))


@pytest.mark.parametrize("flow", [cv2.UMat(), np.empty(0), np.ones((64, 96, 2), np.float32), np.ones((128, 192))])
def test_a_flow_of_another_size_counts_as_none_as_by_dis(fast, flow):
    grays = [frame(dx)[..., 0].copy() for dx in (0, 3)]
    found = fast.calc(*grays, flow)
    assert type(found) is type(cv2.DISOpticalFlow_create().calc(*grays, flow))
    assert np.array_equal(found.get() if isinstance(found, cv2.UMat) else found, fast.calc(*grays, None))


def test_an_initial_flow_helps_where_motion_is_large(fast):
    start = np.full((128, 192, 2), (110, 0), np.float32)
    flow = fast.calc(frame(0), frame(112), start)
    assert np.median(flow[:, :70], axis=(0, 1)) == pytest.approx([112, 0], abs=0.5)


@pytest.mark.parametrize(
    ("images", "sentence"),
    [
        ((frame(0), frame(0)[:100]), "must have the same size"),
        ((frame(0) / 255, frame(0)), "Expected uint8 images in gray or BGR, got float64 array"),
        ((None, frame(0)), "got NoneType; read them by cv2.imread"),
        ((frame(0)[..., :2], frame(0)), r"got \(128, 192, 2\)"),
    ],
)
def test_what_is_no_pair_is_said_in_a_sentence(fast, images, sentence):
    with pytest.raises(InputError, match=sentence):
        fast.calc(*images, None)


def test_settings_of_dis_are_taken_and_said_to_change_nothing(fast, caplog):
    assert fast.getPatchSize() == cv2.DISOpticalFlow_create().getPatchSize()
    for scale in (0, 1):
        fast.setFinestScale(scale)
        assert fast.getFinestScale() == scale
    fast.collectGarbage()
    fast.clear()
    assert [record.getMessage().split()[0] for record in caplog.records] == ["setFinestScale"]
    with pytest.raises(AttributeError, match="no 'setFinestScales'"):
        _ = fast.setFinestScales


def test_an_onnx_file_needs_no_pytorch(tmp_path):
    onnx = pytest.importorskip("onnx")
    pytest.importorskip("onnxruntime")
    from mdflow.deployment.frame import put_in_frame

    text = """<ir_version: 10, opset_import: ["": 18]>
    net (float[1,3,64,64] frame_padded1, float[1,3,64,64] frame_padded2) => (float[1,2,64,64] frame_flow)
    { places = Constant <value_ints = [0, 1]> ()
      change = Sub (frame_padded2, frame_padded1)
      frame_flow = Gather <axis = 1> (change, places) }"""
    onnx.save(put_in_frame(onnx.parser.parse_model(text), 64, (64, 64), "uint8"), tmp_path / "flow.onnx")
    program = (
        "import sys, numpy as np; sys.modules['torch'] = None; from mdflow.opencv import DenseFlow; "
        "black = np.zeros((64, 64, 3), np.uint8); red = black.copy(); red[..., 2] = 255; "
        "print(DenseFlow(onnx='flow.onnx').calc(black, red, None)[5, 5].round(3).tolist())"
    )
    run = subprocess.run([sys.executable, "-c", program], cwd=tmp_path, capture_output=True, text=True)
    assert run.stdout == "[1.0, 0.0]\n", run.stderr
