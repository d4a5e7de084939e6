"""SOAP: Adam in the eigenbasis of each weight's gradients (Vyas et al. 2024, arXiv 2409.11321)."""

from typing import Any

import torch
from pytorch_optimizer import SOAP
from torch import Tensor, device

BETAS, COVARIANCES = (0.9, 0.99), 0.98  # decays of Adam's moments, and of what the bases are made from
RENEWED_EVERY = 20  # steps: new bases take as long as a light network's step
WIDEST = 7  # taps a side of a kernel
NO_EIGH = ("mps",)  # devices whose bases are found on the CPU
MOMENTUM = "exp_avg_projected"  # in a weight's state, so that a resumed run rounds as one that never stopped


class Soap(SOAP):
    """The library's spends its first gradient on the bases alone; this one also moves by it, and can be recorded.

    Its rates may be tensors. Whoever makes its groups "capturable" calls `count_step` before each step.
    """

    def __init__(self, groups: list[dict[str, Any]], lr: float, weight_decay: float) -> None:
        super().__init__(groups, lr, BETAS, COVARIANCES, weight_decay, RENEWED_EVERY)
        self.correction = next(one for group in self.param_groups for one in group["params"]).new_ones(())

    @torch.no_grad()
    def count_step(self) -> None:
        """The host's part of the next step: Adam's bias correction, and new bases when they are due."""
        number = self.param_groups[0].get("step") or 1
        for group in self.param_groups:
            group["step"] = number + 1
        self.correction.fill_((1 - BETAS[1] ** number) ** 0.5 / (1 - BETAS[0] ** number))
        for state in filter(None, self.state.values()) if (number - 1) % RENEWED_EVERY == 0 else ():
            squares = state["exp_avg_sq"]
            there = {key: moved(state[key], eigh_device(squares.device)) for key in ("GG", "Q", "exp_avg_sq")}
            for basis, new in zip(state["Q"], self.get_orthogonal_matrix_qr(there), strict=True):
                if len(basis):  # in place, where a recorded step reads them
                    basis.copy_(new)
            squares.copy_(there["exp_avg_sq"])  # which are sorted with the bases
            if MOMENTUM in state:
                state[MOMENTUM].copy_(self.project(state["exp_avg"], state))

    @torch.no_grad()
    def step(self, closure: Any = None) -> Any:
        """One step by the gradients that are there.

        The projection is linear. So until the bases are renewed, the projected momentum is the running mean of the
        projected gradients, which saves one of a step's three projections.
        """
        if not self.param_groups[0].get("capturable"):
            self.count_step()
        for group in self.param_groups:
            self.init_group(group | {"step": 0})
            rate, kept = group["lr"] * self.correction, 1 - group["lr"] * group["weight_decay"]
            for weight in (one for one in group["params"] if one.grad is not None):
                state = self.state[weight]
                if MOMENTUM not in state:
                    state[MOMENTUM] = self.project(state["exp_avg"], state).clone()
                gradient = self.project(weight.grad, state)
                state["exp_avg"].lerp_(weight.grad, 1 - BETAS[0])
                spread = state["exp_avg_sq"].lerp_(gradient.square(), 1 - BETAS[1]).sqrt().add_(group["eps"])
                move = self.project(state[MOMENTUM].lerp_(gradient, 1 - BETAS[0]) / spread, state, is_back=True)
                weight.addcmul_(move, rate, value=-1).mul_(kept)
                self.update_pre_conditioner(weight.grad, state, step=0)

    def project(self, grad: Tensor, state: Any, is_back: bool = False) -> Tensor:  # type: ignore[override]
        """A gradient or the momentum into a weight's bases, or a step back from them."""
        if is_convolution(state):
            return projected(grad, state["Q"], is_back)
        return super().project(grad, state, project_type="backward" if is_back else "forward")

    def update_pre_conditioner(self, grad: Tensor, state: Any, *more: Any, **named: Any) -> None:
        """Add a gradient to the covariances, with one product for a kernel's rows and columns."""
        if is_convolution(state):
            sides = grad.flatten(1), grad.transpose(0, 1).flatten(1), grad.flatten(2).flatten(0, 1).T
            outputs, inputs, taps = (one @ one.T for one in sides)
            rows, columns = (taps.view(grad.shape[2:] * 2).diagonal(0, axis, axis + 2).sum(2) for axis in (1, 0))
            for mean, new in zip(state["GG"], (outputs, inputs, rows, columns), strict=True):
                mean.lerp_(new, 1 - state["shampoo_beta"])
            grad = grad.flatten()  # of a vector the library keeps no covariance
        super().update_pre_conditioner(grad, state, *more, **named)

    @staticmethod
    def get_orthogonal_matrix(mat: Any) -> list[Tensor]:
        """The first bases, of a weight's covariances."""
        home = next((one.device for one in mat if len(one)), device("cpu"))
        return moved(SOAP.get_orthogonal_matrix(moved(mat, eigh_device(home))), home)


def eigh_device(home: device) -> device:
    """Where the bases of a device's weights are found."""
    return device("cpu") if home.type in NO_EIGH else home


def projected(kernels: Tensor, bases: list[Tensor], is_back: bool = False) -> Tensor:
    """Into a convolution's four bases, or back. Rows and columns go in one product, since each has few taps."""
    outputs, inputs, rows, columns = bases
    taps, found = (rows[:, None, :, None] * columns[:, None]).flatten(2).flatten(0, 1), kernels
    for basis in taps, inputs, outputs:  # on the left, where MKL multiplies by a small basis five times as fast
        found = (basis if is_back else basis.T) @ found.reshape(-1, len(basis)).T
    return found.view(kernels.shape)


def is_convolution(state: Any) -> bool:
    """Whether a weight has four axes with a covariance each, of which the last two are as short as a kernel's."""
    sides = [len(one) for one in state["GG"]]
    return len(sides) == 4 and all(sides) and max(sides[2:]) <= WIDEST


def moved(tensors: Any, to: device | str) -> Any:
    """A tensor, or lists of them, on a device."""
    return tensors.to(to) if isinstance(tensors, Tensor) else [moved(one, to) for one in tensors]
