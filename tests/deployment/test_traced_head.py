"""The head in a file for any size. A pooled frame stands in for the decoders, whose export takes minutes."""

import torch

from mdflow.deployment.export import to_onnx
from mdflow.networks.head import trend_of
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.ops.geometry import enlarge


class HeadAlone(ScaledFastFlowNet):
    def encode(self, image1, image2):
        return [image1], [image2]

    def estimate(self, features1, features2):
        flow = torch.nn.functional.avg_pool2d(features1[0][:, :2], 8) - 0.7
        return [enlarge(2 * self.refinement(*features1, *features2, flow, trend_of(flow, 8), 8, whole=True)[-1], 2)]


def test_the_head_takes_sizes_that_it_was_not_traced_at(runtimes, pan, check_tensorrt):
    network = HeadAlone(shrink=2, head=True).eval()
    model, own = to_onnx(network, (64, 64), dynamic=True), runtimes.by_pytorch(network, network.stride)
    run = runtimes.by_onnx_runtime(model)
    for size in ((20, 30), (150, 70), (64, 250)):
        assert runtimes.distance(run(pan(*size)), own(pan(*size))) < 1e-3, size
    check_tensorrt(model)
