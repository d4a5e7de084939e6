import multiprocessing
import threading
from contextlib import closing
from itertools import islice

import numpy as np
import pytest
import torch
from planning import plan_of
from toy import Pairs

from mdflow.config import DistillConfig
from mdflow.data.augment.plain_crops import enlarged_crop, plain_crop
from mdflow.data.sample import Sample
from mdflow.distillation import renewal
from mdflow.labels.cache import LabelCache
from mdflow.networks import create

TURN = plan_of(DistillConfig(), [])[0].model_copy(update={"plain": 1})


class Numbered:
    """A video of pairs whose gray level is their place."""

    def __init__(self, folder, length=256):
        self.folder, self.length, self.most, self.threads, self.labelled = folder, length, 0, set(), []

    def __call__(self, place):
        image = np.full((8, 8, 3), place, np.uint8)
        self.most = max(self.most, len(list(self.folder.glob("[!.]*"))) + 1)
        self.threads.add(threading.current_thread())
        self.labelled.append(place)
        return Sample("", image, image, np.zeros((8, 8, 2), np.float32))

    def window(self, workers=0, device="cpu"):
        config = DistillConfig(
            pairs=6, batch_size=2, augment={"crop": (8, 8)}, data={"workers": workers}, device=device
        )
        return closing(renewal.Window(config, LabelCache(self.folder), lambda number: number % self.length, self))

    def drawn(self, start, end, workers=0):
        found, self.processes = [], set()
        with self.window(workers) as window:
            for batch in islice(window.batches(TURN, create("zero"), start), end - start):
                found.append(batch["image1"][:, 0, 0, 0].tolist())
                self.processes |= set(multiprocessing.active_children())
        return found


def test_a_long_run_learns_from_every_pair_in_constant_room(tmp_path):
    labels = Numbered(tmp_path)
    assert set(np.ravel(labels.drawn(0, 1216))) == set(range(100)) and TURN.entered(1216) == 100
    assert labels.most <= 7 and labels.labelled == list(range(100))


def test_only_its_own_labels_leave_the_cache(tmp_path):
    for name in (mine := ("99999.pair", "1st.pair", "notes.txt")):
        (tmp_path / name).write_text("mine")
    Numbered(tmp_path).drawn(0, 200)
    assert not (tmp_path / "0.pair").exists() and all((tmp_path / name).read_text() == "mine" for name in mine)


def test_a_short_video_is_labelled_once(tmp_path):
    (labels := Numbered(tmp_path, 6)).drawn(0, 100)
    assert labels.labelled == list(range(6))


def test_a_resumed_run_draws_the_same_pairs_and_labels_none_again(tmp_path):
    stopped, whole = Numbered(tmp_path / "stopped"), Numbered(tmp_path / "whole")
    assert stopped.drawn(0, 137) + stopped.drawn(137, 200) == (wanted := whole.drawn(0, 200))
    assert stopped.labelled == whole.labelled
    assert Numbered(tmp_path / "lost").drawn(137, 200) == wanted[137:]


@pytest.mark.slow
def test_a_worker_stays_and_draws_the_same_pairs_while_a_thread_labels_the_next(tmp_path):
    labels, others = Numbered(tmp_path / "one"), set(multiprocessing.active_children())
    assert labels.drawn(10, 2100, workers=1) == Numbered(tmp_path / "other").drawn(10, 2100)
    assert len(labels.threads) == 2 and len(labels.processes - others) == 1


@pytest.mark.parametrize("device", ["cuda", "mps"])
def test_several_threads_label_but_not_on_apples_gpus(tmp_path, device):
    with (labels := Numbered(tmp_path)).window(3, device) as window:
        list(islice(window.keys(TURN, 0), 24))
    assert len(labels.threads) > 2 if device == "cuda" else labels.threads == {threading.current_thread()}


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


@pytest.mark.parametrize(
    ("shrink", "fine", "flows"),
    [(1, 0, [400]), (1, 1, [400, 800]), (2, 0, [200]), (2, 1, [200, 400]), (4, 1, [100, 200])],
)
def test_plain_crops_have_the_sizes_at_which_the_learner_will_see_frames(shrink, fine, flows, tmp_path):
    image = np.zeros((32, 32, 3), np.uint8)
    pair = Sample("", image, image, np.full((32, 32, 2), 400, np.float32))
    config = DistillConfig(batch_size=200, augment={"crop": (8, 8)}, data={"workers": 0})
    window = renewal.Window(config, LabelCache(tmp_path), lambda _: 0, lambda _: pair)
    turn = plan_of(DistillConfig(offline=True, teacher_turn={"plain": 1}), ["teacher"])[1]
    batch = next(window.batches(turn, create("fastflownet", shrink=shrink, fine_iterations=fine), 0))
    found = batch["flow12"].abs().round(decimals=-2)
    assert found.unique().tolist() == flows
    assert (found > flows[0]).float().mean() == pytest.approx(0.5 * fine, abs=0.1)
