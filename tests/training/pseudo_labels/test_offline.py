import numpy as np
import torch
from toy import Pairs, Translation

from mdflow.config import DistillConfig
from mdflow.training.pseudo_labels._offline import FEWEST, Labeller, hard_batches, label_terms

CONFIG = DistillConfig(offline=True, batch_size=1, data={"frame": (64, 64)}, augment={"crop": (32, 32)})


def test_a_label_is_the_flow_that_fits_refined_and_masked_where_it_leaves_the_frame():
    pair = Labeller(Pairs(1), CONFIG)([Translation(-9, 7), Translation(2.4, 0.3)], 1)[0]
    assert np.linalg.norm(pair.flow12 - [2, 0], axis=2)[pair.valid1].mean() < 0.05
    assert np.linalg.norm(pair.flow21 + np.array([2, 0]), axis=2)[pair.valid2].mean() < 0.05
    assert pair.valid1.mean() > 0.6 and not pair.valid1[:, -2:].any()


def test_the_ground_truth_of_a_set_is_not_used():
    pair = Labeller(Pairs(1), CONFIG)([Translation(-20, 20)], 1)[0]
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
