"""The kernel that refines a flow, against the same equations in NumPy's float64, a whole image at a time."""

import numpy as np
import pytest

from mdflow.errors import InputError
from mdflow.kernels.native import native_library
from mdflow.kernels.variational import EDGE, FLAT, SMOOTHNESS, SOFTNESS, refine_flow

needs_kernels = pytest.mark.skipif(native_library() is None, reason="needs a compiler and AVX2")


def scene(height, width, motion=(1.3, -0.6), seed=0):
    """Two gray images of one smooth texture that moves, as seen, and half of the motion as the flow so far."""
    rng = np.random.default_rng(seed)
    y, x = np.mgrid[:height, :width].astype(np.float64)
    waves = [(rng.uniform(-0.6, 0.6, 2), rng.uniform(0, 6), rng.uniform(10, 30)) for _ in range(8)]
    images = [
        128 + sum(size * np.sin(a * (x - dx) + b * (y - dy) + phase) for (a, b), phase, size in waves)
        for dx, dy in ((0, 0), motion)
    ]
    flow = np.stack([np.full((height, width), part / 2) for part in motion]) + 0.1 * rng.standard_normal((2, 1, 1))
    return [each.astype(np.float32) for each in (*images, flow)]


def shift(image, dy, dx):
    """The image's value at (y + dy, x + dx), its edge outside."""
    height, width = image.shape[-2:]
    rows, columns = np.clip(np.arange(height) + dy, 0, height - 1), np.clip(np.arange(width) + dx, 0, width - 1)
    return image[..., rows[:, None], columns]


def plain(gray1, gray2, flow, points, sweeps):
    """What the kernel computes."""
    gray1, gray2, flow = (np.asarray(each, np.float64) for each in (gray1, gray2, flow))
    height, width = gray1.shape
    y, x = np.mgrid[:height, :width]
    ends = x + flow[0], y + flow[1]
    inside = (ends[0] >= 0) & (ends[0] <= width - 1) & (ends[1] >= 0) & (ends[1] <= height - 1)
    column, row = np.clip(ends[0], 0, width - 1), np.clip(ends[1], 0, height - 1)
    left, top = np.minimum(column.astype(int), width - 2), np.minimum(row.astype(int), height - 2)
    above, under = (
        gray2[line, left] + (column - left) * (gray2[line, left + 1] - gray2[line, left]) for line in (top, top + 1)
    )
    seen = above + (row - top) * (under - above)
    mean, change = (seen + gray1) / 2, seen - gray1
    xx, yy = ((shift(mean, *step) + shift(mean, *(-np.array(step))) - 2 * mean) / 4 for step in ((0, 2), (2, 0)))
    xy = (shift(mean, 1, 1) + shift(mean, -1, -1) - shift(mean, 1, -1) - shift(mean, -1, 1)) / 4
    xt, yt = ((shift(change, *step) - shift(change, *(-np.array(step)))) / 2 for step in ((0, 1), (1, 0)))
    unit1, unit2 = 1 / (xx**2 + xy**2 + FLAT**2), 1 / (yy**2 + xy**2 + FLAT**2)
    found = flow.copy()
    for _ in range(points):
        du, dv = found - flow
        error1, error2 = xt + xx * du + xy * dv, yt + xy * du + yy * dv
        known = inside / np.sqrt(error1**2 * unit1 + error2**2 * unit2 + 0.01)
        weight1, weight2 = known * unit1, known * unit2
        a11, a22 = weight1 * xx**2 + weight2 * xy**2, weight1 * xy**2 + weight2 * yy**2
        a12 = xy * (weight1 * xx + weight2 * yy)
        constant = np.stack(
            [
                a11 * flow[0] + a12 * flow[1] - weight1 * xx * xt - weight2 * xy * yt,
                a12 * flow[0] + a22 * flow[1] - weight1 * xy * xt - weight2 * yy * yt,
            ]
        )
        steps = [shift(found, *step) - found for step in ((0, 1), (1, 0))]
        slope = sum((step**2).sum(axis=0) for step in steps) + SOFTNESS**2
        right, below = (
            SMOOTHNESS / np.sqrt(slope * (1 + ((shift(mean, *step) - mean) / EDGE) ** 2)) for step in ((0, 1), (1, 0))
        )
        right[:, -1], below[-1] = 0, 0
        before = np.pad(right, ((0, 0), (1, 0)))[:, :-1], np.pad(below, ((1, 0), (0, 0)))[:-1]
        ties = right + below + sum(before) + 1e-6
        whole = (a11 + ties) * (a22 + ties) - a12**2
        for sweep in range(2 * sweeps):
            pull = constant + right * shift(found, 0, 1) + below * shift(found, 1, 0)
            pull += before[0] * shift(found, 0, -1) + before[1] * shift(found, -1, 0)
            solved = np.stack([(a22 + ties) * pull[0] - a12 * pull[1], (a11 + ties) * pull[1] - a12 * pull[0]]) / whole
            found = np.where((x + y + sweep) % 2 == 1, found + 1.8 * (solved - found), found)
    return found


@needs_kernels
@pytest.mark.parametrize("size", [(2, 2), (2, 40), (17, 3), (16, 16), (33, 47), (120, 70)])
def test_kernel_is_the_plain_way_to_rounding(size):
    maps = scene(*size)
    expected = plain(*maps, 2, 4)
    assert np.abs(refine_flow(*maps, 2, 4) - expected).max() < 2e-3


@needs_kernels
def test_kernel_by_other_registers(other_registers):
    maps = scene(33, 47)
    assert np.abs(refine_flow(*maps, 2, 4) - plain(*maps, 2, 4)).max() < 2e-3


@needs_kernels
def test_any_number_of_threads_gives_the_same(on_threads):
    maps = scene(150, 40)
    with on_threads(1):
        alone = refine_flow(*maps, 2, 3)
    with on_threads(4):
        assert np.array_equal(refine_flow(*maps, 2, 3), alone)


@needs_kernels
@pytest.mark.parametrize("motion", [(3, 3), (-3, -3), (40, 0), (0, -25), (1e9, -1e9)])
def test_what_points_out_of_the_frame_reads_nothing_beyond_it(motion):
    gray1, gray2, _ = scene(20, 30)
    flow = np.tile(np.float32(motion)[:, None, None], (20, 30))
    memory = np.full((5, 20, 30), np.nan, np.float32)  # a read before or behind image 2 spoils the result
    memory[2] = gray2
    found = refine_flow(gray1, memory[2], flow, 1, 1)
    assert found == pytest.approx(plain(gray1, gray2, flow, 1, 1), rel=1e-4, abs=2e-3)


@needs_kernels
@pytest.mark.parametrize("length", [-1e30, np.inf, np.nan])
def test_a_flow_without_an_end_spoils_no_distant_row(length):
    gray1, gray2, flow = scene(20, 30)
    expected = refine_flow(gray1, gray2, flow, 1, 1)
    flow[:, :5] = length
    assert np.array_equal(refine_flow(gray1, gray2, flow, 1, 1)[:, 12:], expected[:, 12:])


def test_shapes_that_do_not_fit_are_refused():
    gray1, gray2, flow = scene(20, 30)
    for wrong in ((gray1, gray2[:-1], flow), (gray1, gray2, flow[:, 1:]), (gray1[:1], gray2[:1], flow[:, :1])):
        with pytest.raises(InputError, match="2x2 pixels or more"):
            refine_flow(*wrong, 1, 1)
