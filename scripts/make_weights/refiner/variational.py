"""The learned variational step as the refiner trains it; mdflow.networks.variational has the step itself."""

from torch import Tensor

from mdflow.inference.refiner.plans import Settle
from mdflow.kernels.variational import CLUES
from mdflow.networks.solver import relaxed
from mdflow.networks.variational import LOUD, START, VariationalStep, linear, with_neighbours

__all__ = ["LOUD", "START", "Settler", "linear", "relaxed", "with_neighbours"]


class Settler(VariationalStep):
    """The network of a step and its solver; it standardises its clues as those of `typical` evidence."""

    def __init__(self, step: Settle, typical: Tensor) -> None:
        super().__init__(step.hidden, step.depth, step.sweeps)
        clues = typical[:CLUES].flatten(1)
        self.mean, self.deviation = clues.mean(1), clues.std(1) + 0.1
