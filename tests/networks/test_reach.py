"""How far FastFlowNet looks follows from the frame's size."""

import pytest

from mdflow.networks import create
from teachers import load


@pytest.mark.parametrize(
    ("size", "passes"),
    [
        ((64, 64), 0),
        ((448, 1024), 0),
        ((384, 1280), 0),
        ((768, 1280), 1),
        ((1920, 1088), 1),
        ((1472, 2560), 2),
        ((2176, 3840), 2),
    ],
)
def test_large_frames_are_looked_at_from_farther_away(size, passes):
    network = create("fastflownet").eval()
    assert network.passes_for(*size) == passes
    assert network.train().passes_for(*size) == 0


def test_shipped_weights_follow_and_an_option_stops_them():
    assert load("fastflownet", "older").passes_for(1088, 1920) == 1
    assert load("fastflownet", "older", coarse_passes=0).passes_for(1088, 1920) == 0
