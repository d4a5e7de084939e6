"""What a training computes in a faster way equals the plain way."""

import copy

import numpy as np
import pytest
import torch
import torch.nn.functional as F
from pytorch_optimizer import SOAP

from mdflow import Predictor
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.networks import create
from mdflow.networks.one_decoder import one_decoder, start_with_one_decoder
from mdflow.ops.geometry import enlarge
from mdflow.training.muon import Orthogonal
from mdflow.training.soap import BETAS, COVARIANCES, RENEWED_EVERY, Soap
from mdflow.training.step import Average
from mdflow.training.unsupervised import Crops
from teachers import load


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


@pytest.mark.parametrize("shape", [(6, 5, 3, 3), (6, 5, 1, 5), (6, 5, 3, 2), (6, 6), (6,)])
def test_soap_takes_the_steps_of_its_library(shape):
    own, its = (torch.ones(shape, dtype=torch.float64, requires_grad=True) for _ in range(2))
    optimisers = Soap([{"params": [own]}], 0.1, 0.01), SOAP([its], 0.1, BETAS, COVARIANCES, 0.01, RENEWED_EVERY)
    for number in range(RENEWED_EVERY + 5):
        own.grad = its.grad = torch.randn_like(own)
        for optimiser in optimisers + optimisers[1:] * (number == 0):  # the library's first step only finds the bases
            optimiser.step()
    torch.testing.assert_close(own, its, atol=1e-5, rtol=0)


def test_muon_moves_layers_of_one_shape_as_it_moves_each_alone():
    together, alone = ([torch.zeros(8, 4, 3, 3, requires_grad=True) for _ in range(2)] for _ in range(2))
    for one, other, size in zip(together, alone, (1, 1000), strict=True):
        one.grad = other.grad = size * torch.randn_like(one)
    for weights in together, alone[:1], alone[1:]:
        Orthogonal(weights, lr=1).step()
    torch.testing.assert_close(together, alone, atol=1e-4, rtol=0)


def test_the_average_follows_a_buffer_that_is_replaced():
    average = Average(network := torch.nn.BatchNorm1d(1), 0.5)
    for value in 4.0, 10.0:
        network.running_mean = torch.tensor([value])
        average.update(network, 100)
    assert average.network.running_mean == 6


@torch.no_grad()
def test_the_average_of_one_decoder_has_it_at_every_level():
    start_with_one_decoder(network := create("fastflownet"))
    with one_decoder(network):
        average, start = Average(network, 0.5), copy.deepcopy(network.state_dict())
        network.decoder2.conv1[0].weight += 1
        average.update(network, 100)
        expected = {key: (one + start[key]) / 2 for key, one in network.state_dict().items()}
        torch.testing.assert_close(average.network.state_dict(), expected)


def test_frames_are_reduced_as_by_pooling():
    images, origin = torch.rand(2, 1, 3, 37, 51), torch.tensor([[6.0, 10.0]])
    for factor, image, _, corner in Crops(*images, *images, origin).at_sizes([8, 1, 2, 3]):
        torch.testing.assert_close((image, corner[:1]), (F.avg_pool2d(images[:, 0], factor), origin / factor))


def test_a_flow_is_enlarged_alike_with_and_without_a_gradient():
    flow = torch.randn(2, 2, 24, 31, requires_grad=True)
    torch.testing.assert_close(enlarge(flow, 4), enlarge(flow.detach(), 4))


def test_raft_labels_both_directions_with_one_run_of_its_encoder():
    pair, calls = Synthetic(1, (128, 160), texture_count=2)[0], []
    predict = Predictor(load("raft", iterations=2), "pad", speed="balanced", review=True)
    predict.network.features.register_forward_hook(lambda *_: calls.append(1))
    both = predict.both(pair.image1, pair.image2)
    assert len(calls) == 1
    assert np.abs(both.flow12 - predict(pair.image1, pair.image2)).mean() < 1e-3
    assert np.abs(both.flow21 - predict(pair.image2, pair.image1)).mean() < 1e-3
