"""Stored weights are followed by their own plan, whatever the presets have become."""

import json
from pathlib import Path

import cv2
import numpy as np
import pytest
from own_refiner import with_plan
from safetensors.numpy import load_file

from mdflow import Predictor
from mdflow.errors import InputError
from mdflow.inference.core.plan import packed
from mdflow.inference.core.preset import preset_plan
from mdflow.inference.matching import behind_ladderflow
from mdflow.inference.refiner.plans import (
    PLANAR,
    PLANS,
    Candidate,
    PlanarSettle,
    Search,
    Settle,
    Solve,
    Vote,
    weights_of,
)
from mdflow.inference.refiner.stored import PLAN, parsed
from mdflow.kernels.core_library import has_core, open_context
from mdflow.kernels.variational import CLUES, VERDICTS
from mdflow.migrations.refiners import unstored_plan
from mdflow.networks.checkpoint import load_network, save_network
from mdflow.stored.shipped import PRESET_LADDERFLOW
from scripts.make_weights.pack_presets import RECORDED
from scripts.make_weights.stages.inputs import FEATURES, SECOND

needs_core = pytest.mark.skipif(not has_core(), reason="needs a compiler")
RELEASED = Path(__file__).with_name("released")  # the refiners of release 0.1 with their plans, and their flows
PAIR = [cv2.imread(str(RECORDED / name), cv2.IMREAD_COLOR_RGB) for name in ("1.ppm", "2.ppm")]


def count_of_weights(step):
    if isinstance(step, Vote):
        return (2 * FEATURES + SECOND + len(step.candidates)) * step.hidden + 2 * SECOND
    if isinstance(step, Settle):
        return (
            2 * step.sweeps + (1 + CLUES) * step.hidden + (1 + 2 * step.hidden) * (step.depth * step.hidden + VERDICTS)
        )
    return 0


def predictor_of(refiner, speed, folder, **options):
    network = load_network(PRESET_LADDERFLOW, **options)
    network._refiners = {speed: refiner}
    save_network(folder / "own.safetensors", network)
    return Predictor(speed=speed, checkpoint=folder / "own.safetensors")


@needs_core
def test_a_file_is_followed_by_its_own_plan(tmp_path):
    plan, weights = (*PLANS["fast"][:3], Solve(4)), {"2": weights_of("fast")["2"]}
    predict = predictor_of(with_plan(plan, weights), "fast", tmp_path)
    (flow,) = open_context(packed({"own": preset_plan(predict.network, 4, plan, weights)})).compute(PAIR, False)
    assert np.array_equal(predict(*PAIR), flow) and not np.array_equal(flow, behind_ladderflow("fast")(*PAIR))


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
def test_a_file_without_a_plan_gives_the_flow_of_its_release(speed, options, tmp_path):
    weights = load_file(RELEASED / f"{speed.replace('fastest', 'fast')}.safetensors")
    plan = parsed(weights.pop(PLAN).tobytes())
    assert speed == "fastest" or parsed(unstored_plan(speed)) == plan
    flow = predictor_of(weights, speed, tmp_path, **options)(*PAIR)[::6, ::6]
    with np.load(RELEASED / "flows.npz") as gave:
        assert np.linalg.norm(flow - gave[speed], axis=2).mean() < 0.01


@needs_core
@pytest.mark.parametrize(
    ("rows", "said"),
    [
        (7, "cannot be read"),
        ([["Solve"]], "cannot be read"),
        ([["Blur", 2]], "cannot be read.*'Blur'"),
        ([["Solve", 3]], "a cell is no power of two"),
        ([["Solve", 2.0]], "cannot be read.*not an integer"),
        ([["Solve", 1, 1, 10**9]], "as sweeps, expected 1 to 64"),
        ([["Solve", 1, 1, 10**12]], "cannot be read"),
        ([["Solve", 1, 1, 1, 1e300]], "cannot be read"),
        ([["Solve", 1, 1, 1, float("nan")]], "nan as a softness"),
        ([["Solve", 1]] * 128, "128 steps"),
        ([["Settle", 4, 24]], "width is not 8, 16 or 32"),
        ([["Search", 4, 1, 1], ["Vote", 4, [[99]]]], "99 as a field"),
        ([["Search", 1, 1, 1], ["Vote", 4, [[0]]]], "before any search"),
        ([["Reverse", 4], ["Meet", 4, True], ["Meet", 4]], "no backward flow"),
        ([["Settle", 4]], "not as many as it needs"),
    ],
)
def test_a_stored_plan_that_cannot_be_followed_is_refused(rows, said, tmp_path):
    weights = np.zeros(count_of_weights(Vote(4, (Candidate(0),))), np.float32)
    refiner = {PLAN: np.frombuffer(json.dumps(rows).encode(), np.uint8).copy()}
    with pytest.raises(InputError, match=said):
        predictor_of(refiner | ({"1": weights} if "Vote" in str(rows) else {}), "fast", tmp_path)(*PAIR)


@needs_core
@pytest.mark.parametrize(
    ("plan", "version"),
    [
        *[(parsed(unstored_plan(speed)), 1) for speed in PLANS],
        ((Search(4, 1, 1), PlanarSettle(4)), 2),
        ((Search(4, 1, 1), Vote(4, (Candidate(PLANAR),)), Settle(4)), 2),
    ],
)
def test_an_export_has_the_oldest_version_that_holds_its_plan(plan, version):
    weights = {str(place): np.zeros(count) for place, step in enumerate(plan) if (count := count_of_weights(step))}
    content = packed({"own": preset_plan(load_network(PRESET_LADDERFLOW), 4, plan, weights)})
    assert int.from_bytes(content[8:12], "little") == version
    open_context(content)
