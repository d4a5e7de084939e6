"""The batches of an offline turn: its plain crops, its hard views and its rendered pairs."""

from itertools import count, islice

import numpy as np
import pytest
import torch
from augmenting import CPU, as_sample, crop_of
from planning import plan_of
from toy import Pairs, Translation

from mdflow.config import DistillConfig
from mdflow.data.pool import Pool
from mdflow.data.sample import CompletedSample, Sample
from mdflow.distillation import samples
from mdflow.distillation.loss import label_terms
from mdflow.distillation.samples import Samples
from mdflow.labels.entries import Entry, directions_of
from mdflow.ops.directions import warp

TURN = plan_of(DistillConfig(), [])[0]


@pytest.fixture(autouse=True)
def small(monkeypatch):
    monkeypatch.setattr(samples, "RENDERED_SIZE", (144, 256))
    monkeypatch.setattr(samples, "MOTION", (6, 12))


def stream(entry, start=0, batch_size=2, crop=(32, 32), enlarged=0, **turn):
    config = DistillConfig(offline=True, batch_size=batch_size, augment={"crop": crop}, data={"workers": 0})
    pool = Pool(1, lambda _: 1, lambda _: (entry for _ in count()))
    return Samples(TURN.model_copy(update=turn), config, lambda: pool, enlarged).batches(start)


def entry_of(pair, **more):
    return Entry(directions_of(pair, CPU), **more)


def test_a_batch_depends_on_step_and_turn_alone_and_teaches():
    entry, config = entry_of(Pairs()[0]), DistillConfig(offline=True)
    _, second = islice(stream(entry, shift=2000), 2)
    assert torch.equal(next(stream(entry, 1, shift=2000))["image1"], second["image1"])
    assert not torch.equal(next(stream(entry, 1, shift=3000))["image1"], second["image1"])
    second = {name: maps[:1] for name, maps in second.items()}
    second["flow12"][:] = 3
    assert label_terms(TURN, config, Translation(3, 3), second)["supervised"] < 1e-4
    assert label_terms(TURN, config, Translation(0, 3), second)["supervised"].item() > 2.99


@pytest.mark.parametrize("camera", ["turns", "travels"])
def test_a_resumed_run_draws_the_same_rendered_pairs(camera):
    entry, turn = entry_of(Pairs()[0]), {"rendered": 0.5, "camera": camera}
    whole, resumed = islice(stream(entry, **turn), 3, 6), islice(stream(entry, 3, **turn), 3)
    assert all(torch.equal(one["image2"], other["image2"]) for one, other in zip(whole, resumed, strict=True))


def test_rendered_pairs_replace_augmented_samples_alone_and_move_as_their_flow_says():
    black = np.zeros((160, 256, 3), np.uint8)
    video, errors = entry_of(Sample("black", black, black, np.zeros((160, 256, 2), np.float32))), []
    for batch in islice(stream(video, crop=(64, 96), plain=0.5, rendered=1), 6):
        assert len(batch["own1"]) == 1 and not batch["image1"][0].any()
        sample, inner = as_sample(batch, 1), np.s_[12:-12, 12:-12]
        flows = sample.flow12, 0 * sample.flow12
        pairs = ((sample.image1[inner].ravel(), warp(sample.image2, each)[inner].ravel()) for each in flows)
        errors.append([1 - np.corrcoef(*pair)[0, 1] for pair in pairs])  # the frames' exposures differ
    moved, unmoved = np.mean(errors, 0)
    assert moved < 0.7 * unmoved


def test_a_share_of_plain_crops_below_one_a_batch_is_spread_over_the_steps():
    assert [len(one["own1"]) for one in islice(stream(entry_of(Pairs()[0]), plain=0.125), 8)] == [1, 0, 0, 0] * 2


def test_added_labels_are_learned_but_are_not_the_pairs_own():
    pair, added = Pairs()[0], np.indices((64, 64))[0] >= 32
    entry = entry_of(CompletedSample("", pair.image1, pair.image2, pair.flow12, added1=added))
    batch = next(stream(entry, crop=(64, 64), plain=1))
    assert batch["valid1"].all() and batch["own1"].mean((1, 2, 3)).tolist() == [0.5, 0.5]


def test_some_plain_crops_show_the_pair_at_its_other_speed():
    slow, fast = (Sample("", *np.zeros((2, 8, 8, 3), np.uint8), np.full((8, 8, 2), one, "f4")) for one in (1, 5))
    entry = entry_of(slow, faster=directions_of(fast, CPU)[0])
    speeds = next(stream(entry, batch_size=200, crop=(8, 8), plain=1, faster=0.25))["flow12"].abs().round()
    assert speeds.unique().tolist() == [1, 5] and (speeds == 5).float().mean() == pytest.approx(0.25, abs=0.1)


@pytest.mark.parametrize("seed", range(12))
def test_the_flow_of_a_plain_crop_leads_to_the_same_pixels(seed):
    crop = crop_of(Pairs()[0], (32, 48), np.random.default_rng(seed))
    dx, dy = crop.flow12[0, 0].round().astype(int)
    assert np.abs(crop.flow12 - (dx, dy)).max() < 1e-4 and np.abs(crop.image1 - crop.image1.round()).max() < 0.01
    assert np.array_equal(crop.image1[8:24, 8:40].round(), crop.image2[8 + dy : 24 + dy, 8 + dx : 40 + dx].round())


def test_a_low_crop_holds_the_lower_edge_unmoved_and_a_shrunk_one_has_the_means_of_its_pixels():
    image = np.random.default_rng(0).integers(0, 256, (40, 16, 3), np.uint8)
    pair = Sample("", image, image, np.zeros((40, 16, 2), np.float32))
    crop = crop_of(pair, (8, 8), np.random.default_rng(0), shrink=2, low=True, flip_horizontal=0, flip_vertical=0)
    assert np.abs(crop.image1 - image[-16:].reshape(8, 2, 8, 2, 3).mean((1, 3))).max() < 0.01
    assert np.abs(crop.flow12).max() < 1e-4


@pytest.mark.parametrize("seed", range(6))
def test_the_flow_of_an_enlarged_crop_leads_to_the_same_pixels_and_unknown_flow_does_not_spread(seed):
    pair = Pairs()[0]
    valid = np.indices(pair.image1.shape[:2])[1] % 4 > 0
    pair = Sample("", pair.image1, pair.image2, np.where(valid[..., None], pair.flow12, np.nan), valid)
    crop = crop_of(pair, (64, 64), np.random.default_rng(seed), shrink=0.5)
    [[dx, dy]] = np.unique(crop.flow12[crop.valid1].round(3), axis=0).astype(int)
    assert crop.valid1.mean() == 0.75 and np.isfinite(crop.flow12).all()
    assert np.abs(crop.image1[20:44, 20:44] - crop.image2[20 + dy : 44 + dy, 20 + dx : 44 + dx]).max() < 0.01
