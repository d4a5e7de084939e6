import threading
import weakref
from itertools import count, islice, repeat

import numpy as np
import pytest
import torch
from toy import Pairs

from mdflow.config import DistillConfig
from mdflow.data.augment._plain_crops import enlarged_crop, plain_crop
from mdflow.data.sample import Sample
from mdflow.networks import create
from mdflow.training.pseudo_labels import _renewal


class Numbered:
    """A stream of pairs whose gray level is their number."""

    def __init__(self):
        self.alive, self.most, self.threads = weakref.WeakValueDictionary(), 0, set()

    def __call__(self, start):
        for number in count(start):
            self.alive[number] = image = np.full((8, 8, 3), number, np.uint8)
            self.most = max(self.most, len(self.alive))
            self.threads.add(threading.current_thread())
            yield Sample("", image, image, np.zeros((8, 8, 2), np.float32))

    def drawn(self, start, end, workers=0):
        config = DistillConfig(pairs=6, batch_size=2, augment={"crop": (8, 8)}, data={"workers": workers})
        batches = _renewal.label_batches(self, config, 0, 1, start)
        return [batch["image1"][:, 0, 0, 0].tolist() for batch in islice(batches, end - start)]


def test_a_long_run_learns_from_every_pair_in_constant_memory():
    labels = Numbered()
    assert set(np.ravel(labels.drawn(0, 1216))) == set(range(100)) and _renewal.entered(1216) == 100
    assert labels.most <= 7


def test_a_resumed_run_draws_the_same_pairs():
    assert Numbered().drawn(137, 200) == Numbered().drawn(0, 200)[137:]


@pytest.mark.slow
def test_workers_draw_the_same_pairs_while_a_thread_labels_the_next():
    labels = Numbered()
    assert labels.drawn(10, 320, workers=1) == Numbered().drawn(10, 320)
    assert len(labels.threads) == 2


@pytest.mark.parametrize("seed", range(12))
def test_the_flow_of_a_plain_crop_leads_to_the_same_pixels(seed):
    crop = plain_crop(Pairs()[0], (32, 48), np.random.default_rng(seed))
    dx, dy = crop["flow12"][:, 0, 0].int().tolist()
    assert torch.equal(crop["image1"][:, 8:24, 8:40], crop["image2"][:, 8 + dy : 24 + dy, 8 + dx : 40 + dx])


@pytest.mark.parametrize("seed", range(6))
def test_the_flow_of_an_enlarged_crop_leads_to_the_same_pixels_and_unknown_flow_does_not_spread(seed):
    pair = Pairs()[0]
    valid = np.indices(pair.image1.shape[:2])[1] % 4 > 0
    flow = np.where(valid[..., None], pair.flow12, np.nan)
    crop = enlarged_crop(Sample("", pair.image1, pair.image2, flow, valid), (64, 64), np.random.default_rng(seed))
    [[dx], [dy]] = crop["flow12"][:, crop["valid1"][0]].round(decimals=3).unique(dim=1).int().tolist()
    assert crop["valid1"].float().mean() == 0.75 and crop["flow12"].isfinite().all()
    assert torch.equal(crop["image1"][:, 20:44, 20:44], crop["image2"][:, 20 + dy : 44 + dy, 20 + dx : 44 + dx])


@pytest.mark.parametrize(("iterations", "share"), [(0, 0), (1, 0.5)])
def test_half_of_the_plain_crops_are_enlarged_for_a_fine_iteration(iterations, share):
    image = np.zeros((8, 8, 3), np.uint8)
    pair = Sample("", image, image, np.full((8, 8, 2), 100, np.float32))
    config = DistillConfig(batch_size=200, augment={"crop": (8, 8)}, data={"workers": 0})
    fine = create("fastflownet", fine_iterations=iterations)._skips_fine_iterations()
    batch = next(_renewal.label_batches(lambda _: repeat(pair), config, 0, 1, 0, fine))
    assert (batch["flow12"].abs() > 150).float().mean() == pytest.approx(share, abs=0.1)
