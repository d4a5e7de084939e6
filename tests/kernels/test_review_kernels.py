"""Search and vote: against known motion, and against the same sums in NumPy and PyTorch."""

import cv2
import numpy as np
import pytest
import torch
from single_kernels import FEATURES, MARGIN, Pair

from mdflow.errors import InputError
from mdflow.inference.refiner.plans import CAMERA, Candidate, corners, own, sides
from mdflow.kernels.core_library import has_core
from scripts.make_weights.stages.fusion import Scorer

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler and AVX2")
CANDIDATES = own(CAMERA) + sides(1) + corners(3) + sides(40)


def texture(height, width):
    return cv2.GaussianBlur(np.random.default_rng(0).integers(0, 256, (height, width, 4), np.uint8), (0, 0), 1.2)


def scene(height, width, right=4, down=-2):
    """A texture that moves, and three flows and matches by chance."""
    image = texture(height, width)
    pair = Pair(image, np.roll(image, (down, right), (0, 1)))
    flows = np.random.default_rng(1).normal(0, 2, (4, 2, *pair.cells)).astype(np.float32)
    return pair, flows[:3], flows[3]


def seen(pair, fields, back, calm=0):
    """Motions and evidence of all cells, (rows,columns,K,...)."""
    found = pair.evidence(fields, back, CANDIDATES, calm, np.ones(pair.cells, bool))
    return [each.reshape(*pair.cells, len(CANDIDATES), -1) for each in found]


@pytest.fixture
def scorer():
    torch.manual_seed(0)
    made = Scorer(torch.from_numpy(seen(*scene(20, 30))[1]).flatten(0, 1), 16).requires_grad_(False)
    made.biases.normal_()
    made.last.weight.mul_(10)
    return made


@pytest.fixture(params=["own", "other"])
def registers(request):
    if request.param == "other":
        request.getfixturevalue("other_registers")


def test_looks_are_colour_and_softened_differences():
    image = texture(9, 21)
    gray = image[..., :3] @ [0.299, 0.587, 0.114]
    padded = np.pad(gray, 2, mode="edge")

    def at(right, down):
        return padded[2 + down : 11 + down, 2 + right : 23 + right]

    near, far = ((at(n, 0) + at(-n, 0) + at(0, n) + at(0, -n)) / 4 for n in (1, 2))
    steps = np.dstack([at(1, 0) - at(-1, 0), at(0, 1) - at(0, -1), gray - near, (gray + near) / 2 - far])
    plain = np.dstack([gray, 128 + 1.5 * (image[..., :3] - gray[..., None]), 128 + 127 * steps / (abs(steps) + 8)])
    plain = np.pad(plain, ((MARGIN, MARGIN), (MARGIN, MARGIN), (0, 0)), mode="edge")
    assert np.abs(Pair(image, image).looks[0] - plain).max() < 1.3


