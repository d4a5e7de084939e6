"""`adapt` as a user calls it, and the ways in which its weights are used."""

import shutil
from itertools import pairwise

import numpy as np
import pytest
import yaml
from noisy import banded, panning, swirling, written

from mdflow import DenseFlow, Predictor
from mdflow.adaptation import _result, _turns, adapt
from mdflow.commands import main
from mdflow.data import open_dataset
from mdflow.errors import InputError
from mdflow.inference._core.contexts import open_context
from mdflow.inference.presets import PRESETS
from mdflow.kernels.review import has_review
from mdflow.networks.checkpoint import save_network
from teachers import load

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not has_review(), reason="needs the core")]
PAIR, TRUTH = swirling(99, 2)
QUICK = ["--steps", "2", "--speed", "fast"]


def flow(checkpoint=None, speed="balanced"):
    return Predictor(speed=speed, checkpoint=checkpoint)(*PAIR)


def epe(one, other=TRUTH):
    return np.linalg.norm(one - other, axis=2).mean()


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    folder = tmp_path_factory.mktemp("adapted")
    clips = [str(written(folder / f"clip{seed}", swirling(seed)[0])) for seed in range(3)]
    assert main(["adapt", *clips, "-o", str(folder / "run"), "--steps", "20"]) == 0
    return folder / "run"


@pytest.fixture
def command(tmp_path):
    return ["adapt", str(written(tmp_path / "clip", swirling(7)[0])), "-o", str(tmp_path / "run")]


def test_it_pays_on_another_video_of_the_kind(run):
    shares = {speed: epe(flow(run, speed)) / epe(flow(None, speed)) for speed in PRESETS}
    assert max(shares.values()) <= 1 and shares["fast"] < 0.9 and shares["fastest"] < 0.85
    page = (run / "report.html").read_text(encoding="utf-8")
    assert "Adapted: fast" in page and "<img" in page


@pytest.mark.xfail(strict=True, raises=AssertionError, reason="so short a run gains too little at the slower presets")
@pytest.mark.parametrize(("speed", "share"), [("balanced", 0.9), ("balanced", 0.85), ("best", 0.85)])
def test_the_slower_presets_gain_as_much(run, speed, share):
    assert epe(flow(run, speed)) < share * epe(flow(None, speed))


@pytest.mark.parametrize("speed", PRESETS)
def test_every_way_of_use_has_what_was_learned(run, tmp_path, speed):
    wanted, file = flow(run, speed), tmp_path / "own.mdflow"
    assert main(["export", "--speed", speed, "--checkpoint", str(run), "-o", str(file)]) == 0
    assert np.array_equal(open_context(file.read_bytes()).compute(list(PAIR), False, ["flow"], None)[0], wanted)
    assert np.array_equal(DenseFlow(speed=speed, checkpoint=run).calc(*PAIR, None), wanted)
    assert np.array_equal(flow(run / f"speeds/{speed}.safetensors", speed), wanted)


def test_the_refiner_in_python_has_it_too(run, monkeypatch):
    adapted, shipped = flow(run, "fast"), flow(None, "fast")
    monkeypatch.setattr(Predictor, "_plan", lambda *_: "a test asks for it")
    assert epe(flow(run, "fast"), adapted) < 0.1 * epe(shipped, adapted)


def test_a_predictor_follows_its_networks_refiner(run):
    predict = Predictor(speed="fastest", checkpoint=run)
    adapted = predict(*PAIR)
    predict.network._refiners = {}
    assert epe(predict(*PAIR)) > 1.1 * epe(adapted)


def test_a_refiner_of_another_plan_is_refused(run, tmp_path):
    network = Predictor(speed="fastest", checkpoint=run).network
    network._refiners["fastest"]["2"] = np.zeros(3, np.float32)
    save_network(tmp_path / "other.safetensors", network)
    with pytest.raises(InputError, match="other steps than the preset"):
        flow(tmp_path / "other.safetensors", "fastest")


