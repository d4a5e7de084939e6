"""Kernels read memory by the shapes that they are told: what does not fit must be refused before it is read."""

import pytest
import torch

from mdflow.errors import InputError
from mdflow.kernels.census import CensusDistance
from mdflow.kernels.cosines import cosines
from mdflow.kernels.gates import unit_gates, unit_state
from mdflow.kernels.half import Link, convolve_chain
from mdflow.kernels.kept import once
from mdflow.kernels.mixing import convex_mix
from mdflow.kernels.native import panel, without_kernels
from mdflow.kernels.normalization import affine_, statistics
from mdflow.kernels.windows import pack_windows, windows
from mdflow.kernels.winograd import gradients, winograd
from mdflow.ops.correlation import local_correlation

pytestmark = pytest.mark.skipif(panel() is None, reason="no kernels for this processor, or no compiler")
operators = torch.ops.mdflow
correlate, correlate_back = operators.correlate_listed.default, operators.listed_gradients.default
windows_back, cosines_back = operators.window_gradients.default, operators.cosine_gradients.default


def convolve(x, weight, bias, stride=1, padding=1, groups=1, parts=1):
    return convolve_chain(x, [Link(weight, bias, stride, (padding, padding), groups, 1.0, parts)])


def packed_costs(features1, level, points, radius, packed_of):
    return windows(features1, [level], points, radius, pack_windows(packed_of, [packed_of]))


# Each function with arguments that fit, sizes standing for random maps, and for some of them others that do not.
MAP, WIDE = (2, 32, 6, 7), (2, 64, 6, 7)
CASES = {
    "cosines": (cosines, (MAP, MAP, 0.1), {0: [(1, 32, 6, 7)], 1: [(2, 31, 6, 7), (2, 32, 7, 6)]}),
    "cosines, back": (
        cosines_back,
        (MAP, MAP, MAP, MAP, (2, 33), 0.1),
        {0: [WIDE], 1: [WIDE], 3: [WIDE], 4: [(2, 32)]},
    ),
    "gates": (
        unit_gates,
        (WIDE, (2, 96, 6, 7), MAP, (2, 5, 6, 7)),
        {0: [MAP, (1, 64, 6, 7)], 1: [(1, 96, 6, 7), (2, 96, 1, 1), WIDE], 2: [WIDE], 3: [(1, 5, 6, 7), (2, 5, 6, 6)]},
    ),
    "state": (
        unit_state,
        (MAP, (2, 96, 6, 7), MAP, MAP),
        {0: [WIDE], 1: [(1, 96, 6, 7)], 2: [(1, 32, 6, 7)], 3: [WIDE]},
    ),
    "mixing": (
        convex_mix,
        ((2, 36, 6, 7), (2, 2, 6, 7), 2, 0.25, True),
        {0: [(1, 36, 6, 7), (2, 36, 7, 6), (2, 35, 6, 7)], 1: [(2, 3, 6, 7)], 2: [3]},
    ),
    "affine": (
        lambda x, scale, shift, shortcut: affine_(x, scale, shift, shortcut=shortcut),
        (MAP, (2, 32), (1, 32), MAP),
        {1: [(3, 32), (2, 31), (2, 1)], 2: [(32,)], 3: [(1, 32, 6, 7), (2, 1, 6, 7), (2, 32, 6, 1)]},
    ),
    "census": (
        lambda one, other, radius: CensusDistance.apply(one, other, radius),
        ((2, 1, 9, 9), (2, 1, 9, 9), 3),
        {0: [(2, 3, 9, 9), (1, 1, 9, 9)], 1: [(2, 1, 9, 8)]},
    ),
    "listed": (correlate, (MAP, MAP, [0, 1, -1, 0]), {0: [WIDE], 1: [(2, 32, 5, 7)], 2: [[0, 1, 2]]}),
    "listed, back": (correlate_back, ((2, 6, 7, 2), MAP, MAP, [0, 1, -1, 0]), {0: [(2, 6, 7, 1)], 1: [WIDE]}),
    "windows": (
        lambda features1, level, points, radius: windows(features1, [level], points, radius),
        (MAP, (2, 32, 9, 8), (2, 2, 6, 7), 3),
        {0: [WIDE, (2, 40, 6, 7)], 1: [WIDE], 2: [(1, 2, 6, 7), (2, 2, 7, 6)], 3: [9, -1]},
    ),
    "windows, back": (
        lambda gradient, features1, level, points: windows_back(gradient, features1, [level], points, 1),
        ((2, 9, 6, 7), MAP, MAP, (2, 2, 6, 7)),
        {0: [(2, 8, 6, 7), (1, 9, 6, 7)], 1: [WIDE], 2: [WIDE], 3: [(2, 2, 7, 6)]},
    ),
    "packed windows": (
        packed_costs,
        (MAP, MAP, (2, 2, 6, 7), 3, MAP),
        {3: [8], 4: [WIDE, (2, 32, 16, 7), (1, 32, 6, 7)]},
    ),
    "filtering": (
        winograd,
        (MAP, (48, 32, 3, 3), (48,), 1),
        {0: [(2, 16, 6, 7), WIDE], 1: [(48, 16, 3, 3), (48, 32, 7, 7), (2, 32, 3, 3)], 2: [(47,)], 3: [5, 0]},
    ),
    "filtering, back": (
        lambda *given: gradients(*given[:4], 1, 0.1, given[4], [True, True]),
        ((2, 48, 6, 7), MAP, (48, 32, 3, 3), (2, 48, 6, 7), 4),
        {0: [(1, 48, 6, 7), (2, 48, 6, 8), WIDE], 1: [WIDE], 3: [(1, 48, 6, 7), WIDE], 4: [5, 0]},
    ),
    "half": (
        convolve,
        (MAP, (48, 32, 3, 3), (48,), 1, 1, 1, 1),
        {0: [WIDE, (2, 32, 0, 7)], 1: [(48, 32, 9, 9)], 2: [(47,)], 3: [0], 4: [-1], 5: [2, 5], 6: [5]},
    ),
}
WRONG = [(name, place, value) for name, case in CASES.items() for place, values in case[2].items() for value in values]


