"""Colour jitter and gamma of a batch. At strength 1 the ranges are SMURF's (Stone et al., CVPR 2021)."""

import numpy as np
import torch
from kornia.color import rgb_to_yuv
from torch import Tensor

from mdflow.config import AugmentConfig
from mdflow.data.pool import uploaded

JITTERED, CURVED = 0.8, 0.3  # the shares of the pairs with jitter, and with a gamma
JITTER, HUE = 0.4, 0.159  # brightness, contrast and saturation change by up to this share, and hue by this of a turn
GAMMAS = -0.3, 0.4  # the least and the most that is added to the exponent 1
DARKEST = 1e-6  # of which the logarithm is taken
_TO_YUV = rgb_to_yuv(torch.eye(3, dtype=torch.float64, device="cpu")[:, :, None])[:, :, 0].numpy()


def draw_tones(count: int, config: AugmentConfig, rng: np.random.Generator) -> np.ndarray:
    """For both frames of `count` pairs (count,2,3,5): the colour matrix, the share of the mean gray to add, and gamma.

    The two frames of a pair have the same, but in the share `asymmetric` of the pairs.
    """
    amounts = config.colour * rng.uniform(-1, 1, (4, count, 2)) * (rng.random((count, 2)) < JITTERED)
    brightness, contrast, saturation = (1 + JITTER * amounts[:3]).clip(0)
    turned = saturation * np.exp(2j * np.pi * HUE * amounts[3])
    in_yuv = np.zeros((count, 2, 3, 3))
    in_yuv[..., 0, 0], in_yuv[..., 1, 1], in_yuv[..., 2, 2] = 1, turned.real, turned.real
    in_yuv[..., 2, 1], in_yuv[..., 1, 2] = turned.imag, -turned.imag
    tones = np.empty((count, 2, 3, 5))
    tones[..., :3] = (brightness * contrast)[..., None, None] * (np.linalg.inv(_TO_YUV) @ in_yuv @ _TO_YUV)
    tones[..., 3] = (brightness * (1 - contrast))[..., None]
    tones[..., 4] = (1 + config.colour * rng.uniform(*GAMMAS, (count, 2)) * (rng.random((count, 2)) < CURVED))[
        ..., None
    ]
    return np.where(rng.random((count, 1, 1, 1)) < config.asymmetric, tones, tones[:, :1])


def toned(images: Tensor, tones: np.ndarray) -> Tensor:
    """Images (B,3,H,W) in [0,1] with one frame's tones (B,3,5) of `draw_tones`."""
    red, green, blue, gray, gamma = uploaded(tones, images.device)[..., None, None].unbind(2)
    mixed = torch.addcmul(gray * images.mean((1, 2, 3), keepdim=True), red, images[:, :1])
    mixed = mixed.addcmul_(green, images[:, 1:2]).addcmul_(blue, images[:, 2:]).clamp_(DARKEST, 1)
    return mixed if (tones[..., 4] == 1).all() else mixed.log_().mul_(gamma).exp_()