@pytest.mark.parametrize("again", [False, True])
def test_training_without_a_clear_gain_leaves_the_start(run, command, tmp_path, capsys, again):
    start = ["--init", str(run)] if again else []
    assert main([*command, *QUICK, *start, "--set", "optimiser.learning_rate=1e-5"]) == 0
    assert "No clear gain on held-out frames" in capsys.readouterr().out
    for speed in PRESETS:
        assert np.array_equal(flow(tmp_path / "run", speed), flow(run if again else None, speed))


@pytest.mark.parametrize(("rate", "gains"), [(5e-3, True), (1.0, False)])
def test_on_a_clip_too_short_for_the_refiner_fastflownet_keeps_a_gain_and_all_refuse_harm(tmp_path, rate, gains):
    clip, run = written(tmp_path / "clip", swirling(0, 9)[0]), tmp_path / "run"
    result = adapt(clip, run, steps=30 if gains else 4, size=(64, 128), settings={"optimiser.learning_rate": rate})
    assert "Their refiner stays" in result.starts[1] and len(open_dataset(run / "curated")) == 5
    before, stored, returned = (
        epe(Predictor(network)(*PAIR))
        for network in (load("fastflownet"), load("fastflownet", run / "network.safetensors"), result.network)
    )
    assert stored == returned and (stored < 0.95 * before if gains else stored == before)
    before, after = (epe(flow(one)) for one in (None, run))
    assert after < 1.02 * before if gains else after == before
    start, taught = (epe(Predictor(one.network.network)(*PAIR)) for one in result.speeds["balanced"])
    assert (taught < 0.85 * start) == gains


def test_the_default_preset_keeps_a_refiner_that_has_learned_the_noise(tmp_path):
    adapt(written(tmp_path / "clip", banded(0, 16)), tmp_path / "run", steps=20, speed="balanced")
    frames, adapted = banded(99, 5), Predictor(speed="balanced", checkpoint=tmp_path / "run")

    def error(predict):
        return np.mean([epe(predict(*pair), [-2, 0]) for pair in pairwise(frames)])

    kept = error(adapted)
    adapted.network._refiners = {}
    assert kept < 0.95 * min(error(adapted), error(Predictor(speed="balanced")))


