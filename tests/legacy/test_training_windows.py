"""FastFlowNet's fine levels in windows of a frame."""

import cv2
import numpy as np
import pytest
import torch

from mdflow.legacy._fine_tuning.windows import Coarse, Windows, fair, offsets
from teachers import load

TEXTURE = cv2.resize(np.random.default_rng(0).random((48, 80, 3), np.float32), (320, 192))
ONE = torch.from_numpy(TEXTURE).permute(2, 0, 1)[None]
TWO = ONE.roll((-7, 21), (2, 3))
FLOW = torch.tensor([21.0, -7]).view(1, 2, 1, 1).repeat(1, 1, 192, 320)
KNOWN = torch.ones(1, 1, 192, 320)


def at(row, column, size=(96, 128)):
    return Windows(torch.tensor([[row, column]]), size)


@pytest.mark.parametrize("options", [{"fine_iterations": 0}, {}, {"fine_iterations": 2}, {"coarse_passes": 1}])
def test_a_window_of_the_whole_frame_has_the_flow_of_the_network_in_use(options):
    network, whole = load("fastflownet", **options), at(0, 0, (192, 320))
    expected = network.eval()(ONE, TWO)[-1]
    assert torch.allclose(Coarse(network.train(), ONE, TWO).finish(whole, whole)[-1], expected, atol=1e-2)


def test_windows_that_lie_apart_find_the_whole_motion_and_teach_every_level():
    network = load("fastflownet").train()
    flow = Coarse(network, ONE, TWO).finish(at(48, 80), at(40, 100))[-1]
    error = (flow - FLOW[..., :96, :128]).norm(dim=1, keepdim=True)[fair(FLOW, at(48, 80), at(40, 100))].mean()
    error.backward()
    assert error < 0.15
    assert all(weight.grad.any() for weight in network.parameters())


def test_windows_go_where_a_known_label_differs_and_follow_it():
    torch.manual_seed(0)
    label, known = FLOW.clone(), torch.zeros_like(KNOWN)
    label[..., 70:120, 60:110] += 9
    label[..., 70:120, 220:270] += 9
    known[..., 30:160, 30:160] = 1
    coarse = Coarse(load("fastflownet").train(), ONE, TWO)
    focused, anywhere = ([coarse.windows(label, known, focus) for _ in range(30)] for focus in (True, False))
    left = [
        torch.cat([first.corners[:, 1] for first, _ in drawn]).lt(50).float().mean() for drawn in (focused, anywhere)
    ]
    assert left[0] > 0.65 > 0.5 > left[1]
    assert torch.cat([offsets(*pair) for pair in focused]).median(0).values.flatten().tolist() == [20, -8]


def test_what_leaves_a_window_counts_only_if_it_leaves_the_frame():
    inner = fair(FLOW, at(48, 80), at(48, 80))[0, 0]
    assert inner[8:-8, 8:106].all() and not inner[:, :8].any() and not inner[:, 108:].any()
    assert fair(FLOW, at(0, 192), at(0, 192))[..., :-8, 8:].all()
