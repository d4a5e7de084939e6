"""The review behind a network, on scenes whose motion is known."""

import cv2
import numpy as np
import pytest
import torch

from mdflow import Predictor
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.errors import InputError
from mdflow.inference.core.contexts import Contexts
from mdflow.inference.core.preset import given_plan
from mdflow.inference.predictor import image_tensor
from mdflow.inference.refiner.cells import Grid, grid_of
from mdflow.inference.refiner.plans import PLANS
from mdflow.inference.refiner.stored import plan_of
from mdflow.kernels.core_library import has_core
from mdflow.kernels.native import without_kernels
from mdflow.ops.padding import FITS
from mdflow.stored.shipped import PRESET_NETWORK
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler and AVX2")
speeds = pytest.mark.parametrize("speed", PLANS)


def texture(height, width, seed):
    noise = np.random.default_rng(seed).normal(0, 1, (height, width, 3))
    return (
        (128 + sum(70 * size * cv2.GaussianBlur(noise, (0, 0), size) for size in (1, 3, 8))).clip(0, 255).astype("u1")
    )


def crossing(right):
    """A square that moves over a still ground."""
    one, two = texture(192, 256, 0), texture(192, 256, 0)
    one[64:128, 40:104] = two[64:128, 40 + right : 104 + right] = texture(64, 64, 1)
    return one, two


@speeds
def test_a_thing_that_the_network_missed_is_found(speed):
    plan, start = given_plan(False, *plan_of(speed)), Grid(np.zeros((2, 24, 32), np.float32), 8)
    flow = Contexts("still")(plan, crossing(50), ["flow"], network=lambda *_: start)[0].transpose(2, 0, 1)
    assert np.median(flow[:, 72:120, 48:96], axis=(1, 2)) == pytest.approx((50, 0), abs=1)
    assert np.abs(flow[:, :40]).mean() < 0.1


@speeds
def test_it_is_nearer_to_the_truth_than_the_refinement(speed):
    pairs = list(Synthetic(6, (192, 256), (4, 16), seed=5, texture_count=8))

    def error(predict):
        return sum(np.linalg.norm(predict(p.image1, p.image2) - p.flow12, axis=2)[p.known1].mean() for p in pairs)

    assert error(Predictor(speed=speed)) < 0.9 * error(Predictor(speed=speed, review=False))


@speeds
def test_a_still_scene_under_noise_stands_still(speed):
    noise = np.random.default_rng(2).normal(0, 3, (2, 192, 256, 3))
    assert np.abs(Predictor(speed=speed)(*(texture(192, 256, 0) + noise).clip(0, 255).astype("u1"))).mean() < 0.06


@speeds
@pytest.mark.parametrize("size", [(1, 1), (2, 90), (37, 3), (65, 131)])
def test_frames_of_any_size_in_a_film(speed, size):
    image, predict = texture(*size, 0), Predictor(speed=speed)
    flow = predict(image, image, before=predict(image, image))
    assert flow.shape == (*size, 2) and flow.dtype == np.float32
    assert np.isfinite(flow).all()


def test_tensors_and_both_directions_are_as_arrays():
    (one, two), predict = crossing(6), Predictor(speed="balanced")
    both = predict.both(one, two)
    assert np.array_equal(both.flow21, predict(two, one))
    batch = torch.cat([image_tensor(one), image_tensor(two)])
    assert np.abs(predict(batch, batch.flip(0)).permute(0, 2, 3, 1).numpy() - np.stack(both[:2])).mean() < 0.01


@pytest.mark.parametrize("fit", FITS)
@pytest.mark.parametrize("coarser", [1, 8])
def test_a_sketch_lands_where_the_fit_took_it_from(fit, coarser):
    """Of a flow that leads each place of the frame to twice its distance from the corner."""
    fitted = FITS[fit]((203, 330), 64)
    rows, columns = np.indices([side // coarser for side in fitted.apply(torch.zeros(1, 1, 203, 330)).shape[2:]]) + 0.5
    grid = grid_of(np.float32([columns - fitted.left / coarser, rows - fitted.top / coarser]), fitted)
    assert np.abs(grid.flows - np.indices(grid.flows.shape[1:])[::-1] - 0.5)[:, 3:-3, 3:-3].max() < 0.05


@pytest.mark.parametrize("passes", [0, 1])
def test_fastflownets_sketch_is_its_flow_at_an_eighth(passes):
    network, images = (
        load("fastflownet", "older", fine_iterations=0, coarse_passes=passes),
        [*map(image_tensor, crossing(6))],
    )
    assert torch.equal(network.sketch(*images), network(*images)[-3])


def test_what_is_given_wins_over_the_speed():
    assert Predictor(speed="fast").review == "fast"
    assert Predictor(speed="fast", refine=False).review is Predictor(speed="fast", refine=2).review is None
    assert Predictor(load("dis"), speed="fast").review is Predictor(load("fastflownet", "older")).review is None
    assert Predictor(load("dis"), review=True).review == "best"


def test_without_kernels_a_speed_is_the_network_and_its_head():
    made_before = Predictor(speed="balanced")
    with without_kernels():
        alone = Predictor(checkpoint=PRESET_NETWORK)(*crossing(6))
        for predict in made_before, Predictor(speed="balanced"), Predictor(speed="balanced", review=False):
            assert np.array_equal(predict(*crossing(6)), alone)
        with pytest.raises(InputError, match="needs mdflow's kernels"):
            Predictor(speed="fast", review=True)
