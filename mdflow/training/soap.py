"""SOAP: Adam in the eigenbasis of each weight's gradients (Vyas et al. 2024, arXiv 2409.11321)."""

from typing import Any

from pytorch_optimizer import SOAP
from torch import Tensor, device

BETAS, COVARIANCES = (0.9, 0.99), 0.98  # decays of Adam's moments, and of what the bases are made from
RENEWED_EVERY = 20  # steps: new bases take as long as a light network's step
WIDEST = 7  # taps a side of a kernel
NO_EIGH = ("mps",)  # devices whose bases are found on the CPU
MOMENTUM = "exp_avg_projected"  # in a weight's state, so that a resumed run rounds as one that never stopped


class Soap(SOAP):
    """The library's spends its first gradient on the bases alone; this one also moves by it."""

    def __init__(self, groups: list[dict[str, Any]], lr: float, weight_decay: float) -> None:
        super().__init__(groups, lr, BETAS, COVARIANCES, weight_decay, RENEWED_EVERY)

    def step(self, closure: Any = None) -> Any:
        """One step by the gradients that are there."""
        if not self.state:
            super().step()
        return super().step(closure)

    def project(self, grad: Tensor, state: Any, *more: Any, **named: Any) -> Tensor:
        """A step's gradient or the momentum into a weight's bases, or the step back from them.

        The projection is linear. So until the bases are renewed, a convolution's projected momentum is the running mean
        of its projected gradients, which saves one of a step's three projections.
        """
        if not is_convolution(state):
            return super().project(grad, state, *more, **named)
        if named.get("project_type") == "backward":
            return projected(grad, state["Q"], is_back=True)
        if grad is state["exp_avg"]:
            if MOMENTUM not in state:
                state[MOMENTUM] = projected(grad, state["Q"])
            return state[MOMENTUM]
        found = projected(grad, state["Q"])
        if MOMENTUM in state:
            state[MOMENTUM].lerp_(found, 1 - BETAS[0])
        return found

    def update_pre_conditioner(self, grad: Tensor, state: Any, *more: Any, **named: Any) -> None:
        """Add a gradient to the covariances, with one product for a kernel's rows and columns; renew bases when due."""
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
        return moved(SOAP.get_orthogonal_matrix(moved(mat, "cpu" if home.type in NO_EIGH else home)), home)

    def get_orthogonal_matrix_qr(self, state: dict[str, Any], *more: Any, **named: Any) -> Any:
        """The next ones; the second moments are sorted with them."""
        state.pop(MOMENTUM, None)
        home = state["exp_avg_sq"].device
        there = {key: moved(state[key], "cpu" if home.type in NO_EIGH else home) for key in ("GG", "Q", "exp_avg_sq")}
        bases = super().get_orthogonal_matrix_qr(there, *more, **named)
        state["exp_avg_sq"] = there["exp_avg_sq"].to(home)
        return moved(bases, home)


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