def test_misfits_are_sums_over_the_patch_and_over_the_cell(registers):
    pair, fields, back = scene(30, 51)
    fields[1] = np.float32([1.5, -1])[:, None, None]
    one, two = (looks.astype(int)[MARGIN - 1 :, MARGIN - 1 :] for looks in pair.looks)
    evidence = seen(pair, fields, back)[1]
    powers = np.arange(20)
    for x in range(0, 46, 2):
        off = np.abs(one[10:14, x : x + 4] - two[8:12, x + 3 : x + 7])
        sums = [total for part in np.split(off, 2, 2) for total in (part.sum() + 32, part[1:3, 1:3].sum() + 8)]
        assert evidence[5, x // 2, 1, :4] == pytest.approx(np.interp(sums, 2**powers, powers), abs=1e-4)


@pytest.mark.parametrize("size", [(1, 1), (2, 40), (17, 3), (32, 64), (33, 47)])
def test_the_vote_is_that_of_the_plain_scorer(registers, scorer, size):
    pair, fields, back = scene(*size)
    motions, evidence = seen(pair, fields, back)
    shares = scorer(torch.from_numpy(evidence).flatten(0, 1)).numpy().reshape(*pair.cells, -1, 1)
    found = pair.vote(fields, back, CANDIDATES, 0, scorer.packed())
    assert np.abs(found.transpose(1, 2, 0) - (shares * motions).sum(2)).max() < 2e-3


def test_evidence_is_the_same_by_other_registers(request):
    pair, fields, back = scene(33, 75)
    fields[0, :, :, :20] = 1
    usual = pair.evidence(fields, back, CANDIDATES[:7], 0.5, np.ones(pair.cells, bool))[1]
    request.getfixturevalue("other_registers")
    other = pair.evidence(fields, back, CANDIDATES[:7], 0.5, np.ones(pair.cells, bool))[1]
    assert usual.shape[-1] == FEATURES
    assert np.isclose(usual, other, atol=1e-3, equal_nan=True).mean() > 0.999  # a rounding may choose another pixel


def test_neighbours_on_a_slanted_surface_propose_the_cells_own_motion():
    pair, fields, back = scene(64, 64)
    rows, columns = np.indices(pair.cells)
    fields[0] = 0.05 * columns - 0.02 * rows, 0.08 * rows
    assert np.abs(seen(pair, fields, back)[0][16, 16, 3:11] - fields[0, :, 16, 16]).max() < 0.005


def test_cells_whose_neighbours_agree_keep_their_motion(scorer):
    pair, fields, back = scene(40, 200)
    fields[0] = 1
    fields[0, :, :, 90:] = 9
    found = pair.vote(fields, back, CANDIDATES, 0.5, scorer.packed())
    assert np.array_equal(found[..., :45], fields[0, ..., :45])
    assert (found[..., 88:92] != fields[0, ..., 88:92]).all()


def test_the_search_finds_what_is_far_from_its_start():
    pair, _, _ = scene(64, 96, right=21, down=-10)
    still = np.zeros((2, 2, *pair.cells), np.float32)
    forth, back = 2 * pair.search(still[0], still, 4, 8).transpose(0, 2, 3, 1)
    assert np.abs(forth[8:-3, 3:-14] - (21, -10)).max() < 0.3
    assert np.abs(back[3:-8, 14:-3] + (21, -10)).max() < 0.3


def test_any_number_of_threads_gives_the_same(scorer, on_threads):
    found = []
    for threads in (1, 3):
        with on_threads(threads):
            pair, fields, back = scene(50, 37)
            found.append(
                [*pair.search(back, fields[:2], 2, 4), pair.vote(fields, back, CANDIDATES, 0, scorer.packed())]
            )
    assert np.array_equal(*found)


@pytest.mark.parametrize("size", [(1, 1), (15, 22)])
@pytest.mark.parametrize("wild", [1e9, -1e30, np.inf, np.nan])
def test_what_points_out_of_the_frame_reads_nothing_beyond_it(scorer, size, wild):
    pair, fields, back = scene(*size)
    fields[..., ::2], back[:] = wild, wild
    assert np.abs(pair.search(back, fields[:2], 2, 8)).max() <= max(pair.cells)
    assert pair.vote(fields, back, CANDIDATES, 0, scorer.packed()).shape == back.shape


def test_what_does_not_fit_is_refused(scorer):
    (pair, fields, back), weights = scene(20, 30), scorer.packed()
    for wrong in (
        lambda: Pair(texture(8, 8), texture(8, 9)),
        lambda: Pair(texture(8, 8)[..., :3], texture(8, 8)[..., :3]),
        lambda: pair.search(back[:, 1:], fields[:2], 1, 1),
        lambda: pair.search(back, fields[:2].astype(float), 1, 1),
        lambda: pair.vote(fields[:2], back, CANDIDATES, 0, weights),
        lambda: pair.vote(fields, back, (*CANDIDATES[1:], Candidate(3)), 0, weights),
        lambda: pair.vote(fields, back, CANDIDATES[1:], 0, weights),
        lambda: pair.evidence(fields, back, CANDIDATES, 0, np.ones((3, 3), bool)),
    ):
        with pytest.raises(InputError):
            wrong()
