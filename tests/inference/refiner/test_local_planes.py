"""The motion of local planes, on a floor before a camera that moves forward."""

import numpy as np
import pytest
from single_kernels import planar_flow

from mdflow.errors import InputError
from mdflow.kernels.core_library import has_core

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
ROWS, COLUMNS = np.indices((41, 62), np.float32)


def floor(step):
    return np.stack([COLUMNS - 30, ROWS]) * (1 / (1 - step * ROWS) - 1)


def test_a_floor_goes_on_where_it_leaves_the_frame_or_is_matched_wrongly():
    truth, flow = floor(0.004), floor(0.004)
    flow[:, 35:], flow[:, 10:16, 20:30] = truth[:, 35:36], 5
    before, after = (np.hypot(*(one - truth)) for one in (flow, planar_flow(flow, floor(-0.004))))
    assert after[36:].mean() < 0.25 * before[36:].mean() and after[10:16, 20:30].mean() < 0.05


def test_two_planes_keep_their_own_motions():
    flow = np.stack([0 * ROWS, np.sign(COLUMNS - 30.5)])
    assert np.abs(planar_flow(flow, -flow) - flow)[:, abs(COLUMNS - 30) > 14].max() < 0.1


@pytest.mark.parametrize("size", [(1, 1), (1, 9), (7, 2), (270, 480)])
def test_a_shift_stays_one_though_no_cell_is_reliable(size):
    flow = np.full((2, *size), 500, np.float32)
    assert np.abs(planar_flow(flow, flow) - flow).max() < 0.01


def test_matches_of_another_size_are_refused():
    with pytest.raises(InputError, match="matches"):
        planar_flow(floor(0), floor(0)[:, 1:])
