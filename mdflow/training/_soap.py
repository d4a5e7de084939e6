"""SOAP: Adam in the eigenbasis of each weight's gradients (Vyas et al. 2024, arXiv 2409.11321)."""

from typing import Any

from pytorch_optimizer import SOAP
from torch import Tensor, device

BETAS, COVARIANCES = (0.9, 0.99), 0.98  # decays of Adam's moments, and of what the bases are made from
RENEWED_EVERY = 20  # steps: new bases take as long as a light network's step
NO_EIGH = ("mps",)  # devices whose bases are found on the CPU


class Soap(SOAP):
    """The library's spends its first gradient on the bases alone; this one also moves by it."""

    def __init__(self, groups: list[dict[str, Any]], lr: float, weight_decay: float) -> None:
        super().__init__(groups, lr, BETAS, COVARIANCES, weight_decay, RENEWED_EVERY)

    def step(self, closure: Any = None) -> Any:
        """One step by the gradients that are there."""
        if not self.state:
            super().step()
        return super().step(closure)

    @staticmethod
    def get_orthogonal_matrix(mat: Any) -> list[Tensor]:
        """The first bases, of a weight's covariances."""
        home = next((one.device for one in mat if len(one)), device("cpu"))
        return moved(SOAP.get_orthogonal_matrix(moved(mat, "cpu" if home.type in NO_EIGH else home)), home)

    def get_orthogonal_matrix_qr(self, state: dict[str, Any], *more: Any, **named: Any) -> Any:
        """The next ones; the second moments are sorted with them."""
        home = state["exp_avg_sq"].device
        there = {key: moved(state[key], "cpu" if home.type in NO_EIGH else home) for key in ("GG", "Q", "exp_avg_sq")}
        bases = super().get_orthogonal_matrix_qr(there, *more, **named)
        state["exp_avg_sq"] = there["exp_avg_sq"].to(home)
        return moved(bases, home)


def moved(tensors: Any, to: device | str) -> Any:
    """A tensor, or lists of them, on a device."""
    return tensors.to(to) if isinstance(tensors, Tensor) else [moved(one, to) for one in tensors]
