"""What a network makes of a call from someone else's model, which may have frozen it, cast it, or scaled its images."""

import warnings
from collections.abc import Callable
from itertools import chain
from typing import Any

import torch
from torch import Tensor, nn
from torch.nn.modules.batchnorm import _BatchNorm
from torch.utils._pytree import tree_map

from mdflow.errors import InputError
from mdflow.networks.modes import MEANT, evaluating
from mdflow.ops.geometry import is_readable

LOWEST, HIGHEST = -0.5, 2  # of a float image: resampling may leave [0,1]


def called[Flows](network: Any, compute: Callable[[Tensor, Tensor], Flows], image1: Tensor, image2: Tensor) -> Flows:
    """compute(image1, image2) of a FlowNetwork: in evaluation mode if that is frozen, and in float32 if it was cast."""
    if getattr(network, MEANT, False):
        return compute(image1, image2)
    if network.training and is_frozen(network) and not measures_statistics(network):
        with evaluating(network):
            return called(network, compute, image1, image2)
    if not torch.compiler.is_compiling():
        warn_of_mode(network)
        require_range(network, image1, image2)
    weight = next(network.parameters(), None) if network._needs_float32 else None
    if weight is not None and weight.dtype != torch.float32:
        return with_float32_weights(network, compute, image1, image2)
    return compute(image1, image2)


def is_frozen(network: nn.Module) -> bool:
    """Whether a network has weights, and none of them learns. The replicas of DataParallel list no weights."""
    return not any(one.requires_grad for one in network.parameters()) and bool(list(network.parameters()))


def measures_statistics(network: nn.Module) -> bool:
    """Whether a BatchNorm was told to take the plain mean over the next batches, as by swa_utils.update_bn."""
    return any(isinstance(one, _BatchNorm) and one.momentum is None for one in network.modules())


def warn_of_mode(network: Any) -> None:
    """Warn if training mode turns off the head or the input scale."""
    if network.training and network.input_scale and (network.head or network.input_scale.factor > 1):
        warnings.warn(
            "The flow network is in training mode, where it runs without its head and at full scale, so its flow is "
            "less accurate. Call its eval(), in which gradients pass too, or freeze it by requires_grad_(False).",
            stacklevel=2,
        )


def require_range(network: nn.Module, *images: Tensor) -> None:
    """Raise InputError for images that are not in [0,1].

    Reading them makes a GPU wait, so there they are read only until a pair has passed.
    """
    if not all(is_readable(one) and one.numel() for one in images):
        return
    if not images[0].is_cpu:
        is_recorded = torch.cuda.is_initialized() and torch.cuda.is_current_stream_capturing()
        if is_recorded or vars(network).get("_has_read_range"):
            return
    low, high = min(float(one.detach().amin()) for one in images), max(float(one.detach().amax()) for one in images)
    if low < LOWEST or high > HIGHEST:
        raise InputError(
            f"The flow network expects floats in [0,1], and got values from {low:.3g} to {high:.3g}: "
            f"{remedy_for(low, high)}, or clamp it if only some pixels overshoot."
        )
    if not images[0].is_cpu:
        vars(network)["_has_read_range"] = True


def remedy_for(low: float, high: float) -> str:
    """What brings an image with these extreme values to [0,1]."""
    if high > 255:
        return "divide by the value of white"
    if low >= LOWEST or high > 200:
        return "divide by 255"
    return "add 1 and halve it" if low >= -1 and high <= HIGHEST else "undo its normalisation"


class Computing(nn.Module):
    """A function that uses a network, as the module that torch.func.functional_call needs."""

    def __init__(self, network: nn.Module, compute: Callable[..., Any]) -> None:
        super().__init__()
        self.network, self.forward = network, compute


def with_float32_weights[Flows](
    network: nn.Module, compute: Callable[[Tensor, Tensor], Flows], *images: Tensor
) -> Flows:
    """The flows of a network that was cast, computed in float32 and given in the images' type; gradients pass.

    Half precision cannot hold coordinates: beyond 1024 pixels it has whole ones alone.
    """
    module = Computing(network, compute)
    own = chain(module.named_parameters(), module.named_buffers())
    floats = {name: one.float() if one.is_floating_point() else one for name, one in own}
    flows: Flows = torch.func.functional_call(module, floats, tuple(one.float() for one in images))
    for name, statistics in module.named_buffers() if network.training else ():
        statistics.copy_(floats[name])
    if torch.is_autocast_enabled(images[0].device.type) or not images[0].is_floating_point():
        return flows
    return tree_map(lambda flow: flow.to(images[0].dtype), flows)
