"""Refinement behind a network: nearer to the truth, and nothing made up where nothing is seen."""

import numpy as np
import pytest
import torch

from mdflow import Predictor
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.inference.refiner.refinement import refine
from mdflow.kernels.native import without_kernels
from mdflow.networks import create


@pytest.fixture(params=["by the kernel", "by OpenCV"])
def either_way(request):
    if request.param == "by OpenCV":
        with without_kernels():
            yield
    else:
        yield


def error(flow, truth):
    return np.linalg.norm(flow - truth, axis=-1).mean()


def test_a_flow_that_is_a_little_off_comes_nearer_to_the_truth(either_way):
    before, after = [], []
    scenes = Synthetic(length=4, size=(160, 224), motion=(2, 8), seed=5, appearance=False)
    for number in range(4):
        sample = scenes[number]
        flow = sample.flow12 + np.float32([0.6, -0.4])
        before.append(error(flow, sample.flow12))
        after.append(error(refine(sample.image1, sample.image2, flow), sample.flow12))
    assert np.mean(after) < 0.7 * np.mean(before)


@pytest.mark.parametrize("size", [(64, 96), (33, 47), (15, 200), (1, 1), (1, 40)])
def test_a_still_pair_stays_still(size, either_way):
    image = np.random.default_rng(0).integers(0, 256, (*size, 3), np.uint8)
    assert np.abs(refine(image, image, np.zeros((*size, 2), np.float32))).max() < 1e-3


def test_blank_frames_keep_an_even_flow(either_way):
    image = np.full((48, 64, 3), 90, np.uint8)
    flow = np.full((48, 64, 2), 3, np.float32)
    np.testing.assert_allclose(refine(image, image, flow), 3, atol=1e-3)


def test_bytes_and_floats_are_alike():
    sample = Synthetic(length=1, size=(64, 96), motion=(2, 4))[0]
    flow = np.zeros((64, 96, 2), np.float32)
    of_floats = refine(*(image.astype(np.float32) / 255 for image in (sample.image1, sample.image2)), flow)
    assert np.abs(refine(sample.image1, sample.image2, flow) - of_floats).mean() < 0.05


def test_a_predictor_refines_arrays_and_batches_alike():
    scenes = Synthetic(length=2, size=(70, 90), motion=(1, 3))
    pairs = [(scenes[number].image1, scenes[number].image2) for number in range(2)]
    plain, refined = Predictor(create("zero")), Predictor(create("zero"), refine=True)
    flows = [refined(*pair) for pair in pairs]
    assert all(flow.any() for flow in flows) and not plain(*pairs[0]).any()
    batch = (torch.from_numpy(np.stack(images)).permute(0, 3, 1, 2) for images in zip(*pairs, strict=True))
    together = refined(*batch)
    # Bytes have rounded gray levels, as for OpenCV's own methods.
    assert np.abs(together.permute(0, 2, 3, 1).numpy() - np.stack(flows)).mean() < 0.05
    both = refined.both(*pairs[0])
    np.testing.assert_allclose(both.flow12, flows[0], atol=1e-4)
    np.testing.assert_allclose(both.flow21, refined(*pairs[0][::-1]), atol=1e-4)
