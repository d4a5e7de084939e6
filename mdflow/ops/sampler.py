"""The cost volume by spatial-correlation-sampler, for GPUs without Triton."""

import warnings
from functools import cache
from importlib import import_module
from importlib.util import find_spec

import torch
from torch import Tensor

PACKAGE = "spatial_correlation_sampler"


@cache
def has_sampler() -> bool:
    """Whether it can be imported; one that was built for another PyTorch is a warning."""
    try:
        import_module(PACKAGE)
    except ImportError as error:
        if find_spec(PACKAGE):
            warnings.warn(
                f"spatial-correlation-sampler is not used; build it again, as docs/scale.md says. It said: {error}",
                stacklevel=2,
            )
        return False
    return True


def sampler_runs(device: torch.device) -> bool:
    """Whether it can serve on a GPU now: torch.compile cannot trace it, and it launches on the default stream only."""
    if torch.compiler.is_compiling() or not has_sampler():
        return False
    return torch.cuda.current_stream(device) == torch.cuda.default_stream(device)


def sampler_correlation(
    features1: Tensor, features2: Tensor, radius: int, displacements: list[tuple[int, int]]
) -> Tensor:
    """As mdflow.ops.correlation.local_correlation. The package computes all displacements within the radius."""
    kind = torch.promote_types(features1.dtype, torch.float32)
    maps = (features.to(kind).contiguous() for features in (features1, features2))
    sums = import_module(PACKAGE).spatial_correlation_sample(*maps, patch_size=2 * radius + 1)
    chosen = [(dy + radius) * (2 * radius + 1) + dx + radius for dy, dx in displacements]
    return sums.flatten(1, 2).movedim(1, -1)[..., chosen].movedim(-1, 1) / features1.shape[1]
