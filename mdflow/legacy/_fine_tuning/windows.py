"""FastFlowNet on a large frame for half of the price: its coarse levels see all of it, its fine ones a few windows.

The fine levels take seven eighths of the time and look only nearby. In a window they start from what the coarse levels
found in the whole frame, as they do in use; from a crop of that size fast things would be gone.
"""

from itertools import islice
from typing import NamedTuple, cast

import torch
from torch import Tensor

from mdflow.networks.fastflownet import FINEST, LEVELS, FastFlowNet
from mdflow.networks.layers import normalize_features, scaled
from mdflow.networks.network import FlowNetwork
from mdflow.ops.geometry import inside_frame, resize_flow, warp

COUNT, SIZE = 3, (96, 128)
RIM = 8  # pixels of a window that suffer from where it is cut
CELL = 2**FINEST  # pixels: windows lie on the grid of the finest level
LEAST, MOST = 0.05, 4.0  # pixels: every place has a chance, and the fine levels cannot mend what is further off


class Windows(NamedTuple):
    """Parts of a frame: their top left corners (N,2) as row and column, and their height and width."""

    corners: Tensor
    size: tuple[int, int]

    def cut(self, planes: Tensor, cell: int = 1) -> Tensor:
        """These parts (N,C,h,w) of a map (1,C,H,W) whose cells have so many pixels a side."""
        height, width = (side // cell for side in self.size)
        return torch.cat([planes[..., y : y + height, x : x + width] for y, x in (self.corners // cell).tolist()])


class Coarse:
    """A pair (1,3,H,W) after the levels down to 1/8: their `flows`, and what the fine levels go on from."""

    def __init__(self, network: FlowNetwork, image1: Tensor, image2: Tensor) -> None:
        network = cast(FastFlowNet, network)  # what is `windowed` has its methods
        self.network, self.images = network, network._centred(image1, image2)
        pyramids1, pyramids2 = (network.by_frame_size(one)[0] for one in network.encode_pair(image1, image2))
        found = list(islice(network.decode_passes(pyramids1, pyramids2), LEVELS * len(pyramids1) - 1))
        self.flows = [flow * (network.div_flow / 2**level) for level, flow in found]
        self.features, self.start = (pyramids1[0][0], pyramids2[0][0]), network.upsampled(FINEST, found[-1][1])

    def windows(self, label: Tensor, known: Tensor, focused: bool) -> tuple[Windows, Windows]:
        """Windows of frame 1, if `focused` the likelier the further off the flow is; and where the label takes them."""
        height, width = label.shape[2:]
        size = min(SIZE[0], height), min(SIZE[1], width)
        off = (self.start.detach() * self.network.div_flow - label[..., 2::CELL, 2::CELL]).norm(dim=1)
        chances = (focused * off.nan_to_num().clamp(max=MOST) * known[..., 2::CELL, 2::CELL] + LEAST)[0, 0].cpu()
        middles = torch.stack(torch.unravel_index(chances.flatten().multinomial(COUNT), chances.shape), 1) * CELL
        room = torch.tensor([height - size[0], width - size[1]])
        first = Windows((middles - torch.tensor(size) // 2).clamp(min=0).minimum(room), size)
        ways = first.cut(label).flatten(2).cpu().median(2).values.flip(1)
        return first, Windows((first.corners + CELL * (ways / CELL).round().long()).clamp(min=0).minimum(room), size)

    def finish(self, first: Windows, second: Windows) -> list[Tensor]:
        """The flows in the first windows: at 1/4, and at their own size after the fine iterations."""
        network, unit, apart = self.network, self.network.div_flow / CELL, offsets(first, second).to(self.start) / CELL
        features = first.cut(self.features[0], CELL), second.cut(self.features[1], CELL)
        flow = plain = self.step(*features, first.cut(self.start, CELL), apart)
        if network.fine_iterations:
            images = torch.cat([first.cut(self.images[0]), second.cut(self.images[1])])
            enlarged1, enlarged2 = network.finest_features(scaled(images, 2, network.stride)).chunk(2)
            flow = 2 * network.upsampled(FINEST, flow)
            for _ in range(network.fine_iterations):
                flow = self.step(enlarged1, enlarged2, flow, 2 * apart)
        return [plain * unit, resize_flow(flow * unit, first.size)]

    def step(self, features1: Tensor, features2: Tensor, start: Tensor, apart: Tensor) -> Tensor:
        """One step of the finest decoder on windows that lie so many cells apart."""
        matched1, matched2 = features1, warp(features2, start * (self.network.div_flow / CELL) - apart)
        if self.network.normalize:  # all as one map, whose mean is nearer to the frame's
            stacked = normalize_features(torch.cat(matched1.split(1), 2), torch.cat(matched2.split(1), 2))
            matched1, matched2 = (torch.cat(one.chunk(len(start), 2)) for one in stacked)
        return start + self.network.correction(FINEST, features1, matched1, matched2, start)


def offsets(first: Windows, second: Windows) -> Tensor:
    """The flow (N,2,1,1) from each first window to its second."""
    return (second.corners - first.corners).flip(1)[..., None, None]


def fair(label: Tensor, first: Windows, second: Windows) -> Tensor:
    """Where (N,1,h,w) a window shows as much as the frame would.

    That is inside its rim, except at the frame's border, and where the label ends in the second window or in neither.
    """
    inner = torch.zeros(len(first.corners), 1, *first.size, dtype=torch.bool, device=label.device)
    starts = RIM * (first.corners > 0)
    ends = torch.tensor(first.size) - RIM * (first.corners + torch.tensor(first.size) < torch.tensor(label.shape[2:]))
    for window, (top, left), (bottom, right) in zip(inner, starts.tolist(), ends.tolist(), strict=True):
        window[:, top:bottom, left:right] = True
    stays = inside_frame(first.cut(label) - offsets(first, second).to(label))
    return inner & (stays.bool() | ~first.cut(inside_frame(label)).bool())
