"""LadderFlow in one call and in 16-bit integers, on a CPU, by the core's ladderflow.h and conv_int16.h."""

from collections.abc import Sequence

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.kernels.core_library import call
from mdflow.kernels.kept import once
from mdflow.kernels.native import channels_last, require, require_multiple

PANEL, LARGEST = 16, 16383  # as in core/src/network.h: outputs that are summed at once, and the largest number of a map
HIDDEN = 48
LINES = (6, 0, 0), (-4, -4, -4), (-4, 4, -4), (1, 2, 4), (1, -2, 4), (0, 0, 24)  # in 24ths, of a kernel's three rows
# Of each layer in the kernel's order: outputs, inputs of a group, side, stride, groups.
LAYERS = {
    "half1": (16, 3, 3, 2, 1),
    "half2": (16, 16, 3, 1, 1),
    "quarter1": (32, 16, 3, 2, 1),
    "quarter2": (32, 32, 3, 1, 1),
    "quarter3": (32, 32, 3, 1, 1),
    "eighth1": (64, 32, 3, 2, 1),
    "eighth2": (64, 64, 3, 1, 1),
    "eighth3": (64, 64, 3, 1, 1),
    "context_finest": (32, 32, 3, 1, 1),
    "context": (32, 64, 3, 1, 1),
    "motion1": (96, 87 + HIDDEN, 1, 1, 1),
    "motion2": (96, 32, 3, 1, 3),
    "motion3": (96, 32, 3, 1, 3),
    "update": (HIDDEN, 96, 3, 1, 1),
    "head1": (32, HIDDEN, 3, 1, 1),
    "head2": (2, 32, 3, 1, 1),
}


def climb(
    image1: Tensor, image2: Tensor, layers: Sequence[nn.Conv2d], levels: int, coarse_steps: int, finest_steps: int
) -> tuple[Tensor, Tensor]:
    """Flow (B,2,H/4,W/4) and hidden state after the last step, of images (B,3,H,W); `layers` as in LAYERS."""
    batch, _, height, width = image1.shape
    for image, side in ((image1, height), (image2, width)):
        require("an image", image, (batch, 3, height, width), torch.float32)
        require_multiple("pixels", side, 8)
    rows, alive = [], []
    for layer, (outputs, inputs, side, stride, groups) in zip(layers, LAYERS.values(), strict=True):
        assert layer.bias is not None  # all of LadderFlow's have one
        require("weights", layer.weight, (outputs, inputs, side, side), torch.float32)
        require("a bias", layer.bias, (outputs,), torch.float32)
        parts = [*in_integers(layer.weight, (side, stride) == (3, 1)), F.pad(layer.bias, (0, -outputs % PANEL))]
        rows.append([*(part.data_ptr() for part in parts), inputs + inputs % 2, len(parts[-1]), groups, side, stride])
        alive += parts
    table = torch.tensor(rows, dtype=torch.int64)
    flows = image1.new_empty(batch, 2, height // 4, width // 4)
    states = image1.new_empty(batch, height // 4, width // 4, HIDDEN)
    for one, two, flow, state in zip(channels_last(image1), channels_last(image2), flows, states, strict=True):
        call("climb", [one, two, table, flow, state], [height, width, levels, coarse_steps, finest_steps])
    return flows, states.permute(0, 3, 1, 2)


def in_integers(weight: Tensor, filtered: bool) -> tuple[Tensor, Tensor]:
    """Weights (O,I,k,k) as the kernel reads them, and their units: so fine that a sum just stays within 32 bits."""

    def lines() -> Tensor:
        rows = F.pad(weight.detach().permute(0, 2, 3, 1), (0, weight.shape[1] % 2)).flatten(2).double()
        rows = rows.new_tensor(LINES) / 24 @ rows if filtered else rows
        return F.pad(rows, (0, 0, 0, 0, 0, -len(rows) % PANEL)).unflatten(0, (-1, PANEL)).transpose(1, 2)

    def finest() -> Tensor:
        sizes = lines().abs()
        room = 2**31 / LARGEST - sizes.shape[-1]  # each weight may be rounded up
        return torch.maximum(sizes.sum(-1) / room, sizes.amax(-1) / 32767).clamp(min=1e-20).float().contiguous()

    def whole() -> Tensor:
        return (lines() / units[..., None]).round().short().unflatten(-1, (-1, 2)).transpose(2, 3).contiguous()

    units = once(weight, "units", finest)
    return once(weight, "integers", whole), units
