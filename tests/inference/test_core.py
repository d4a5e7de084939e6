"""The core's steps against recorded flows; its built-in weights; and how a predictor uses it.

Stored plans rely on what each kind of step computes. So refiner_flows.npz must not change: it has every fifth row and
column of flows by an independent implementation in NumPy, scripts/make_weights/refiner/ of commit a9da4157.
"""

import copy
import pickle
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import cv2
import numpy as np
import pytest
import torch

from mdflow import Predictor
from mdflow.commands import main
from mdflow.errors import InputError
from mdflow.inference.core.plan import packed
from mdflow.inference.core.preset import built_in_plan, given_plan, preset_plan
from mdflow.inference.matching import behind_ladderflow, by_matching, shipped_network
from mdflow.inference.presets import PRESETS, SHRINK
from mdflow.inference.refiner.plans import (
    CAMERA,
    EARLIER,
    NETWORK,
    PLANAR,
    Meet,
    PlanarSettle,
    Reverse,
    Search,
    Settle,
    Solve,
    Vote,
    own,
    sides,
)
from mdflow.kernels import core_library
from mdflow.kernels.core_library import has_core, open_context
from mdflow.kernels.variational import CLUES, VERDICTS
from mdflow.migrations.adapted import RESULT, speed_file
from mdflow.networks.checkpoint import save_network
from mdflow.opencv import DenseFlow
from mdflow.ops.confidence import confidence_of
from mdflow.ops.directions import forward_backward
from scripts.make_weights import pack_presets
from scripts.make_weights.stages.inputs import FEATURES, SECOND
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
speeds = pytest.mark.parametrize("speed", PRESETS)
PAIR = [cv2.imread(str(pack_presets.RECORDED / name), cv2.IMREAD_COLOR_RGB) for name in ("1.ppm", "2.ppm")]
STALE = "run python -m scripts.make_weights.pack_presets"


def apart(one, other):
    return np.linalg.norm(one - other, axis=2).mean()


def recorded(name):
    with np.load(Path(__file__).with_name("refiner_flows.npz")) as flows:
        return flows[name]


def is_recorded(flow, name):
    return apart(flow[::5, ::5], recorded(name)) < 0.01


def with_plan(plan, fit="quarter"):
    """A context for a plan with weights by chance, and those."""
    chance, weights = np.random.default_rng(0), {}
    for place, step in enumerate(plan):
        if isinstance(step, Vote):
            count = (2 * FEATURES + SECOND + len(step.candidates)) * step.hidden + 2 * SECOND
            weights[str(place)] = chance.normal(0, 0.1, count).astype(np.float32)
        elif isinstance(step, Settle):
            count = (1 + CLUES) * step.hidden + (1 + 2 * step.hidden) * (step.depth * step.hidden + VERDICTS)
            weights[str(place)] = np.r_[np.ones(2 * step.sweeps), chance.normal(0, 0.05, count)].astype(np.float32)
    whole = preset_plan(load("ladderflow"), SHRINK[fit], plan, weights)
    return open_context(packed({"own": whole})), weights


def test_the_built_in_weights_are_those_of_the_plans():
    assert bool(pack_presets.WEIGHTS.read_bytes() == pack_presets.presets()), STALE


@speeds
def test_the_recorded_flows_are_those_of_the_presets(speed):
    flow = pack_presets.compute_flow(speed)
    assert apart(np.fromfile(pack_presets.RECORDED / f"{speed}.f32", "<f4").reshape(flow.shape), flow) < 0.01, STALE


@speeds
@pytest.mark.parametrize("size", [(150, 203), (128, 192), (37, 50), (5, 3)])
def test_the_core_alone_computes_the_refiner_behind_ladderflow(speed, size, monkeypatch):
    monkeypatch.setattr("mdflow.inference.in_pytorch.NetworkPredictor.first_flow", None)
    flow = behind_ladderflow(speed)(*(image[-size[0] :, -size[1] :] for image in PAIR))
    assert is_recorded(flow, f"{speed} {size[0]}")


@pytest.mark.parametrize(("name", "fit"), [("raft_small", "half"), ("fastflownet", "pad"), ("dis", "quarter")])
def test_the_core_refines_the_flow_of_any_network_as_the_reference_does(name, fit):
    one, two = PAIR[0], PAIR[1] // 2  # the network must see the frames after their light was evened
    predict = by_matching(load(name, "older" if name == "fastflownet" else None), fit, "fast")
    both = predict.both(one, two)
    assert is_recorded(both.flow12, f"{name} forward") and is_recorded(both.flow21, f"{name} backward")
    assert is_recorded(predict(one, two), f"{name} forward")


