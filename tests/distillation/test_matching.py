"""The matching loss is least where the labels point at equal features, and trains only those."""

import math

import pytest
import torch
from planning import planned

from mdflow.distillation.loss import label_terms
from mdflow.distillation.matching import SHARPNESS, matching_loss
from mdflow.networks import create
from mdflow.training.request import Request

FEATURES = torch.eye(24).view(1, 24, 4, 6)  # no two cells are alike
MOVED = FEATURES.roll((1, 2), (2, 3))  # by (16, 8) pixels
VALID = torch.ones(1, 1, 32, 48)


def flow_of(x, y):
    return torch.tensor([x, y]).view(1, 2, 1, 1) * VALID


@pytest.mark.parametrize(("flow", "missed"), [((16, 8), 0), ((14, 8), 0.25), ((12, 4), 0.75), ((8, 16), 1)])
def test_it_grows_with_the_share_of_the_label_that_misses_the_match(flow, missed):
    found = matching_loss(3 * FEATURES, MOVED, flow_of(*flow), VALID)
    assert found.item() == pytest.approx(SHARPNESS * missed, abs=1e-3)


def test_features_that_are_all_alike_leave_every_cell_equally_likely():
    blank = torch.ones_like(FEATURES)
    assert matching_loss(blank, blank, flow_of(3, -5), VALID).item() == pytest.approx(math.log(24), abs=1e-3)


def test_masked_labels_and_those_that_leave_the_frame_do_not_count():
    flow, valid = flow_of(16, 8), VALID.clone()
    flow[..., :16], valid[..., :16] = math.nan, 0
    assert matching_loss(FEATURES, MOVED, flow, valid) < 1e-3
    assert matching_loss(FEATURES, MOVED, flow_of(500, 0), VALID) == 0


@pytest.mark.parametrize("options", [{}, {"coarse_iterations": 1}, {"uncertainty": True}])
def test_a_turn_adds_it_for_the_feature_encoder_and_keeps_its_other_loss(options):
    overrides = ["student.init=untrained", "student.options.uncertainty=true"]
    config, (turn, _) = planned(Request({}, overrides=overrides))
    turn = turn.changed({"supervised.uncertainty": 0.1 * ("uncertainty" in options)})
    network, images = create("raft_small", iterations=1, **options), torch.rand(2, 1, 3, 64, 64)
    batch = {"image1": images[0], "image2": images[1], "flow12": torch.ones(1, 2, 64, 64)}
    batch |= {"valid1": torch.ones(1, 1, 64, 64), "weight": torch.ones(1, 1, 64, 64), "own1": torch.ones(0, 1, 64, 64)}
    terms, plain = (
        label_terms(one, one.config(config), network, batch) for one in (turn, turn.changed({"matching": 0}))
    )
    assert plain == {"supervised": terms["supervised"], "kept_share": 1}
    terms["matching"].backward()
    assert {name.partition(".")[0] for name, one in network.named_parameters() if one.grad is not None} == {"features"}
