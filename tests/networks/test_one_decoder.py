"""A FastFlowNet that learns with one decoder."""

import cv2
import numpy as np
import pytest
import torch
from noisy import written
from planning import planned

import mdflow
from mdflow.networks import create
from mdflow.networks.one_decoder import has_one_decoder, one_decoder, start_with_one_decoder
from mdflow.training.request import Request
from teachers import load

SEEDS = range(8)


def test_its_state_is_an_ordinary_fastflownet_with_the_same_flow():
    torch.manual_seed(0)
    (network, plain), images = (create("fastflownet") for _ in range(2)), torch.rand(2, 1, 3, 128, 128)
    start_with_one_decoder(network)
    with one_decoder(network):
        sum(flow.abs().mean() for flow in network(*images)).backward()
        assert network.decoder6.conv1[0].weight.grad is None
        torch.optim.Adam(network.parameters()).step()
        plain.load_state_dict(network.state_dict())
        torch.testing.assert_close(plain(*images), network(*images), atol=1e-3, rtol=0)
    assert has_one_decoder(network) and all(weight.requires_grad for weight in network.parameters())


def test_five_trained_decoders_stay_five():
    with one_decoder(network := load("fastflownet", "older")):
        torch.testing.assert_close(network.state_dict(), load("fastflownet", "older").state_dict())


def error_on_a_pan(folder, seed, is_one):
    """The EPE on an unseen pan of 30 pixels, after 100 steps from random weights."""
    rng, places = np.random.default_rng(0), np.cumsum([0, 2, 4, 8, 16, 30])  # the camera gathers speed
    layers = [rng.normal(0, 28, (128 // cell + 1, 900 // cell + 1, 3)) for cell in (4, 16, 48)]
    scene = sum(cv2.resize(one, (900, 128), interpolation=cv2.INTER_CUBIC) for one in layers) + 128
    *frames, one, two = (scene[:, left : left + 192].clip(0, 255).astype(np.uint8) for left in (*places, 500, 530))
    settings = {"data.frame": [128, 192], "score_pairs": 1, "seed": seed} | ({} if is_one else {"one_decoder": False})
    clip = written(folder / f"clip{seed}", frames)
    run = mdflow.pretrain(clip, folder / f"run{seed}", steps=100, size=(128, 192), settings=settings)
    both = mdflow.Predictor(load("fastflownet", file := run.out / "network.safetensors")).both(one, two)
    assert has_one_decoder(load("fastflownet", file)) == is_one
    assert planned(Request({"teacher__init": file}))[1][1].one_decoder
    return np.linalg.norm(np.array([-both.flow12[:, 30:], both.flow21[:, :-30]]) - [30, 0], axis=-1).mean()


@pytest.mark.parametrize("seed", [SEEDS[0], *(pytest.param(seed, marks=pytest.mark.slow) for seed in SEEDS[1:])])
def test_a_new_one_learns_a_pan_of_30_pixels_with_every_seed(seed, tmp_path):
    assert error_on_a_pan(tmp_path, seed, is_one=True) < 6


@pytest.mark.slow
def test_five_decoders_miss_that_pan_with_some_seeds(tmp_path):
    """They miss it with about five seeds of eight; which ones depends on rounding, so on processor and threads."""
    assert any(error_on_a_pan(tmp_path, seed, is_one=False) > 15 for seed in SEEDS)