@pytest.mark.parametrize("raised", [KeyboardInterrupt, MemoryError, ValueError])
def test_what_a_network_raises_inside_the_core_reaches_the_caller(raised, monkeypatch):
    def fail(*images):
        raise raised("of the network")

    predict = Predictor(load("dis"), speed="fast", review=True)
    flow = predict(*PAIR)
    with monkeypatch.context() as patch, pytest.raises(raised, match="of the network"):
        patch.setattr(predict.network, "sketch", fail)
        predict(*PAIR)
    assert np.array_equal(predict(*PAIR), flow)


def test_a_plan_without_a_network_is_refused_where_none_is_given():
    with pytest.raises(ValueError, match="have no network"):
        open_context(packed({"own": given_plan(False, (), {})})).compute(PAIR, False)


@pytest.mark.parametrize("fit", ["half", "quarter"])
@pytest.mark.parametrize(
    ("number", "plan"),
    list(
        enumerate(
            [
                (),
                (
                    Search(32, 1, 2),
                    Settle(16, 8, 0, 2),
                    Solve(4, 3, 2),
                    Vote(2, own(CAMERA) + sides(3, NETWORK), 40, calm=0.1),
                ),
                (Search(4, 1, 1), Search(1, 1, 1), Settle(1, 8, 5, 1), Vote(8, own(EARLIER), 8), Solve(2, 2, 3, 0.1)),
                (Search(8, 1, 1), PlanarSettle(16), Vote(4, own(PLANAR)), PlanarSettle(2, 8, 1, 3)),
                (Reverse(8), Meet(4), Vote(4, own(NETWORK)), Meet(8, last=True), Vote(1, own(CAMERA))),
            ]
        )
    ),
)
def test_other_plans_need_no_other_code(number, plan, fit):
    assert is_recorded(with_plan(plan, fit)[0].compute(PAIR, False)[0], f"plan {number} {fit}")


@pytest.mark.parametrize(
    ("plan", "said"),
    [
        ((Vote(4, own(CAMERA)),), "before any search"),
        ((Search(1, 1, 1), Vote(4, own(CAMERA))), "before any search"),
        ((PlanarSettle(4),), "before any search"),
        ((Meet(4),), "no backward flow"),
        ((Search(12, 1, 1),), "power of two"),
        ((Settle(4, 24),), "not 8, 16 or 32"),
        ((Solve(1, 1, 900),), "900 as sweeps"),
    ],
)
def test_plans_that_cannot_be_followed_are_refused(plan, said):
    with pytest.raises(InputError, match=said):
        with_plan(plan)


def test_occlusion_and_confidence_are_those_of_the_reference():
    context = open_context(packed({"own": built_in_plan("balanced", last=False)}))  # which has learned no confidence
    flow, hidden, sure, back, back_hidden, back_sure = context.compute(PAIR, False, list(core_library.binding.OUTPUTS))
    for mask, chance, images, flows in (
        (hidden, sure, PAIR, (flow, back)),
        (back_hidden, back_sure, PAIR[::-1], (back, flow)),
    ):
        assert ((mask == 0) != forward_backward(*flows)).mean() < 1e-4 < 0.005 < mask.mean() / 255
        assert np.abs(chance - confidence_of(*images, *flows)).max() < 0.01


def sprites(count, ground, noise=0.0, size=(150, 203)):
    frames = np.zeros((2, *size, 3)) + ground
    for y, x in np.random.default_rng(count).integers(8, np.subtract(size, 24), (count, 2)):
        frames[0, y : y + 9, x : x + 9] = frames[1, y + 2 : y + 11, x + 5 : x + 14] = PAIR[0][:9, :9]
    return list((frames + np.random.default_rng(0).normal(0, noise, frames.shape)).clip(0, 255).astype(np.uint8))


