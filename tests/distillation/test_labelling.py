"""How an offline turn fills its pool."""

import multiprocessing
import threading
from dataclasses import replace
from itertools import islice

import numpy as np
import pytest
import torch
from planning import plan_of
from pretended_gpu import pretended_gpus
from toy import Pairs

from mdflow.config import DistillConfig
from mdflow.data.sample import PairList, Sample
from mdflow.data.split import Division, ForTraining
from mdflow.distillation.labelling import GPU_BATCH, Labelling
from mdflow.distillation.run import Run
from mdflow.distillation.samples import Samples
from mdflow.distillation.training_data import Material
from mdflow.labels.labels import LabelledPair
from mdflow.labels.sources import RefinedFlow
from mdflow.networks import create
from teachers import load


class Numbered:
    """A video of pairs whose gray level is their place."""

    name = "numbered"

    def __init__(self, length=100, side=8):
        self.length, self.side = length, side

    def __len__(self):
        return self.length

    def __getitem__(self, place):
        return Sample(str(place), *np.full((2, self.side, self.side, 3), place, np.uint8))


class Labeller:
    """Gives every pair one flow, and notes its calls."""

    refiner, both_ways = False, None

    def __init__(self, flow=0):
        self.flow, self.batches, self.threads = flow, [], set()

    def of_all(self, pairs):
        self.batches.append([int(pair.name) for pair in pairs])
        self.threads.add(threading.current_thread())
        flows = [np.full((*pair.images[1].shape[:2], 2), self.flow, np.float32) for pair in pairs]
        return [(flow, -flow) for flow in flows]


def stream(video, labeller, start=0, learner=None, enlarged=0, **settings):
    plain = {"offline": True, "pairs": 6, "renew": True, "data": {"workers": 0}, "device": "cpu"}
    config, learner = DistillConfig(**(plain | settings)), learner or create("zero")
    own = {"plain": 1, "batch_size": config.batch_size, "augment.crop": [8, 8], "confidence.quantile": None}
    turn = plan_of(DistillConfig(offline=True), [])[0]
    turn = turn.changed(own | {"confidence.occlusion": False, "first_pairs": 24, "pair_every": 16})
    division = Division(PairList([video[0]]), frozenset(), range(len(video)), len(video), screened=False)
    run = Run(config, {}, Material(config, ForTraining(video, division), division, None), None)
    return Samples(turn, turn.config(config), Labelling(run, turn, labeller, learner).pool, enlarged).batches(start)


@pytest.fixture(autouse=True)
def no_repeats(monkeypatch):
    monkeypatch.setattr("mdflow.data.split.is_repeat", lambda *_: False)


def drawn(batches, count):
    return [(255 * batch["image1"][:, 0, 0, 0]).round().int().tolist() for batch in islice(batches, count)]


def test_a_long_run_learns_from_every_pair_and_labels_each_once():
    found = drawn(stream(Numbered(40), labeller := Labeller(), batch_size=2), 256)
    assert set(np.ravel(found)) == set(range(40)) and sorted(labeller.batches) == [[place] for place in range(40)]


def test_a_short_video_is_labelled_once():
    drawn(stream(Numbered(6), labeller := Labeller()), 100)
    assert sorted(labeller.batches) == [[place] for place in range(6)]


def test_a_resumed_run_draws_the_same_pairs_and_labels_only_its_pool_again():
    wanted = drawn(stream(Numbered(), Labeller()), 143)
    assert drawn(stream(Numbered(), labeller := Labeller(), 137), 6) == wanted[137:] and len(labeller.batches) == 6


@pytest.mark.slow
def test_a_worker_decodes_and_a_thread_labels_the_same_pairs_and_both_end_with_the_stream():
    video, others = Pairs(40, 32), set(multiprocessing.active_children())
    batches = stream(video, labeller := Labeller(), 10, data={"workers": 1})
    assert drawn(batches, 100) == drawn(stream(video, Labeller(), 10), 100)
    (thread,), (worker,) = labeller.threads, set(multiprocessing.active_children()) - others
    batches.close()
    worker.join(60)
    assert not thread.is_alive() and worker.exitcode == 0


def test_a_gpu_labels_whole_batches():
    with pretended_gpus():
        drawn(stream(Numbered(), labeller := Labeller(), device="cuda"), 2 * GPU_BATCH)
    assert list(map(len, labeller.batches)) == [GPU_BATCH] * 2


@pytest.mark.parametrize("refiner", [False, True])
def test_a_batch_of_pairs_gets_each_pairs_own_flow_from_one_run_of_the_network(refiner):
    flow_of, sizes = RefinedFlow(load("raft_small", fine_iterations=0, finest_iterations=0), refiner), []
    video = Pairs(3, 128)
    pairs = [video[0], replace(video[1], image1=video[1].image2, image2=video[1].image1), video[2], Pairs(1, 136)[0]]
    alone = [flow_of.both_ways(pair.image1, pair.image2) for pair in pairs]
    flow_of.predictor(pairs[0].image1).network.context.register_forward_hook(lambda *given: sizes.append(len(given[2])))
    together = flow_of.of_all([LabelledPair.of(pair) for pair in pairs])
    assert sizes[0] == 6 and [round(float(np.median(both[0][..., 0]))) for both in together] == [2, -2, 2, 2]
    assert all(np.abs(np.subtract(*both)).mean() < 0.02 for both in zip(alone, together, strict=True))


@pytest.mark.parametrize(
    ("shrink", "fine", "flows"),
    [(1, 0, [400]), (1, 1, [400, 800]), (2, 0, [200]), (2, 1, [200, 400]), (4, 1, [100, 200])],
)
def test_plain_crops_have_the_sizes_at_which_the_learner_will_see_frames(shrink, fine, flows):
    learner = create("fastflownet", shrink=shrink, fine_iterations=fine)
    batch = next(stream(Numbered(1, 32), Labeller(400), 0, learner, 0.5 * fine, batch_size=200))
    found = batch["flow12"].abs().round(decimals=-2)
    assert found.unique().tolist() == flows and torch.all(batch["valid1"] == 1)
    assert (found > flows[0]).float().mean() == pytest.approx(0.5 * fine, abs=0.1)
