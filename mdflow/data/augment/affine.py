"""The affine maps of all geometric augmentation, by kornia."""

import torch
from kornia.geometry.transform import get_affine_matrix2d
from torch import Tensor


def source_matrix(center: Tensor, scale: Tensor, angle: Tensor, size: Tensor, shear: Tensor | None = None) -> Tensor:
    """(B,3,3) that takes the middle of a crop of `size` (width, height) to `center`, scaled and rotated.

    The angles (B,) are in degrees, those of `shear` (B,2) in radians.
    """
    middle = ((size - 1) / 2).expand(len(center), 2)
    return get_affine_matrix2d(
        center - middle, middle, scale, angle, *(() if shear is None else torch.unbind(shear, 1))
    )