@pytest.mark.parametrize(
    ("number", "frames", "stilled"),
    [
        (0, sprites(3, 0), True),
        (1, sprites(9, (20, 190, 40), 3, (161, 230)), True),
        (2, sprites(40, 255, size=(300, 400)), False),
        (3, sprites(3, np.linspace(0, 90, 203)[:, None]), False),
        (4, [np.roll(126 + PAIR[0] // 50, 6 * time, axis=1) for time in (0, 1)], False),
    ],
)
def test_a_blank_background_stands_still_as_in_the_reference(number, frames, stilled):
    for background in ("moving", "still"):
        whole = preset_plan(shipped_network("fast", "ladderflow"), 4, (), {})
        (flow,) = open_context(packed({"own": whole}), 2, background).compute(frames, False)
        name = f"background {number} {background}"
        assert is_recorded(flow, name) and np.array_equal(flow[::5, ::5] == 0, recorded(name) == 0)
        assert (flow == 0).any() == (stilled and background == "still")


def test_a_moving_background_by_every_way(tmp_path):
    frames, files = sprites(9, 0), [str(tmp_path / name) for name in ("1.png", "2.png")]
    for file, frame in zip(files, frames, strict=True):
        cv2.imwrite(file, frame)
    assert main(["predict", *files, "--speed", "fast", "--background", "moving", "-o", str(tmp_path / "out")]) == 0
    flow = cv2.readOpticalFlow(str(tmp_path / "out" / "flow" / "1.flo"))
    assert np.array_equal(flow, DenseFlow("fast", background="moving").calc(*frames))
    in_pytorch = Predictor(load("fastflownet", "older", fine_iterations=0), speed="fast", background="moving")
    for found in (flow, in_pytorch(*frames)):
        assert np.median(found, axis=(0, 1)) == pytest.approx((5, 2), abs=1)
    with pytest.raises(InputError, match="choose from still, moving"):
        Predictor(speed="fast", background="blank")


def test_a_predictor_follows_its_network_and_can_be_copied_and_shared():
    for predict in (Predictor(speed="fastest"), behind_ladderflow("fastest")):
        flow = predict(*PAIR)
        for other in (copy.deepcopy(predict), pickle.loads(pickle.dumps(predict))):
            assert np.array_equal(other(*PAIR), flow)
        with ThreadPoolExecutor(3) as pool:
            assert all(np.array_equal(found, flow) for found in pool.map(predict, PAIR[:1] * 6, PAIR[1:] * 6))
    predict.network.head2.weight.data.mul_(2)
    assert np.array_equal(predict(*PAIR), Predictor(predict.network, speed="fastest")(*PAIR))
    assert not np.array_equal(predict(*PAIR), flow)


def test_without_a_core_a_speed_says_that_it_lacks_its_refiner(monkeypatch):
    monkeypatch.setattr(core_library, "library", lambda: None)
    with pytest.warns(UserWarning, match="runs without its refiner"):
        assert Predictor(speed="fast").network.name == "fastflownet"


@pytest.fixture
def run(tmp_path):
    """A folder as `mdflow adapt --speed fast` leaves it."""
    network = shipped_network("fast", "ladderflow")
    with torch.no_grad():
        network.head2.weight.mul_(0.7)
    speed_file(tmp_path, "fast").parent.mkdir()
    save_network(speed_file(tmp_path, "fast"), network)
    save_network(tmp_path / RESULT, load("fastflownet", "older"))
    return tmp_path


@pytest.mark.parametrize("speed", ["fastest", "fast"])
def test_what_was_learned_is_exported(run, speed):
    assert main(["export", "--speed", speed, "--checkpoint", str(run), "-o", str(run / "mine.mdflow")]) == 0
    context = core_library.binding.Context(core_library.library(), weights=run / "mine.mdflow")
    (flow,) = context.compute(PAIR, False)
    assert context.preset == speed
    assert np.array_equal(flow, Predictor(speed=speed, checkpoint=run)(*PAIR))
    assert not np.array_equal(flow, Predictor(speed=speed)(*PAIR))


@pytest.mark.parametrize(
    ("flags", "said"),
    [
        ("--speed fast --network ladderflow --option fine_steps=1 -o a.mdflow", "not this ladderflow"),
        ("--speed fast --network ladderflow --option coarse_steps=99 -o a.mdflow", "99 as coarse steps"),
        ("--speed fast --option fine_iterations=1 -o a.mdflow", "not this fastflownet"),
        ("--speed fast --checkpoint gone -o a.mdflow", "does not exist"),
        ("--speed fast --network ladderflow -o a.onnx", "to a .mdflow file"),
        ("--speed fast --int8 -o a.mdflow", "leave out --int8"),
    ],
)
def test_what_cannot_be_exported_is_refused(run, flags, said, capsys, monkeypatch):
    monkeypatch.chdir(run)
    assert main(["export", *flags.split()]) == 2
    assert said in capsys.readouterr().err and not list(run.glob("a.*"))
