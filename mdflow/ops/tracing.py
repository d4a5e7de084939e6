"""What differs while PyTorch traces or exports a network."""

from contextlib import AbstractContextManager, nullcontext

import torch


def without_autocast(device_type: str) -> AbstractContextManager[object]:
    """Within, autocast is off. An export records no such block in vain, since each has the graph traced anew."""
    if torch.compiler.is_exporting() and not torch.is_autocast_enabled(device_type):
        return nullcontext()
    return torch.autocast(device_type, enabled=False)
