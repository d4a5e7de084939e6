from dataclasses import replace
from functools import partial

import numpy as np
import pytest
import torch
from pretended_gpu import pretended_gpus
from toy import Pairs, Translation

from mdflow import write_flow
from mdflow.config import DistillConfig
from mdflow.data.split import Division, ForTraining
from mdflow.labels.labels import LabelledPair
from mdflow.labels.mask import masked
from mdflow.labels.order import PairOrder
from mdflow.labels.sources import FromFiles, FromNetwork, RefinedFlow

CONFIG = DistillConfig(offline=True, batch_size=1, data={"frame": (64, 64), "workers": 0}, augment={"crop": (32, 32)})
mask = partial(masked, CONFIG.confidence, torch.device("cpu"))


def labels(video, network, count, refiner=False, start=0, **settings):
    whole = Division([], frozenset(), range(len(video)), len(video))
    order = PairOrder(ForTraining(video, whole), CONFIG.model_copy(update=settings))
    source = (
        FromFiles(order.video, order.files) if order.files else FromNetwork(order.video, RefinedFlow(network, refiner))
    )
    indices = [order.index_of(number) for number in range(start, start + count)]
    found = {index: mask(source([source.reader[index][1]]))[0].sample() for index in set(indices)}
    return [found[index] for index in indices]


@pytest.mark.parametrize(("refiner", "guess"), [(False, (2.4, 0.3)), (True, (-5, 4))])
def test_a_label_is_the_flow_refined_and_masked_where_it_leaves_the_frame(refiner, guess):
    (pair,) = labels(Pairs(1), Translation(*guess), 1, refiner)
    assert np.linalg.norm(pair.flow12 - [2, 0], axis=2)[pair.valid1].mean() < 0.05
    assert np.linalg.norm(pair.flow21 + np.array([2, 0]), axis=2)[pair.valid2].mean() < 0.05
    assert pair.valid1.mean() > 0.6 and not pair.valid1[:, -2:].any()


def test_the_ground_truth_of_a_set_is_not_used():
    (pair,) = labels(Pairs(1), Translation(-20, 20), 1)
    assert np.linalg.norm(pair.flow12 - [2, 0], axis=2).mean() > 10


def test_a_given_number_of_pairs_is_from_all_over_the_video_and_read_once():
    places = {int(pair.name) for pair in labels(Pairs(100, reads=4), Translation(2, 0), 12, pairs=4)}
    assert len(places) == 4 and np.diff(sorted(places)).min() > 20


@pytest.mark.parametrize("files", [False, True])
def test_renewed_pairs_go_round_the_whole_video_from_any_start(tmp_path, files):
    for number in range(6):
        write_flow(tmp_path / f"{number}.flo", Pairs()[0].flow12)
    settings = {"pairs": 2, "renew": True, "label_folder": tmp_path if files else None}
    whole, late = (
        [pair.name for pair in labels(Pairs(6), Translation(2, 0), 15 - start, start=start, **settings)]
        for start in (0, 8)
    )
    assert len(set(whole[:6])) == 6 and whole[6:12] == whole[:6] and whole[8:] == late


def test_a_gpu_labels_as_a_cpu_does():
    alone = labels(Pairs(2), Translation(2.4, 0.3), 2, True)
    with pretended_gpus():
        together = labels(Pairs(2), Translation(2.4, 0.3).to("cuda"), 2, True)
    assert all(np.array_equal(one.flow21, other.flow21) for one, other in zip(alone, together, strict=True))


def test_without_a_backward_flow_the_mask_drops_what_does_not_fit_or_is_unknown():
    pair = replace(Pairs()[0], flow21=None, valid1=np.ones((64, 64), bool))
    pair.flow12[20:30, 20:30], pair.valid1[40:45] = 9, False
    valid = mask([LabelledPair.of(pair)])[0].sample().valid1
    assert valid.mean() > 0.6 and not valid[20:30, 20:30].any() and not valid[40:45].any()


def test_pairs_of_several_sizes_are_masked_together_as_each_is_alone():
    pairs = [
        LabelledPair.of(one) for one in (Pairs()[0], Pairs()[1], Pairs(size=32)[0], replace(Pairs()[2], flow21=None))
    ]
    pairs[1].labels[1, 2].flow[20:30] = 9
    for pair, together in zip(pairs, mask(pairs), strict=True):
        assert np.array_equal(together.sample().valid1, mask([pair])[0].sample().valid1)
    assert mask(pairs)[0].sample().valid1[20:30].any() and not mask(pairs)[1].sample().valid1[20:30].any()
