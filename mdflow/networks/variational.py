"""The learned variational step of the refiner and of FastFlowNet's head, in tensor operations.

The core's learned_variational.h computes the same on a CPU. Maps are (channels,B,H,W) here, so that a layer is one
product of matrices.
"""

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.kernels.variational import BOLDEST, CLUES, EVIDENCE, STAY, VERDICTS
from mdflow.networks.solver import relaxed
from mdflow.ops.evidence import exp2, shifted, with_margin
from mdflow.ops.geometry import is_exporting
from mdflow.stored.fastflownet import LOUD, step_layers, step_weights

START = -1.0, -4.0, -3.0, -1.0, -8.0, 0.0, 0.0, 2.0  # the verdicts at first, in octaves: about those of a plain solve
SCALE = 2**-7  # of both sides of the equations, whose sums would otherwise overflow float16


class VariationalStep(nn.Module):
    """A small network that weighs the terms of a variational flow equation at each cell, and that equation's solver.

    The network is `hidden` wide, with `depth` layers between its first and its last. The solver takes so many `sweeps`,
    and learns how far each half of a sweep goes. A subclass sets the `mean` and `deviation` of the network's inputs.
    """

    mean: Tensor
    deviation: Tensor

    def __init__(self, hidden: int, depth: int, sweeps: int) -> None:
        super().__init__()
        self.first, self.last = nn.Linear(CLUES, hidden), nn.Linear(2 * hidden, VERDICTS)
        self.between = nn.ModuleList(nn.Linear(2 * hidden, hidden) for _ in range(depth))
        self.beyond = nn.Parameter(torch.arange(2.0 * sweeps, 0, -1).log().clamp(max=2.8))
        nn.init.constant_(self.first.bias, 0.5)  # of so few units none may start dead
        nn.init.zeros_(self.last.weight)
        self.last.bias.data = torch.tensor(START) / LOUD

    def _state(self) -> dict[str, Tensor]:
        """Its weights by name. They are read as attributes, which is how a tracer and a wrapper give them."""
        layers = {"first": self.first, "last": self.last} | {f"between.{n}": one for n, one in enumerate(self.between)}
        state = {f"{name}.{kind}": getattr(one, kind) for name, one in layers.items() for kind in ("weight", "bias")}
        return state | {"beyond": self.beyond, "mean": self.mean, "deviation": self.deviation}

    def verdicts(self, clues: Tensor) -> Tensor:
        """The factors of all parts of the equations."""
        first, *between, last = step_layers(self._state())
        units = linear(clues, *first).relu()
        for number, layer in enumerate(between):
            units = (units + linear(with_neighbours(units, 1 << number % 4), *layer)).relu_()
        octaves = linear(with_neighbours(units, 1), *last).clamp(-BOLDEST, BOLDEST)
        whole = octaves.floor()
        between_powers = 1 + (octaves - whole)
        return exp2(whole) * (0.6667 + 0.3333 * between_powers * between_powers)  # the kernel's power of two

    def forward(self, evidence: Tensor, flow: Tensor) -> Tensor:
        """The flow (2,B,H,W) after the step."""
        clues, terms, to_camera, usual = evidence.split(EVIDENCE)
        factors, odds = self.verdicts(clues).split([VERDICTS - 1, 1])
        believed, camera, tied = (SCALE * factors).split([4, 1, 2])
        xx, xy, yy, pull = summed(believed[:, None] * terms.unflatten(0, (4, 5))).split([1, 1, 1, 2])
        right, down = (tied * usual).split(1)
        right, down = F.pad(right[..., :-1], (0, 1)), F.pad(down[..., :-1, :], (0, 0, 0, 1))
        held, constant = SCALE * STAY + camera + 1e-4 * (xx + yy), camera * to_camera - pull
        flatten = odds / (1 + odds)
        for tie, side in ((right, 3), (down, 2)):
            drawn = tie * flatten * (flow.roll(-1, side) - flow)
            held, constant = held + tie + tie.roll(1, side), constant + drawn - drawn.roll(1, side)
        return flow + relaxed(torch.cat([constant, inverse(xx, xy, yy, held), right, down]), 2 * self.beyond.sigmoid())

    def packed(self) -> np.ndarray:
        """The weights as the kernel reads them."""
        return step_weights({name: one.detach().numpy() for name, one in self._state().items()})

    @torch.no_grad()
    def unpack(self, packed: np.ndarray) -> None:
        """Take on the weights that `packed` gave."""
        layers = [self.first, *self.between, self.last]
        sizes = [parameter.numel() for layer in layers for parameter in reversed(list(layer.parameters()))]
        beyond, *parts = torch.tensor(packed).split([len(self.beyond), *sizes])
        self.beyond.copy_((beyond / 2).logit(1e-6))
        for layer, bias, flat in zip(layers, parts[::2], parts[1::2], strict=True):
            weight = flat.view(-1, len(bias)).T
            if layer is self.first:
                bias, weight = bias + weight @ self.mean, weight * self.deviation
            loud = LOUD if layer is self.last else 1
            layer.load_state_dict({"bias": bias / loud, "weight": weight / loud})


def inverse(xx: Tensor, xy: Tensor, yy: Tensor, held: Tensor) -> Tensor:
    """Of the matrices [[xx + held, xy], [xy, yy + held]]: the diagonal, then the other entry.

    They are divided by their size first, so that the determinant neither overflows nor falls to zero in 16 bits.
    """
    size = xx + yy + held
    xx, xy, yy, held = xx / size, xy / size, yy / size, held / size
    return torch.cat([yy + held, xx + held, -xy]) / ((xx * yy - xy * xy).relu() + held) / size


def summed(maps: Tensor) -> Tensor:
    """The sum over the first axis. An export takes a product with ones, which is faster in ONNX Runtime."""
    if not is_exporting():
        return maps.sum(0)
    return (maps.new_ones(1, len(maps)) @ maps.flatten(1)).view(maps.shape[1:])


def linear(maps: Tensor, bias: Tensor, weight: Tensor) -> Tensor:
    """A layer at each cell."""
    return torch.addmm(bias[:, None], weight, maps.flatten(1)).unflatten(1, maps.shape[1:])


def with_neighbours(units: Tensor, away: int) -> Tensor:
    """The units, then the first quarter of them so many cells to the left, to the right, above and below."""
    told, ways = with_margin(units[: len(units) // 4], away), ((-away, 0), (away, 0), (0, -away), (0, away))
    return torch.cat([units, *(shifted(told, *way, away) for way in ways)])
