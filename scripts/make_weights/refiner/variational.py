"""The learned variational step of a plan; mdflow.networks.variational has the step itself."""

from torch import Tensor

from mdflow.inference.refiner.plans import Settle
from mdflow.kernels.variational import CLUES
from mdflow.networks.variational import VariationalStep


class Settler(VariationalStep):
    """The network of a step and its solver; it standardises its clues as those of `typical` evidence."""

    def __init__(self, step: Settle, typical: Tensor) -> None:
        super().__init__(step.hidden, step.depth, step.sweeps)
        clues = typical[:CLUES].flatten(1)
        self.mean, self.deviation = clues.mean(1), clues.std(1) + 0.1
