"""What FastFlowNet's head learns from, and that it learns."""

from dataclasses import replace

import cv2
import numpy as np
import pytest
import torch
from augmenting import CPU
from noisy import panning
from planning import plan_of

from mdflow.config import AugmentConfig, DistillConfig, OptimiserConfig
from mdflow.data.augment.head_crops import CROP, PooledExample, head_crops
from mdflow.data.augment.samples import plain_crops
from mdflow.data.sample import Sample
from mdflow.distillation.loss import label_terms
from mdflow.labels.entries import directions_of
from mdflow.ops.geometry import enlarge, inside_frame, warp
from mdflow.training.head import camera_example, head_loss, learning_head
from mdflow.training.optimiser import update, with_rates
from teachers import load


@pytest.fixture
def network():
    return load("fastflownet", "older", shrink=2, fine_iterations=0, head=True)


def pan(step, size=(250, 330), told=None):
    """A pair that moves by `step` pixels to the left, with labels that say `told`."""
    flow = np.full((*size, 2), (-(step if told is None else told), 0), np.float32)
    return Sample("", *panning(2, step=step, size=size), flow)


def crops(example, count, rng):
    return head_crops([PooledExample(example, CPU)] * count, rng)


@pytest.mark.parametrize("size", [(250, 330), (70, 90)])
def test_a_crop_warps_back_and_starts_near_its_labels(network, size, monkeypatch):
    monkeypatch.setattr("mdflow.data.augment.head_crops.NOISY", 0)
    rng = np.random.default_rng(0)
    batch = crops(camera_example(network, pan(9, size), False, rng), 8, rng)
    counted = (batch["weight"] * inside_frame(batch["flow12"]))[:, 0] > 0
    assert batch["image1"].shape[2:] == CROP and batch["weight"][0].sum() <= size[0] * size[1]
    assert (warp(batch["image2"], batch["flow12"]) - batch["image1"]).abs().sum(1)[counted].median() < 1e-3
    assert (enlarge(8 * batch["start"][:, :2], 8) - batch["flow12"]).norm(dim=1)[counted].median() < 1


def test_only_a_fixed_cameras_pair_gets_small_objects_and_they_count_more(network):
    moving, fixed = (camera_example(network, pan(step), step == 0, np.random.default_rng(0)) for step in (3, 0))
    assert (moving.flow12[:250, :330] == (-3, 0)).all() and moving.weight.max() == 1
    objects = fixed.flow12.any(2)
    assert 0.005 < objects.mean() < 0.3 and fixed.weight[objects].mean() > 3


def test_a_moving_camera_gets_no_small_objects_where_it_rests(network):
    example = camera_example(network, pair := pan(0), False, np.random.default_rng(0))
    assert np.array_equal(example.image1[:250, :330], pair.image1)


@pytest.mark.parametrize(("camera", "weight"), [(0, 11), (3, 1)])
def test_the_network_itself_pays_more_for_a_walker_only_before_a_fixed_camera(network, camera, weight):
    pair = replace(pan(camera, (128, 192)), valid1=np.ones((128, 192), bool))
    pair.flow12[60:80, 90:100, 1], pair.valid1[60:64] = 2, False
    pooled, augment = directions_of(pair, CPU, weighs_motion=camera == 0), AugmentConfig(crop=(128, 192))
    batch = plain_crops(pooled, np.ones(1), np.zeros(1, bool), augment, np.random.default_rng(0))
    expected = torch.where(batch["flow12"][:, 1:].abs() > 1, weight, 1.0) * batch["valid1"]
    torch.testing.assert_close(batch["weight"], expected, atol=1e-3, rtol=0)

    config, unweighted = DistillConfig(offline=True), batch | {"weight": batch["valid1"]}
    turn = plan_of(config, ["student", "teacher"])[-1]
    own, plain = (label_terms(turn, config, network.train(), one)["supervised"] for one in (batch, unweighted))
    assert own > plain if weight > 1 else own == plain  # the frames show no walker, so the network misses it


@pytest.mark.parametrize("told", [3.6, 8])
def test_the_head_learns_the_pseudo_labels_as_they_are(network, told):
    example = camera_example(network, pan(3, told=told), False, None)
    assert -np.median(example.flow12[:250, :330, 0]) == pytest.approx(told)


def test_a_spoiled_head_learns_and_is_frozen_afterwards(network):
    rng, pair = np.random.default_rng(0), pan(3)
    noisy = [cv2.add(one, rng.integers(0, 30, one.shape, np.uint8)) for one in (pair.image1, pair.image2)]
    example = camera_example(network, Sample("", *noisy, pair.flow12), False, rng)
    for step in network.refinement.steps:
        step.last.bias[5:7] -= 3  # it hardly smooths now
    held_out = crops(example, 4, rng)
    before = head_loss(network.refinement, held_out).item()
    with learning_head(network):
        optimiser = with_rates(network, OptimiserConfig(learning_rate=1e-4, orthogonal=True), {"head": 100})
        for group in optimiser.param_groups:
            group["lr"] *= group.get("share", 1)
        for _ in range(15):
            assert update(network, head_loss(network.refinement, crops(example, 1, rng)), optimiser, 1)
    assert head_loss(network.refinement, held_out).item() < 0.7 * before
    assert not any(weight.requires_grad for weight in network.refinement.parameters())
