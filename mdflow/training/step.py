"""One step of learning, from the loss to the average of the weights. It reads nothing back from the device."""

import copy
from collections.abc import Callable

import torch
from torch import Tensor

from mdflow.config import RunConfig
from mdflow.data.batches import Batch
from mdflow.networks.network import FlowNetwork
from mdflow.networks.one_decoder import OneDecoder, copies
from mdflow.training.devices import pick_device, precision
from mdflow.training.optimiser import total, update

# The loss of a step: the batch (images float32 in [0,1]) and the share of the steps done -> the loss terms by name,
# and perhaps figures of NO_LOSS.
Step = Callable[[Batch, float], dict[str, Tensor]]
Outcome = tuple[dict[str, Tensor], Tensor]  # the terms without their gradients, and whether the weights moved


class Learning:
    """Called with a batch and the share of the steps done, it takes the step of `number`, a tensor on the device."""

    def __init__(self, learner: FlowNetwork, step: Step, optimiser: torch.optim.Optimizer, config: RunConfig) -> None:
        self.learner, self.step, self.optimiser, self.config = learner, step, optimiser, config
        self.average, self.device = Average(learner, config.optimiser.ema), pick_device(config.device)
        self.number = torch.zeros((), device=self.device)

    def __call__(self, batch: Batch, progress: float) -> Outcome:
        """If anything is not finite, the weights, their average and batch normalisation's statistics all stay."""
        changing = (one for one in self.learner.buffers() if one.is_contiguous() and not one.is_inference())
        statistics = [(one, one.clone()) for one in changing]
        with precision(self.config, self.device):
            terms = self.step(batch, progress)
        moved = update(self.learner, total(terms), self.optimiser, self.config.optimiser.clip)
        with torch.no_grad():
            for buffer, before in statistics:
                buffer.copy_(torch.where(moved, buffer, before))
        self.average.update(self.learner, self.number, moved)
        return {name: value.detach() for name, value in terms.items()}, moved


class Average:
    """The exponential moving average of a network's weights, as a network in evaluation mode.

    It forgets the untrained start: the decay grows as (1 + n)/(10 + n) up to `decay`.
    """

    def __init__(self, learner: FlowNetwork, decay: float) -> None:
        self.network, self.decay = copy.deepcopy(learner).eval().requires_grad_(False), decay
        self._kept: tuple[list[int], list[tuple[Tensor, Tensor]]] | None = None

    @torch.no_grad()
    def update(self, learner: FlowNetwork, number: Tensor | int, moved: Tensor | bool = True) -> None:
        """Move towards the learner after step `number`, if that has `moved` it."""
        share = (1 - torch.as_tensor((1 + number) / (10 + number)).clamp(max=self.decay)) * moved
        for value, new in self._paired(learner):
            if not value.is_floating_point():
                value.copy_(new)
            elif new.requires_grad:
                value.lerp_(new, share.to(value))
            else:  # it may be infinite, as an attention mask is
                mean = value.lerp(new, share.to(value))
                value.copy_(mean.where(mean.isfinite(), new))

    def _paired(self, learner: FlowNetwork) -> list[tuple[Tensor, Tensor]]:
        """Each tensor of the average with the learner's. State dicts are slow, so they are read only for new ones."""
        parts = *learner.modules(), *self.network.modules()
        own = [id(one) for part in parts for one in (*part._parameters.values(), *part._buffers.values())]
        if self._kept and self._kept[0] == own:
            return self._kept[1]
        current = learner.state_dict(keep_vars=True)
        once = {value: name for name, value in self.network.state_dict(keep_vars=True).items()}  # of tied weights
        derived = dict(copies(self.network)) if type(self.network) is OneDecoder else {}
        pairs = [(value, current[name]) for value, name in once.items() if value not in derived]
        self._kept = (own, pairs) if set(own).issuperset(map(id, current.values())) else None
        return pairs
