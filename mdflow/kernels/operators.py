"""Kernels as PyTorch operators, which torch.compile calls as they are and never looks into.

torch.library.custom_op does the same, but loads the compiler at the first call, which takes seconds.
"""

from collections.abc import Callable, Sequence
from typing import Any, cast

import torch


def operator[Kernel: Callable[..., Any]](
    new_results: Callable[..., Any], devices: str | Sequence[str] = "cpu", changes: Sequence[str] = ()
) -> Callable[[Kernel], Kernel]:
    """Make an annotated function the operator `mdflow::NAME` on these devices.

    `new_results` takes the same arguments and gives empty results of the right shapes and layouts, for the compiler.
    `changes` names the arguments that are written to.
    """

    def register(kernel: Kernel) -> Kernel:
        name, schema = f"mdflow::{kernel.__name__}", torch.library.infer_schema(kernel, mutates_args=changes)
        # Without the tag the compiler could hand over maps with their channels first, which costs a copy.
        torch.library.define(name, schema, tags=[torch.Tag.needs_fixed_stride_order])
        torch.library.impl(name, devices, kernel)
        torch.library.register_fake(name, new_results)
        return cast(Kernel, getattr(torch.ops.mdflow, kernel.__name__).default)

    return register
