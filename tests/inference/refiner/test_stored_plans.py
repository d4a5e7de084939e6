"""Stored weights are followed by their own plan, whatever the presets have become."""

import json

import cv2
import numpy as np
import pytest

from mdflow import Predictor
from mdflow.errors import InputError
from mdflow.inference.core.plan import packed
from mdflow.inference.core.preset import preset_plan
from mdflow.inference.refiner.plans import PLANAR, PLANS, PlanarSettle, Search, Settle, Solve, Vote, weights_of
from mdflow.inference.refiner.stored import PLAN, RELEASED, count_of_weights, plan_in, released, with_plan
from mdflow.kernels.core_library import open_context
from mdflow.kernels.review import Candidate, has_review
from mdflow.networks.checkpoint import load_network, save_network
from scripts.make_weights.pack_presets import RECORDED
from scripts.make_weights.refiner.pipeline import Review, sketch

needs_core = pytest.mark.skipif(not has_review(), reason="needs a compiler")
PAIR = [cv2.imread(str(RECORDED / name), cv2.IMREAD_COLOR_RGB) for name in ("1.ppm", "2.ppm")]


def predictor_of(refiner, speed, folder, **options):
    network = load_network(RELEASED / "ladderflow.safetensors", **options)
    network._refiners = {speed: refiner}
    save_network(folder / "own.safetensors", network)
    return Predictor(speed=speed, checkpoint=folder / "own.safetensors")


@needs_core
def test_a_file_is_followed_by_its_own_plan(tmp_path):
    plan, weights = (*PLANS["fast"][:3], Solve(4)), {"2": weights_of("fast")["2"]}
    predict = predictor_of(with_plan(plan, weights), "fast", tmp_path)
    review = Review(*PAIR, sketch(predict, *PAIR))
    review.follow(plan, weights)
    assert np.abs(predict(*PAIR) - review.result().transpose(1, 2, 0)).mean() < 0.01


@needs_core
@pytest.mark.parametrize(
    ("speed", "options"),
    [
        ("fastest", {}),
        ("fast", {}),
        ("balanced", {"coarse_steps": 3, "finest_steps": 1}),
        ("best", {"coarse_steps": 3}),
    ],
)
def test_a_file_without_a_plan_gives_the_flow_of_its_release(speed, options, tmp_path, request):
    weights = {place: one for place, one in released(speed).items() if place != PLAN}
    flow = predictor_of(weights, speed, tmp_path, **options)(*PAIR)[::6, ::6]
    with np.load(request.path.with_name("released_flows.npz")) as gave:
        assert np.linalg.norm(flow - gave[speed], axis=2).mean() < 0.01


@pytest.mark.parametrize(
    ("rows", "said"),
    [
        (7, "cannot be followed"),
        ([["Solve"]], "cannot be followed"),
        ([["Blur", 2]], "a step is 'Blur', expected one of Search"),
        ([["Solve", 3]], "cell is 3, expected one of 1, 2, 4"),
        ([["Solve", 2.0]], "cell is 2.0"),
        ([["Solve", 1, 1, 10**9]], "expected 1 to 64"),
        ([["Solve", 1, 1, 1, float("nan")]], "softness is nan"),
        ([["Solve", 1]] * 128, "steps is 128"),
        ([["Settle", 4, 24]], "hidden is 24"),
        ([["Search", 4, 1, 1], ["Vote", 4, [[99]]]], "field is 99"),
        ([["Search", 1, 1, 1], ["Vote", 4, [[0]]]], "before any Search"),
        ([["Reverse", 4], ["Meet", 4, True], ["Meet", 4]], "no backward flow"),
        ([["Settle", 4]], "other steps"),
    ],
)
def test_a_stored_plan_that_cannot_be_followed_is_refused(rows, said):
    with pytest.raises(InputError, match=said):
        plan_in({PLAN: np.frombuffer(json.dumps(rows).encode(), np.uint8)}, "fast")


@needs_core
@pytest.mark.parametrize(
    ("plan", "version"),
    [
        *[(plan_in(released(speed), speed), 1) for speed in PLANS],
        ((Search(4, 1, 1), PlanarSettle(4)), 2),
        ((Search(4, 1, 1), Vote(4, (Candidate(PLANAR),)), Settle(4)), 2),
    ],
)
def test_an_export_has_the_oldest_version_that_holds_its_plan(plan, version):
    weights = {str(place): np.zeros(count) for place, step in enumerate(plan) if (count := count_of_weights(step))}
    content = packed({"own": preset_plan(load_network(RELEASED / "ladderflow.safetensors"), 4, plan, weights)})
    assert int.from_bytes(content[8:12], "little") == version
    open_context(content)
