"""The example in C++ builds with the wheel's own files, and gives the flow of the network."""

import shutil
import subprocess
from pathlib import Path

import cv2
import numpy as np
import openvino_apart
import pytest

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.io import read_flow
from mdflow.deployment.export import to_onnx, write_model
from mdflow.inference.predictor import Predictor

SOURCE = Path(__file__).parents[2] / "examples" / "cpp"


@pytest.fixture(scope="module")
def built(tmp_path_factory) -> Path:
    if not (config := openvino_apart.FOLDER / "openvino" / "cmake").exists():
        pytest.skip("OpenVINO is not installed")
    if not (shutil.which("cmake") and shutil.which("c++")):
        pytest.skip("no CMake or no C++ compiler")
    folder = tmp_path_factory.mktemp("build")
    options = [f"-DOpenVINO_DIR={config}", "-DCMAKE_DISABLE_FIND_PACKAGE_OpenCV=ON"]
    subprocess.run(["cmake", "-S", SOURCE, "-B", folder, *options], check=True, capture_output=True)
    subprocess.run(["cmake", "--build", folder], check=True, capture_output=True)
    return folder / "flow"


def test_the_example_gives_the_flow_of_the_network(built, tmp_path, ladderflow_to_export):
    network = ladderflow_to_export
    write_model(to_onnx(network, (72, 104)), tmp_path / "flow.onnx")
    pair = Synthetic(1, (72, 104), (2, 4), texture_count=4)[0]
    for name, image in (("a", pair.image1), ("b", pair.image2)):
        cv2.imwrite(str(tmp_path / f"{name}.ppm"), image[..., ::-1])
    files = [tmp_path / name for name in ("flow.onnx", "a.ppm", "b.ppm", "out")]
    done = subprocess.run([built, *files], check=True, capture_output=True, text=True)
    assert "ms a pair of 104x72" in done.stdout
    flow, _ = read_flow(tmp_path / "out.flo")
    expected = Predictor(network)(pair.image1, pair.image2)
    np.testing.assert_allclose(flow, expected, atol=1e-3 * np.abs(expected).max())
    assert cv2.imread(str(tmp_path / "out.ppm")).shape == (72, 104, 3)


def test_what_cannot_be_read_is_named(built, tmp_path):
    (tmp_path / "a.png").write_bytes(b"\x89PNG")
    done = subprocess.run(
        [built, "no.onnx", tmp_path / "a.png", tmp_path / "a.png", "out"], capture_output=True, text=True
    )
    assert done.returncode == 1
    assert "is not a binary .ppm file" in done.stderr
