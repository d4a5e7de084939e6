"""The installed mdflow_core, in an environment with NumPy alone; with OpenCV too, if that is there.

python core/tests/check_wheel.py
"""

import importlib.metadata
import importlib.util
import os
import pickle
import sys
import unittest
from pathlib import Path

import numpy as np
from mdflow_core import DenseFlow

HERE = Path(__file__).resolve().parent
RGB = [np.fromfile(HERE / "recorded" / f"{n}.ppm", "u1")[-150 * 203 * 3 :].reshape(150, 203, 3) for n in (1, 2)]
BGR = [image[..., ::-1] for image in RGB]


class Wheel(unittest.TestCase):
    def setUp(self):
        self.dis = DenseFlow(speed="fast")
        self.flow = self.dis.calc(*BGR, None)

    def test_the_recorded_flows_without_pytorch(self):
        for speed in ("fastest", "fast", "balanced", "best"):
            flow = DenseFlow(speed).calc(*BGR, None)[::3, ::3]
            recorded = np.fromfile(HERE / "recorded" / f"{speed}.f32", "<f4").reshape(flow.shape)
            assert np.linalg.norm(flow - recorded, axis=2).mean() < 0.01
        assert "torch" not in sys.modules

    def test_an_exported_network(self):
        flow = DenseFlow(weights=HERE / "recorded" / "fastflownet.mdflow").both(*BGR).flow[::3, ::3]
        assert np.abs(flow.ravel() - np.fromfile(HERE / "recorded" / "half.f32", "<f4")).mean() < 0.001

    def test_layouts_files_and_copies_give_the_same(self):
        file = HERE.parent / "weights" / "presets.mdflow"
        for other in (
            DenseFlow("fast", file),
            DenseFlow("fast", file.read_bytes()),
            pickle.loads(pickle.dumps(self.dis)),
        ):
            assert np.array_equal(other.calc(*BGR), self.flow)
        assert np.array_equal(DenseFlow("fast", rgb=True).calc(*RGB), self.flow)
        for views in ([one[5:99, 7:120] for one in RGB], [one[::-1, :, 1] for one in RGB], [one[:1] for one in RGB]):
            assert np.array_equal(self.dis.calc(*views), self.dis.calc(*(one.copy() for one in views)))
        assert np.array_equal(self.dis.both(*BGR).backward_flow, self.dis.calc(*BGR[::-1]))

    def test_gray_of_16_bits_and_floats(self):
        gray = [one[..., 1] for one in RGB]
        for kind in ("u2", ">u2", "i2", "f4", "f8"):
            deep = [(7000 + 2.0 * one).astype(kind) for one in gray]
            assert np.array_equal(DenseFlow("fast", levels=(7000, 7510)).calc(*deep), self.dis.calc(*gray))
            assert np.median(np.abs(self.dis.both(*deep).flow - self.dis.calc(*gray))) < 0.05

    def test_it_has_its_licence(self):
        assert "LICENSE" in [file.name for file in importlib.metadata.files("mdflow-core")]

    def test_a_flow_that_is_given_takes_the_result(self):
        for given in (np.zeros((150, 203, 2), np.float32), np.zeros((150, 203, 2), np.float32, order="F")):
            assert self.dis.calc(*BGR, given) is given
            assert np.array_equal(given, self.flow)
        assert np.array_equal(self.dis.calc(*BGR, np.zeros(0)), self.flow)

    def test_what_is_wrong_is_said(self):
        for wrong, said in (
            (lambda: DenseFlow("quick"), "choose from"),
            (lambda: DenseFlow(weights=__file__), "no .mdflow file"),
            (lambda: DenseFlow(weights=b""), "no .mdflow file"),
            (lambda: DenseFlow(threads=2**32), "threads"),
            (lambda: self.dis.calc(None, BGR[1]), "got NoneType"),
            (lambda: self.dis.calc(BGR[0] / 255, BGR[1]), "uint8"),
            (lambda: self.dis.calc(BGR[0][:0], BGR[1][:0]), "sides of 1"),
            (lambda: self.dis.calc(BGR[0][1:], BGR[1]), "same size"),
        ):
            self.assertRaisesRegex(ValueError, said, wrong)
        self.assertWarnsRegex(UserWarning, "changes nothing", self.dis.setFinestScale, 0)
        assert self.dis.getFinestScale() == 0

    @unittest.skipUnless(sys.platform == "linux", "forks")
    def test_a_forked_process_computes_too(self):
        dis = DenseFlow("fast", threads=2)
        dis.calc(*BGR)
        child = os.fork()
        if not child:
            os._exit(not np.array_equal(dis.calc(*BGR), self.flow))
        assert os.waitpid(child, 0)[1] == 0

    @unittest.skipUnless(importlib.util.find_spec("cv2"), "needs OpenCV")
    def test_umat(self):
        import cv2

        images, given = [cv2.UMat(one.copy()) for one in BGR], cv2.UMat(self.flow * np.nan)
        assert np.array_equal(self.dis.calc(*images, None).get(), self.flow)
        assert np.array_equal(self.dis.calc(*images, cv2.UMat()).get(), self.flow)
        self.dis.calc(*images, given)
        assert np.array_equal(given.get(), self.flow)


if __name__ == "__main__":
    unittest.main()
