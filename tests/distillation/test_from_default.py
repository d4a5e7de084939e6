"""A distillation starts from the default, trains for a preset, and never ends behind it."""

import re
from dataclasses import replace
from html import unescape
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest
from noisy import panning, written

import mdflow
from mdflow import Predictor
from mdflow.commands import main
from mdflow.config import DistillConfig
from mdflow.data.augment.small_objects import with_small_objects
from mdflow.data.sample import Sample
from mdflow.distillation.run import Run
from mdflow.distillation.validation.by_reference import ByReference, with_small_things
from mdflow.kernels.core_library import has_core, open_context
from mdflow.labels.default_flow import WithDefault
from mdflow.networks.checkpoint import save_network
from mdflow.networks.sizes import in_preset
from mdflow.ops.arrays import length
from mdflow.ops.motion_weights import motion_weights
from mdflow.stored.trained_for import TrainedFor
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")
DATA = Path(__file__).parents[2] / "data"
BRIEF = {"student_steps": 0, "score_pairs": 1, "batch_size": 1, "augment.crop": [64, 64]}
FRAMES = panning(4, step=3, noise=3, size=(256, 320))


@pytest.fixture(autouse=True)
def clip(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    written(tmp_path / "clip", FRAMES)


def distilled(**more):
    return mdflow.distill("clip", "run", steps=1, student="ladderflow", settings=BRIEF, **more)


def report():
    return unescape(re.sub(r"<[^>]+>", " ", Path("run/report.html").read_text(encoding="utf-8")))


@pytest.mark.parametrize("speed", [None, "fast"])
def test_a_training_that_does_harm_gives_the_default_back_and_says_so(speed, monkeypatch):
    def spoil(run, *_):
        run.networks["teacher"].decoder3.conv7.bias.data += 0.5

    monkeypatch.setattr(Run, "train", spoil)
    result, untrained = distilled(speed=speed), Predictor(speed=speed)(*FRAMES[:2])
    for predict in Predictor(checkpoint="run/teacher.safetensors"), Predictor(result.network):
        assert np.array_equal(predict(*FRAMES[:2]), untrained)
    assert "Training was rolled back" in report() and "use teacher" not in report()
    assert all(f"{one}, untrained" in report() for one in ("fastest", "best"))
    assert not any(words in report() for words in (", trained", "What each turn changed", "Before and after"))


@pytest.mark.parametrize(("without_fusion", "keeps_it"), [(0.5, False), (0.59, True)])
def test_validation_decides_whether_a_result_that_gained_keeps_the_fusion(without_fusion, keeps_it, monkeypatch):
    start = load("fastflownet", "default").decoder3.conv7.bias

    def figure(network):
        is_trained = hasattr(network, "decoder3") and not network.decoder3.conv7.bias.equal(start)
        return (0.6 if network._trained_for.fusion else without_fusion) if is_trained else 1

    monkeypatch.setattr(ByReference, "compared", lambda _, one, other, *__: (figure(one), figure(other)))
    distilled(speed="fast")
    assert load("fastflownet", "run/teacher.safetensors")._trained_for == TrainedFor("fast", keeps_it)
    assert re.search(r"Training gained: [^;]*; use teacher.safetensors \(", report())
    assert all(f"{one}, {state}" in report() for one in ("fastest", "best") for state in ("untrained", "trained"))


@pytest.mark.parametrize(("without_fusion", "keeps_it"), [(0.7, True), (0.4, False)])
def test_on_a_drive_the_fusion_goes_only_where_that_halves_the_untrained_presets_score(without_fusion, keeps_it):
    def figure(network):
        return 1 if network._trained_for is None else 0.9 if network._trained_for.fusion else without_fusion

    judge = SimpleNamespace(ratio=lambda one, other: figure(one) / figure(other))
    run = Run(DistillConfig(never_worse=True), {}, None, None, validation=judge, facts=SimpleNamespace(travel=True))
    network = in_preset(load("fastflownet", "default"), TrainedFor("balanced"))
    assert run.with_best_stages(network)._trained_for.fusion == keeps_it


def test_a_result_runs_in_its_preset_wherever_it_is_given(capsys):
    pair = mdflow.open_dataset(DATA / "room_test")[0]
    frames, file = (pair.image1, pair.image2), "result.safetensors"
    save_network(Path(file), in_preset(load("fastflownet", "default"), TrainedFor("fast", fusion=False)))
    flow = Predictor(checkpoint=file)(*frames)
    assert 0 < length(flow - Predictor(speed="fast")(*frames)).mean() < 0.3
    assert np.array_equal(flow, Predictor(load("fastflownet", file))(*frames))
    assert np.array_equal(Predictor(checkpoint=file, speed="balanced")(*frames), Predictor()(*frames))
    assert main(["export", "--network", f"fastflownet={file}", "-o", "mine.mdflow"]) == 0
    assert np.array_equal(flow, open_context(Path("mine.mdflow")).compute(frames, False)[0])
    assert main(["predict", "clip", "--checkpoint", file, "-o", "flow"]) == 0
    assert "Preset fast" in capsys.readouterr().out


def test_pseudo_labels_keep_the_defaults_road_and_still_ground_but_their_own_detail():
    pair, default = mdflow.open_dataset(DATA / "drive_test")[0], WithDefault()
    lane, standing = np.s_[250:310, 240:400], pair.flow12.copy()
    standing[230:] = 0
    mended, exact = (default.both_flows(pair.image1, pair.image2, one)[1] for one in (standing, pair.flow12))
    assert length(mended - pair.flow12)[lane].mean() < 0.35 * length(pair.flow12[lane]).mean()
    own = Predictor()(pair.image1, pair.image2)
    assert length(exact - pair.flow12)[pair.known1].mean() < 0.8 * length(own - pair.flow12)[pair.known1].mean()
    noise = np.random.default_rng(0).normal(50, 14, (2, 300, 400, 3)).clip(0, 255).astype(np.uint8)
    assert length(default.both_flows(*noise, np.full((300, 400, 2), 3, np.float32))[1]).mean() < 0.5


def test_away_from_small_things_the_default_has_no_say_in_the_reference():
    pairs = [mdflow.open_dataset(DATA / "room_test")[3]]
    plain, validation = ByReference(pairs), ByReference(pairs, stages=[WithDefault()])
    changed = length(validation.references[0].flow12 - plain.references[0].flow12) > 0
    assert changed.any() and changed.mean() < 0.15


def test_the_defaults_blotches_in_noise_are_no_small_things_of_the_reference():
    frames, truth = panning(2, step=3, noise=30, size=(256, 320)), np.full((256, 320, 2), (-3, 0), np.float32)
    default = WithDefault()
    blotches = motion_weights(corrected := default.both_flows(*frames, truth)[1]) > 1
    reference = with_small_things(default, Sample("", *frames, truth)).flow12
    assert blotches.any() and length(reference - truth).sum() < 0.5 * length(corrected - truth)[blotches].sum()


def test_the_reference_gets_the_small_things_that_matching_has_lost():
    still = np.zeros((256, 320, 2), np.float32)
    pair, things = with_small_objects(Sample("", FRAMES[0], FRAMES[0], still), 6, np.random.default_rng(0))
    reference = with_small_things(WithDefault(), replace(pair, flow12=still)).flow12
    assert length(reference - pair.flow12)[things].mean() < 0.5 * length(pair.flow12)[things].mean()
