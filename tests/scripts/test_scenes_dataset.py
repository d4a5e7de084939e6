"""The dataset of rendered scenes from which RAFT and FastFlowNet learn."""

import pickle
from collections import Counter
from dataclasses import replace
from itertools import count, islice
from pathlib import Path

import cv2
import numpy as np
import pytest

from mdflow.data import DATASETS, open_datasets
from mdflow.data.batches import reverse
from mdflow.data.sample import Sample
from mdflow.errors import InputError
from mdflow.kernels.building import compiler_command
from mdflow.ops.arrays import length, sampled, stays_inside
from scripts.make_weights import video_textures
from scripts.make_weights.scenes.dataset import SHARES, Scenes
from scripts.make_weights.scenes.kinds import KINDS
from scripts.make_weights.stages import scenes as of_stages

pytestmark = pytest.mark.skipif(compiler_command() is None, reason="needs a compiler")
ASIDE = np.float32([(1, 0), (-1, 0), (0, 1), (0, -1)])


@pytest.fixture(scope="module")
def scenes(tmp_path_factory):
    folder = tmp_path_factory.mktemp("textures")
    video_textures.main([str(folder), str(Path(__file__).parents[2] / "data" / "room.mp4"), "--frames", "2"])
    return Scenes(folder, seed=3, texture_count=8)


def indices_of(scenes, kind, many):
    return list(islice((index for index in count() if scenes.kind_of(index) == kind), many))


def assert_equal(one, other):
    for name, value in vars(one).items():
        assert np.array_equal(value, getattr(other, name)), (one.name, name)


def misfits(pair):
    """The error of frame 2 warped by the flow, by half and none of it, and by flows a pixel aside, where it moves."""
    flow = pair.flow12
    one, two = (cv2.GaussianBlur(image.astype(np.float32), (0, 0), 1.5) for image in (pair.image1, pair.image2))
    where = pair.known1 & stays_inside(flow) & (length(flow) > 0.2)

    def misfit(tried):
        change = sampled(two, tried) - one
        return np.abs(change - np.median(change[::4, ::4], (0, 1)))[where].clip(max=12).sum() / max(where.sum(), 1)

    return np.array([misfit(tried) for tried in (flow, 0.5 * flow, 0 * flow, *(flow + step for step in ASIDE))])


def assert_flow_fits_best(pairs):
    true, *others = sum(map(misfits, pairs))
    assert 0 < true < min(others)


@pytest.mark.parametrize("kind", SHARES)
def test_the_flow_of_each_kind_warps_frame_2_onto_frame_1(scenes, kind):
    pairs = [scenes[index] for index in indices_of(scenes, kind, 4)]
    for pair in pairs:
        size = pair.valid1.shape
        assert pair.name.startswith(f"{kind}/") and pair.valid1.dtype == bool and pair.valid1.mean() > 0.5
        assert all((image.shape, image.dtype) == ((*size, 3), np.uint8) for image in (pair.image1, pair.image2))
        assert (pair.flow12.shape, pair.flow12.dtype) == ((*size, 2), np.float32) and np.isfinite(pair.flow12).all()
    assert_flow_fits_best(pairs)
    if kind == "drive":
        assert_flow_fits_best(map(reverse, pairs))


@pytest.mark.parametrize("kind", [kind for kind in of_stages.KINDS if of_stages.MAKERS[kind] is not KINDS.get(kind)])
def test_so_does_that_of_the_kinds_which_only_the_stages_learn_from(scenes, kind):
    chances = map(scenes.chance_of, range(1 if kind == "flying" else 3))
    assert_flow_fits_best(of_stages.MAKERS[kind](chance).to_sample() for chance in chances)


def test_a_pair_is_the_same_in_any_order_and_in_a_pickled_copy(scenes):
    indices = [index for kind in SHARES for index in indices_of(scenes, kind, 1)]
    pairs, pickled = [scenes[index] for index in indices], pickle.dumps(scenes)
    assert len(pickled) < 1000
    copy = pickle.loads(pickled)
    for index, pair in reversed(list(zip(indices, pairs, strict=True))):
        assert_equal(copy[index], pair)


def test_another_index_or_seed_gives_another_pair(scenes):
    other = replace(scenes, seed=4)
    pairs = [one[index] for one in (scenes, other) for index in indices_of(one, "world", 2)]
    assert len({pair.flow12.tobytes() for pair in pairs}) == len({pair.name for pair in pairs}) == 4


def test_the_kinds_come_in_their_shares(scenes):
    counts = Counter(map(scenes.kind_of, range(5000)))
    assert counts.keys() == SHARES.keys() == KINDS.keys() and counts["drive"] / 5000 == pytest.approx(0.4, abs=0.02)
    assert all(abs(counts[kind] - 5 * share) < 4 * (5 * share) ** 0.5 for kind, share in SHARES.items())


def test_it_opens_as_a_source_and_passes_the_check_of_its_ground_truth(scenes, monkeypatch):
    monkeypatch.setitem(DATASETS, Scenes.name, Scenes)
    opened = open_datasets([f"scenes={scenes.root}?seed=3&length=6&texture_count=8"], labelled=True)
    assert opened == replace(scenes, length=6) and isinstance(opened[5], Sample)
    with pytest.raises(IndexError):
        opened[6]


def test_wrong_options_and_a_folder_without_images_are_refused_at_once(scenes, tmp_path):
    for wrong in {"seed": -1}, {"length": 0}, {"texture_count": 0}:
        with pytest.raises(InputError, match="a seed of 0 or more"):
            replace(scenes, **wrong)
    with pytest.raises(InputError, match="No image in the texture folder"):
        Scenes(tmp_path)
