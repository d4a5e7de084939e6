"""A small pyramid network in plain PyTorch, for `--network examples/own_network.py:TinyFlow` (see README.md here)."""

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.ops.correlation import local_correlation
from mdflow.ops.geometry import resize_flow, warp

RADIUS = 3


def layer(inputs: int, outputs: int, stride: int = 1, dilation: int = 1) -> nn.Module:
    """A 3×3 convolution and its activation."""
    return nn.Sequential(nn.Conv2d(inputs, outputs, 3, stride, dilation, dilation), nn.LeakyReLU(0.1))


class TinyFlow(nn.Module):
    """Warp, correlate and decode at 1/64 to 1/4 of the image, with the same weights at each level."""

    stride = 32  # optional: height and width will be multiples of it
    input_range = (-1, 1)  # optional: black and white

    def __init__(self, width: int = 48) -> None:
        super().__init__()
        self.encoder = nn.Sequential(layer(3, 16, 2), layer(16, 32, 2), nn.Conv2d(32, 32, 3, padding=1))
        self.decoder = nn.Sequential(
            layer((2 * RADIUS + 1) ** 2 + 2, width),
            layer(width, width, dilation=2),
            layer(width, width, dilation=4),
            nn.Conv2d(width, 2, 3, padding=1),
        )

    def forward(self, image1: Tensor, image2: Tensor) -> list[Tensor]:
        """Two (B,3,H,W) RGB images to flows, coarse to fine, each in pixels of its own grid; the last is (B,2,H,W)."""
        images = torch.cat([image1, image2]).contiguous(memory_format=torch.channels_last)
        flows: list[Tensor] = []
        # Whole frames have larger motion than the crops of training, so they get one more level.
        for factor in (8, 4, 2, 1) if self.training else (16, 8, 4, 2, 1):
            features = self.encoder(F.avg_pool2d(images, factor))
            features = features - F.avg_pool2d(features, 5, 1, 2, count_include_pad=False)
            first, second = (features * (features.square().mean(1, keepdim=True) + 1e-6).rsqrt()).chunk(2)
            flow = resize_flow(flows[-1].detach(), first.shape[-2:]) if flows else torch.zeros_like(first[:, :2])
            costs = local_correlation(first, warp(second, flow), RADIUS)
            around = F.avg_pool2d(flow, 5, 1, 2, count_include_pad=False)
            flows.append(flow + self.decoder(torch.cat([costs, flow - around], dim=1)))
        return [*flows[:-1], resize_flow(flows[-1], image1.shape[-2:])]