def given(name, values):
    """Random maps in place of their sizes."""
    generator = torch.Generator().manual_seed(0)
    made = [torch.randn(value, generator=generator) if isinstance(value, tuple) else value for value in values]
    return [made[0].bfloat16(), *made[1:]] if name == "half" else made


@pytest.mark.parametrize("name", CASES)
def test_what_fits_is_taken(name):
    function, right, _ = CASES[name]
    function(*given(name, right))


@pytest.mark.parametrize(("name", "place", "value"), WRONG)
def test_what_does_not_fit_is_refused(name, place, value):
    function, right, _ = CASES[name]
    with pytest.raises(InputError):
        function(*given(name, [value if i == place else one for i, one in enumerate(right)]))


@pytest.mark.parametrize("name", [name for name in CASES if name not in ("half", "census", "packed windows")])
def test_numbers_of_another_type_are_refused_or_converted(name):
    function, right, _ = CASES[name]
    maps = given(name, right)
    doubles = [one.double() if isinstance(one, torch.Tensor) else one for one in maps]
    try:
        found = function(*doubles)
    except InputError as error:
        assert "float64" in str(error)
    else:
        torch.testing.assert_close(found, function(*maps))


@pytest.mark.parametrize("name", CASES)
def test_maps_may_lie_in_memory_in_any_order(name):
    """Turned, as every second value of a larger map, and the same value everywhere."""
    function, right, _ = CASES[name]
    maps = given(name, right)
    expected = function(*maps)
    for change in (turned, spaced):
        found = function(*(change(one.clone()) if isinstance(one, torch.Tensor) else one for one in maps))
        torch.testing.assert_close(found, expected)


def turned(values):
    """The same values, the order of the dimensions in memory turned round."""
    dimensions = list(range(values.dim()))[::-1]
    return values.permute(dimensions).contiguous().permute(dimensions)


def spaced(values):
    """The same values, with others between them."""
    larger = values.new_full((*values.shape, 2), 1e6)
    larger[..., 0] = values
    return larger[..., 0]


@pytest.mark.parametrize("size", [(0, 32, 6, 7), (2, 32, 0, 7), (2, 32, 6, 0)])
def test_maps_of_nothing_give_nothing(size):
    x, one = torch.rand(size), torch.ones(1, 32)
    assert cosines(x, x, 0.1)[0].shape == size
    assert affine_(x, one, one, shortcut=x).shape == size
    assert unit_state(x, torch.rand(size[0], 96, *size[2:]), x, x).shape == size
    assert winograd(x, torch.rand(32, 32, 3, 3), None, 1).shape == size
    assert local_correlation(x, x, 1).shape == (size[0], 9, *size[2:])
    assert statistics(x, 1e-5)[0].shape == (size[0], 32)


def test_displacements_beyond_the_radius_are_refused():
    one, other = torch.rand(2, 1, 32, 6, 7)
    with pytest.raises(InputError, match="within the radius of 1"):
        local_correlation(one, other, 1, [(0, 0), (0, 2)])


def test_weights_are_kept_for_each_number_of_groups():
    weight, x = torch.randn(32, 32, 3, 3), torch.randn(1, 64, 6, 7)
    winograd(x[:, :32], weight, None, 1)
    expected = torch.nn.functional.conv2d(x, weight, padding=1, groups=2)
    torch.testing.assert_close(winograd(x, weight, None, 2), expected, rtol=1e-3, atol=1e-3)


def test_a_gradient_may_be_computed_where_kernels_are_switched_off():
    x, weight = torch.randn(1, 32, 6, 7), torch.randn(32, 32, 3, 3)
    once(weight, "something", lambda: weight)
    with without_kernels():
        found = winograd(x, weight, None, 1)
    torch.testing.assert_close(found, winograd(x, weight, None, 1))