def test_a_run_that_stopped_between_turns_ends_with_the_same_weights(command, tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(_turns, "chosen", lambda candidates: candidates[-1])
    adapt(command[1], tmp_path / "whole", steps=2, speed="fast")
    assert main([*command, *QUICK]) == 0
    for file in [*tmp_path.glob("run/speeds/*"), *tmp_path.glob("run/footage/checkpoints/*turn2*")]:
        file.unlink()
    for flags in (QUICK, ["--network", "fastflownet"]):
        assert main([*command, *flags]) == 2
        assert "already contains a run" in capsys.readouterr().err
    assert main([*command, "--resume"]) == 0
    assert np.array_equal(flow(tmp_path / "run", "fast"), flow(tmp_path / "whole", "fast"))
    assert epe(flow(tmp_path / "run", "fast"), flow(None, "fast")) > 0


def test_a_finished_run_without_a_plan_stays_as_it_is(run, tmp_path):
    older = shutil.copytree(run, tmp_path / "older", ignore=shutil.ignore_patterns("plan.yaml", "*_round*"))
    before = {file: file.read_bytes() for file in older.rglob("*") if file.is_file()}
    assert main(["adapt", *map(str, sorted(run.parent.glob("clip*"))), "-o", str(older), "--resume"]) == 0
    assert before == {file: file.read_bytes() for file in older.rglob("*") if file.is_file()}


def test_the_presets_start_from_a_pretrained_ladderflow(command, tmp_path):
    (tmp_path / "first").mkdir()
    save_network(tmp_path / "first/network.safetensors", load("ladderflow"))
    assert main([*command, *QUICK, "--init", str(tmp_path / "first"), "--set", "optimiser.learning_rate=1e-9"]) == 0
    assert epe(flow(tmp_path / "run"), flow(tmp_path / "first")) < 0.01 < epe(flow(tmp_path / "run"), flow())


def test_another_run_in_the_folder_is_ended_only_by_overwrite(command, tmp_path):
    other = tmp_path / "run/distill/config.yaml"
    other.parent.mkdir(parents=True)
    other.write_text("rounds: 1")
    assert main([*command, *QUICK]) == 0 and other.exists()
    assert main([*command, *QUICK, "--overwrite"]) == 0 and not other.exists()


def test_a_run_by_the_clock_keeps_its_minutes_when_resumed(command, tmp_path, two_threads):
    assert main([*command, "--minutes", "0.05", "--speed", "fast"]) == main([*command, "--resume"]) == 0
    assert yaml.safe_load((tmp_path / "run/footage/config.yaml").read_text())["minutes"] == 0.05
    steps = yaml.safe_load((tmp_path / "run/footage/checkpoints/clock.json").read_text())["done"]
    assert steps["round1_teacher"] < 100 and steps["round2_teacher"] < 100


@pytest.mark.parametrize(
    ("frames", "given", "words"),
    [
        (10, {"network": "raft_small"}, "--network"),
        (10, {"init": "mine.safetensors"}, "--init FILE"),
        (10, {"settings": {"supervised.gamma": 0.5}}, "--set supervised.gamma"),
    ],
)
def test_what_needs_pseudo_labels_gets_them_and_is_told(tmp_path, monkeypatch, capsys, frames, given, words):
    monkeypatch.setattr("mdflow.legacy._fine_tuning._run.fine_tune", lambda request: "fine-tuned")
    assert adapt(written(tmp_path / "clip", panning(frames)), tmp_path / "run", **given) == "fine-tuned"
    assert words in capsys.readouterr().out


@pytest.mark.parametrize(("scores", "kept"), [([1, 0.95], 0), ([1, 0.6, 0.7], 1), ([1, np.nan, 0.7], 2)])
def test_only_a_clear_gain_is_kept(scores, kept):
    found = [
        _result.Candidate(str(number), None, {"score": score, "drift": score, "photometric": 1})
        for number, score in enumerate(scores)
    ]
    assert _result.chosen(found) is found[kept]


@pytest.mark.parametrize(
    ("refiner", "network", "mirrored", "kept"),
    [(1, 1.05, 0.9, 2), (1, 0.8, 1, 0), (0.7, 0.8, 0.9, 1), (0.7, 0.6, 0.9, 2)],
)
def test_a_network_must_agree_with_mirrored_frames_and_not_undo_a_refiners_gain(refiner, network, mirrored, kept):
    found = [
        _result.Candidate("", None, {"score": one, "drift": one, "photometric": 1}) for one in (1, refiner, network)
    ]
    found[2].figures["mirrored"] = mirrored
    assert _result.chosen(found) is found[kept]


@pytest.mark.parametrize(("network", "kept"), [((18.1, 3.25), 2), ((18.1, 3.7), 3), ((20, 3.25), 3)])
def test_the_drift_alone_does_not_refuse_a_network_that_fits_distant_frames_better(network, kept):
    # The first case is a flight past blank walls, where the network had 5.8 px in truth and the last refiner 8.3.
    found = [
        _result.Candidate("", None, {"score": drift * photometric, "drift": drift, "photometric": photometric})
        for drift, photometric in ((19.2, 4.25), (15.2, 3.61), network, (14.6, 3.69))
    ]
    found[2].figures["mirrored"] = 0.93
    assert _result.chosen(found) is found[kept]


def test_a_kept_network_does_not_raise_the_bar_for_a_refiner_that_has_gained_clearly():
    found = [
        _result.Candidate("", None, {"score": one, "drift": one, "photometric": 1}) for one in (1, 0.8, 0.78, 0.75)
    ]
    found[2].figures["mirrored"] = 0.9
    assert _result.chosen(found) is found[3]
