"""A plain nn.Module as a network."""

import re
import time
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest
import torch

from mdflow import Predictor
from mdflow.errors import InputError
from mdflow.networks import create
from mdflow.networks.own import as_flow_network, check_crop


def module_of(forward, **attributes):
    return type("Net", (torch.nn.Module,), {"forward": lambda self, a, b: forward(a, b), **attributes})()


def test_our_networks_stay_as_they_are():
    network = create("zero")
    assert as_flow_network(network) is network


def test_a_predictor_gives_a_module_rgb_in_its_range_and_at_its_stride():
    def forward(image1, image2):
        assert image1.shape[2:] == (24, 36)
        return (image2.view(-1) - image1.view(-1)).view_as(image1)[:, :2]

    black, colour = np.zeros((20, 30, 3), np.uint8), np.full((20, 30, 3), (3, 5, 7), np.uint8)
    both = Predictor(module_of(forward, stride=12, input_range=(0, 255))).both(black, colour)
    assert both.flow12.shape == (20, 30, 2) and np.allclose(both.flow12, (3, 5)) and np.allclose(both.flow21, (-3, -5))


def test_a_module_cannot_change_the_images_of_the_loss():
    images = torch.ones(2, 1, 3, 8, 8)
    as_flow_network(module_of(lambda a, b: a.zero_()[:, :2]))(*images)
    assert images.eq(1).all()


def test_a_module_that_keeps_state_in_a_call_can_be_used_by_threads():
    kept = {}

    def forward(image1, image2):
        kept["image"] = image1
        time.sleep(0.02)
        return kept["image"][:, :2]

    network = as_flow_network(module_of(forward))
    with ThreadPoolExecutor(3) as pool:
        found = pool.map(lambda value: network(*torch.full((2, 1, 3, 4, 4), value))[-1].mean().item(), [0.0, 0.5, 1.0])
    assert list(found) == [0, 0.5, 1]


@pytest.mark.parametrize(
    ("module", "said"),
    [
        (module_of(lambda a, b: a), "gave (1, 3, 16, 24); expected a flow (1, 2, 16, 24)"),
        (module_of(lambda a, b: [a[:, :2], a[:, :2, ::4, ::4]]), "gave [(1, 2, 16, 24), (1, 2, 4, 6)]"),
        (module_of(lambda a, b: {"flow": a[:, :2]}), "gave a dict"),
        (module_of(lambda a: a), "fails on two images (1, 3, 16, 24): TypeError"),
        (module_of(None, stride=16), "multiples of 16"),
        (module_of(None, stride=0), "expected a positive integer"),
        (module_of(None, input_range=255), "expected black and white"),
        (torch.nn.Identity, "an instance of torch.nn.Module"),
    ],
)
def test_what_breaks_the_contract_is_refused(module, said):
    with pytest.raises(InputError, match=re.escape(said)):
        check_crop(as_flow_network(module), (16, 24))
