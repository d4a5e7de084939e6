import pickle
from dataclasses import replace

import numpy as np
import torch
from pretended_gpu import pretended_gpus
from toy import Pairs, Translation

from mdflow.config import DistillConfig
from mdflow.system._spawning import SharedList
from mdflow.training.pseudo_labels._offline import FEWEST, Labeller, hard_batches, label_terms, masked

CONFIG = DistillConfig(offline=True, batch_size=1, data={"frame": (64, 64), "workers": 0}, augment={"crop": (32, 32)})


def test_a_label_is_the_flow_that_fits_refined_and_masked_where_it_leaves_the_frame():
    (pair,) = Labeller(Pairs(1), CONFIG)([Translation(-9, 7), Translation(2.4, 0.3)], 1)
    pair = masked(pair, CONFIG.confidence, torch.device("cpu"))
    assert np.linalg.norm(pair.flow12 - [2, 0], axis=2)[pair.valid1].mean() < 0.05
    assert np.linalg.norm(pair.flow21 + np.array([2, 0]), axis=2)[pair.valid2].mean() < 0.05
    assert pair.valid1.mean() > 0.6 and not pair.valid1[:, -2:].any()


def test_the_ground_truth_of_a_set_is_not_used():
    (pair,) = Labeller(Pairs(1), CONFIG)([Translation(-20, 20)], 1)
    assert np.linalg.norm(pair.flow12 - [2, 0], axis=2).mean() > 10


def test_pairs_to_validate_on_and_their_neighbours_get_no_labels_unless_the_video_is_too_short():
    assert sorted(Labeller(Pairs(12), CONFIG, [0, 6]).pairs.places) == [2, 3, 4, 8, 9, 10, 11]
    assert sorted(Labeller(Pairs(3), CONFIG, [0, 2]).pairs.places) == [0, 1, 2]


def test_without_time_a_few_pairs_from_all_over_the_video_are_labelled_and_read_once():
    labeller = Labeller(Pairs(100, reads=FEWEST), CONFIG)
    for _ in range(2):
        places = [int(pair.name) for pair in labeller([Translation(2, 0)], 100, seconds=0)]
        assert len(places) == FEWEST and np.diff(sorted(places)).min() > 20


def test_a_batch_depends_on_step_and_turn_alone_and_teaches():
    labels = [Pairs()[0]]
    stream = hard_batches(labels, CONFIG, 2000, 0)
    _, second = next(stream), next(stream)
    assert torch.equal(next(hard_batches(labels, CONFIG, 2000, 1))["image1"], second["image1"])
    assert not torch.equal(next(hard_batches(labels, CONFIG, 3000, 1))["image1"], second["image1"])
    second["flow12"][:] = 3
    assert label_terms(CONFIG, Translation(3, 3), second)["supervised"] < 1e-4
    assert label_terms(CONFIG, Translation(0, 3), second)["supervised"].item() > 2.99


def test_a_gpu_labels_in_batches_what_a_cpu_labels_one_by_one():
    alone = list(Labeller(Pairs(5), CONFIG)([Translation(2.4, 0.3)], 5))
    with pretended_gpus():
        network = Translation(2.4, 0.3).to("cuda")
        together = list(Labeller(Pairs(5), CONFIG)([network], 5))
    assert len(network.seen[0]) == 5
    assert all(np.array_equal(one.flow21, other.flow21) for one, other in zip(alone, together, strict=True))


def test_without_a_backward_flow_the_mask_drops_what_does_not_fit_or_is_unknown():
    pair = replace(Pairs()[0], flow21=None, valid1=np.ones((64, 64), bool))
    pair.flow12[20:30, 20:30], pair.valid1[40:45] = 9, False
    valid = masked(pair, CONFIG.confidence, torch.device("cpu")).valid1
    assert valid.mean() > 0.6 and not valid[20:30, 20:30].any() and not valid[40:45].any()


def test_workers_get_the_labels_in_shared_memory_or_as_a_copy(monkeypatch):
    pair = Pairs()[0]
    unpack, (rest, memory, places) = SharedList([pair]).__reduce__()
    (shared,) = unpack(rest, memory, places)
    assert memory.is_shared() and np.shares_memory(shared.flow21, memory.numpy())
    monkeypatch.setattr("mdflow.system._spawning._shareable_bytes", lambda: 0)
    for got in (shared, *pickle.loads(pickle.dumps(SharedList([pair])))):
        assert np.array_equal(got.flow21, pair.flow21) and np.array_equal(got.image2, pair.image2)
