"""The local cost volume: how well each pixel of frame 1 matches its neighbours in frame 2."""

from collections.abc import Iterator
from contextlib import contextmanager

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.errors import InputError
from mdflow.kernels import HAS_TRITON
from mdflow.kernels.banded_correlation import banded_correlation
from mdflow.kernels.listed_correlation import has_listed_correlation, listed_correlation
from mdflow.kernels.native import require_one_shape
from mdflow.kernels.triton_check import triton_runs
from mdflow.ops.layout import in_fast_layout
from mdflow.ops.sampler import sampler_correlation, sampler_runs
from mdflow.ops.tracing import without_autocast

Displacements = list[tuple[int, int]]

BACKENDS = ("plain", "listed", "banded", "triton", "sampler")
forced_backend: str | None = None  # set by `backend`


def square_displacements(radius: int) -> Displacements:
    """All (dy, dx) with |dy|, |dx| <= radius, row-major."""
    steps = range(-radius, radius + 1)
    return [(dy, dx) for dy in steps for dx in steps]


def local_correlation(
    features1: Tensor, features2: Tensor, radius: int, displacements: Displacements | None = None
) -> Tensor:
    """Mean over channels of features1(x) · features2(x + d) for each displacement d, (B,K,H,W).

    features are (B,C,H,W), InputError if they differ in shape; features2 counts as zero outside. `displacements` are
    (dy, dx) within `radius`, else InputError; None means all (2·radius+1)² of them, row-major. The backend follows from
    the device, and an export has one of its own, but for calls within `backend(name)`; all give the same to rounding.
    """
    require_one_shape(features1, features2)
    displacements = displacements or square_displacements(radius)
    if any(abs(step) > radius for displacement in displacements for step in displacement):
        raise InputError(f"Displacements must lie within the radius of {radius}, got {displacements}.")
    name = forced_backend or usual_backend(features1)
    with without_autocast(features1.device.type):  # half precision cannot hold the sums
        if name == "plain":
            return plain_correlation(features1, features2, radius, displacements)
        if name == "listed":
            return listed_correlation(features1, features2, displacements)
        if name == "triton":
            from mdflow.kernels.triton_correlation import triton_correlation  # not installed on every machine

            return triton_correlation(features1, features2, displacements)
        if name == "sampler":
            return sampler_correlation(features1, features2, radius, displacements)
        costs = banded_correlation(features1, features2, displacements)
    return costs if torch.compiler.is_exporting() else in_fast_layout(costs)


class LocalCorrelation(nn.Module):
    """`local_correlation` as a part of a network, so that a quantised one can have another in its place."""

    def __init__(self, radius: int, displacements: Displacements | None = None) -> None:
        super().__init__()
        self.radius, self.displacements = radius, displacements or square_displacements(radius)

    def forward(self, features1: Tensor, features2: Tensor) -> Tensor:
        return local_correlation(features1, features2, self.radius, self.displacements)


def usual_backend(features: Tensor) -> str:
    """The name of the fastest backend for features (B,C,H,W), or of the one that exports."""
    if torch.compiler.is_exporting():
        return "banded"
    if features.device.type == "cuda" and HAS_TRITON and triton_runs(features.device):
        return "triton"
    if features.device.type == "cuda" and sampler_runs(features.device):
        return "sampler"
    if has_listed_correlation(features):
        return "listed"
    return "banded" if features.device.type == "cpu" else "plain"


@contextmanager
def backend(name: str) -> Iterator[None]:
    """Within, every local correlation is computed by one of BACKENDS: for counting operations, and for comparisons."""
    global forced_backend
    if name not in BACKENDS:
        raise InputError(f"Unknown correlation backend '{name}'; expected one of {', '.join(BACKENDS)}.")
    before, forced_backend = forced_backend, name
    try:
        yield
    finally:
        forced_backend = before


def plain_correlation(features1: Tensor, features2: Tensor, radius: int, displacements: Displacements) -> Tensor:
    """One shifted product a displacement: simple, exportable, and the yardstick of every other backend."""
    height, width = features1.shape[-2:]
    kind = torch.promote_types(features1.dtype, torch.float32)
    features1, padded = features1.to(kind), F.pad(features2.to(kind), (radius,) * 4)
    rows = [radius + dy for dy, _ in displacements]
    columns = [radius + dx for _, dx in displacements]
    return torch.stack(
        [
            (features1 * padded[:, :, top : top + height, left : left + width]).mean(1)
            for top, left in zip(rows, columns, strict=True)
        ],
        dim=1,
    )
