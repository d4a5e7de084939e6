"""A predictor computes in float32, whatever the program around it has made of its network and of PyTorch's defaults."""

import copy
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext

import torch
from torch import nn


@contextmanager
def float32_by_default() -> Iterator[None]:
    """Within, new tensors are float32, as the kernels expect."""
    with ExitStack() as stack:
        if torch.get_default_dtype() != torch.float32:
            stack.callback(torch.set_default_dtype, torch.get_default_dtype())
            torch.set_default_dtype(torch.float32)
        yield


def processor_by_default() -> AbstractContextManager[object]:
    """Within, new tensors are on the processor, beside NumPy's arrays."""
    return nullcontext() if torch.get_default_device().type == "cpu" else torch.device("cpu")


def in_float32(network: nn.Module, earlier: nn.Module | None) -> nn.Module:
    """The network, or of one that was cast a copy in float32 with its present weights; `earlier`: the last result.

    Half precision cannot hold coordinates: beyond 1024 pixels it has whole ones alone.
    """
    weight = next(network.parameters(), None)
    if weight is None or weight.dtype == torch.float32 or not weight.is_floating_point():
        return network
    with torch.inference_mode(False):  # or the copy could not be written to outside of it
        if earlier is None or earlier is network:
            return copy.deepcopy(network).float()
        earlier.to(weight.device).load_state_dict(network.state_dict())
    return earlier
