"""SOAP: Adam in the eigenbasis of each weight's gradients (Vyas et al. 2024, arXiv 2409.11321)."""

from typing import Any

from pytorch_optimizer import SOAP

BETAS, COVARIANCES = (0.9, 0.99), 0.98  # decays of Adam's moments, and of what the bases are made from
RENEWED_EVERY = 20  # steps: new bases take as long as a light network's step


class Soap(SOAP):
    """The library's spends its first gradient on the bases alone; this one also moves by it."""

    def __init__(self, groups: list[dict[str, Any]], lr: float, weight_decay: float) -> None:
        super().__init__(groups, lr, BETAS, COVARIANCES, weight_decay, RENEWED_EVERY)

    def step(self, closure: Any = None) -> Any:
        """One step by the gradients that are there."""
        if not self.state:
            super().step()
        return super().step(closure)
