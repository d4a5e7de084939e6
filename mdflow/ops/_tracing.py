"""What differs while PyTorch traces or exports a network."""

from contextlib import AbstractContextManager, nullcontext

import torch
from torch import Tensor


def is_readable(tensor: Tensor) -> bool:
    """Whether Python may read its values, which no tracer allows, nor does vmap."""
    if torch.compiler.is_compiling() or torch.jit.is_tracing() or type(tensor) is not Tensor or tensor.is_meta:
        return False
    modes = torch._C._len_torch_dispatch_stack() or torch._ops._len_torch_dispatch_stack_pre_dispatch()
    return not (modes or torch._C._are_functorch_transforms_active())


def without_autocast(device_type: str) -> AbstractContextManager[object]:
    """Within, autocast is off. An export records no such block in vain, since each has the graph traced anew."""
    if torch.compiler.is_exporting() and not torch.is_autocast_enabled(device_type):
        return nullcontext()
    return torch.autocast(device_type, enabled=False)
