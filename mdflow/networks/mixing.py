"""Weights between two sets of them (Wortsman et al., CVPR 2022)."""

from collections.abc import Mapping

from torch import Tensor


def mixed_weights(start: Mapping[str, Tensor], end: Mapping[str, Tensor], share: float) -> dict[str, Tensor]:
    """The state a share of the way from `start` to `end`. Device, precision and whole numbers are those of `end`."""
    return {
        name: start[name].to(last).lerp(last, share) if last.is_floating_point() else last for name, last in end.items()
    }
