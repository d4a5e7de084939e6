"""Confidence falls where a flow is wrong, and can be believed."""

import torch
from pictures import constant_flow, shifted_pair

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.inference.predictor import image_tensor
from mdflow.ops.confidence import RIGHT_WITHIN, confidence

SIZE = (64, 96)


def trust(off: float, back: float = 0.0) -> torch.Tensor:
    """What is said, in the middle, of a flow that is `off` pixels off and its way back `back` more."""
    images = shifted_pair(6, -3, *SIZE)
    flow = constant_flow(6 + off, -3, *SIZE)
    return confidence(*images, flow, -flow + constant_flow(back, 0, *SIZE))[..., 12:-12, 12:-12]


def test_the_true_flow_is_trusted_and_a_contradicted_one_is_not():
    assert trust(0).min() > 0.95
    assert trust(0, back=4).max() < 0.3
    assert trust(3).mean() < trust(0).mean()


def test_a_slow_pixel_that_leaves_the_frame_is_rather_right_than_a_fast_one():
    images = shifted_pair(0, 0, *SIZE)
    slow, fast = (confidence(*images, flow, -flow) for flow in (constant_flow(dx, 0, *SIZE) for dx in (1, 60)))
    assert slow[..., -1].min() > 0.5 > fast[..., -1].max()


def test_of_the_pixels_with_nine_tenths_about_nine_in_ten_are_right():
    """Of flows that are the truth with smooth errors of many sizes."""
    said, right = [], []
    generator = torch.Generator().manual_seed(0)
    for sample in Synthetic(10, (96, 128), (1, 8), seed=5, texture_count=8):
        truths = [torch.from_numpy(flow).permute(2, 0, 1)[None] for flow in (sample.flow12, sample.flow21)]
        errors = [torch.randn(1, 2, 4, 5, generator=generator) for _ in truths]
        grown = [torch.nn.functional.interpolate(error, (96, 128), mode="bicubic") ** 3 for error in errors]
        flow12, flow21 = (truth + error for truth, error in zip(truths, grown, strict=True))
        images = image_tensor(sample.image1), image_tensor(sample.image2)
        said.append(confidence(*images, flow12, flow21).flatten())
        right.append(grown[0].norm(dim=1).flatten() < RIGHT_WITHIN)
    chosen = (torch.cat(said) - 0.9).abs() < 0.03
    assert chosen.sum() > 500
    assert 0.8 < torch.cat(right)[chosen].float().mean() < 0.97
