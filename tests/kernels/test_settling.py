"""The settling: against its plain twin in float64, and against known motion."""

import cv2
import numpy as np
import pytest
import torch
from single_kernels import rgba

from mdflow.errors import InputError
from mdflow.inference.refiner.plans import Settle
from mdflow.kernels.core_library import has_core
from mdflow.kernels.variational import CLUES, Overlay, rimmed
from mdflow.networks.solver import relaxed
from mdflow.networks.variational import VariationalStep

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler and AVX2")


def overlay(flow):
    """Of a texture that moves by half a cell to the right and one cell up."""
    noise = np.random.default_rng(0).normal(128, 400, (2 * flow.shape[1] - 1, 2 * flow.shape[2], 3))
    image = cv2.GaussianBlur(noise, (0, 0), 4).clip(0, 255).astype(np.uint8)
    frames = rgba((image, np.roll(image, (-2, 1), (0, 1))))
    halves = [
        cv2.resize(cv2.GaussianBlur(one, (3, 3), 0), flow.shape[:0:-1], interpolation=cv2.INTER_AREA) for one in frames
    ]
    return Overlay(halves, list(map(rimmed, frames)), flow, np.float32([[0.1, -0.2], [0.01, 0], [0, -0.01]]))


def chance(rows, columns):
    return np.random.default_rng(1).normal(0, 0.5, (2, rows, columns)).astype(np.float32)


def settler(step):
    torch.manual_seed(0)
    made = VariationalStep(*step[1:]).requires_grad_(False)
    clues = torch.from_numpy(overlay(chance(20, 20)).evidence())[:CLUES].flatten(1)
    made.mean, made.deviation = clues.mean(1), clues.std(1) + 0.1
    made.last.weight.normal_(0, 0.15)
    made.last.bias.zero_()
    return made


@pytest.mark.parametrize("registers", ["own", "other"])
@pytest.mark.parametrize("step", [Settle(2, 8, 0, 1), Settle(2, 16, 2, 5), Settle(2, 32, 5, 3)])
@pytest.mark.parametrize("size", [(2, 2), (3, 33), (47, 5), (40, 64)])
def test_the_kernel_is_its_twin(request, registers, step, size):
    flow, twin = chance(*size), settler(step)
    weights, evidence = twin.packed(), overlay(flow).evidence()
    twin.mean = twin.mean.double()
    plain = twin.double()(*(torch.from_numpy(each).double()[:, None] for each in (evidence, flow)))[:, 0].numpy()
    if registers == "other":
        request.getfixturevalue("other_registers")
    assert np.abs(overlay(flow).settled(*step[1:], weights) - plain).max() < 0.01 * np.abs(plain - flow).max()


@pytest.mark.parametrize("term", range(4))
def test_each_term_alone_leads_to_the_true_motion(term):
    start = np.float32([0.3, -0.85])
    evidence = overlay(np.tile(start[:, None, None], (40, 50))).evidence()
    xx, xy, yy, xt, yt = evidence[CLUES + 5 * term :][:5, 5:-5, 5:-5].sum((1, 2))
    assert start - np.linalg.solve([[xx, xy], [xy, yy]], [xt, yt]) == pytest.approx((0.5, -1), abs=0.08)


@pytest.mark.parametrize("size", [(3, 4), (2, 3)])
def test_the_gradient_of_the_sweeps(size):
    torch.manual_seed(0)
    assert torch.autograd.gradcheck(relaxed, [torch.rand(one).double().requires_grad_() for one in ((7, 2, *size), 4)])


def test_any_number_of_threads_gives_the_same(on_threads):
    step, found = Settle(2, 16, 4, 3), []
    weights = settler(step).packed()
    for threads in (1, 3):
        with on_threads(threads):
            found.append(overlay(chance(91, 21)).settled(*step[1:], weights))
    assert np.array_equal(*found)


@pytest.mark.parametrize("wild", [1e9, -1e30, np.inf, np.nan])
def test_what_points_out_of_the_frame_reads_nothing_beyond_it(wild):
    flow, step = chance(40, 17), Settle(2, 8, 1, 2)
    flow[:, -2:, ::2] = wild
    assert np.isfinite(overlay(flow).settled(*step[1:], settler(step).packed())[:, :20]).all()


def test_what_does_not_fit_is_refused():
    weights, image = settler(Settle(2, 8, 1, 2)).packed(), np.zeros((4, 4, 4), np.uint8)
    for wrong in (
        lambda: overlay(chance(1, 9)),
        lambda: overlay(chance(9, 9)).settled(8, 2, 2, weights),
        lambda: overlay(chance(9, 9)).settled(24, 1, 2, weights),
        lambda: Overlay([image] * 2, [image[0]] * 2, chance(4, 4), np.zeros((3, 2), np.float32)),
    ):
        with pytest.raises(InputError):
            wrong()
