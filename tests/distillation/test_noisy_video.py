"""Noisy video is recognised without labels, and the teacher's encoder and head then learn faster."""

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import numpy as np
import planning
import pytest
import yaml
from noisy import panning, written

import mdflow
from mdflow.commands import main
from mdflow.config import DistillConfig
from mdflow.data.sample import PairList, Sample
from mdflow.distillation import labelling
from mdflow.distillation import run as shared
from mdflow.distillation.decide import NOISY
from mdflow.distillation.facts import Facts, measure
from mdflow.distillation.training_data import set_up
from mdflow.evaluation.video import noise_of
from mdflow.networks.checkpoint import digest, read_network
from mdflow.training.request import Request
from teachers import load

SMALL = ["augment.crop=64x64", "score_pairs=1", "never_worse=false", "student_steps=0", "batch_size=1"]


def pair(noise=0, change=lambda frames: frames, step=2):
    frames = change(panning(2, noise=noise, size=(96, 160)).astype(np.float32)).clip(0, 255).astype(np.uint8)
    return Sample("", *frames, np.full((96, 160, 2), (-step, 0), np.float32))


def lost_object(frames):
    frames[1, 20:70, 30:80] = 255 - frames[1, 20:70, 30:80]
    return frames


def test_noise_is_what_the_flow_leaves_as_a_share_of_the_contrast():
    found, gray = pair(10), pair(10).image1 @ np.array([0.299, 0.587, 0.114])
    deviation = 10 * np.sqrt(2) * np.linalg.norm([0.299, 0.587, 0.114])  # of the difference of two gray frames
    assert noise_of(found) == pytest.approx(np.sqrt(2 / np.pi) * deviation / gray.std(), rel=0.05)
    assert noise_of(pair(10, lambda frames: frames / 4)) == pytest.approx(noise_of(found), rel=0.05)


@pytest.mark.parametrize("change", [lambda frames: frames + np.float32([0, 30])[:, None, None, None], lost_object])
def test_a_change_of_light_and_a_lost_object_are_no_noise(change):
    assert noise_of(pair(1, change)) < NOISY


def test_blank_frames_and_a_flow_that_leaves_the_frame_have_no_noise():
    assert noise_of(pair(0, np.zeros_like)) == noise_of(pair(10, step=500)) == 0


def facts_of(*pairs):
    material = set_up(DistillConfig(), PairList(pairs), None, None)
    return measure(material, SimpleNamespace(references=pairs))


def test_most_pairs_decide():
    assert facts_of(pair(10), pair(10), pair(1)).noise > NOISY > facts_of(pair(30), pair(1), pair(1)).noise
    cameras = [facts_of(*(pair(step=one) for one in steps)).camera for steps in ([0, 0, 2], [0, 2, 2])]
    assert cameras == ["fixed", "turns"]


@pytest.mark.parametrize(("step", "camera"), [(0, "fixed"), (2, "turns")])
def test_a_run_without_a_reference_flow_knows_its_camera(step, camera):
    video = PairList([Sample("", *panning(2, step=step))])
    facts = measure(set_up(DistillConfig(), video, video, None), None)
    assert (facts.camera, facts.noise) == (camera, None)


@pytest.mark.parametrize("bars", [(0, 150), (90, 0)])
@pytest.mark.parametrize("level", [0, 16])
def test_black_bars_are_neither_clear_video_nor_a_fixed_camera(bars, level):
    dark, margins = pair(10, lambda frames: frames / 4), [*((one, one) for one in bars), (0, 0)]
    frames = (np.pad(one, margins, constant_values=level) for one in (dark.image1, dark.image2))
    facts = facts_of(Sample("", *frames, np.pad(dark.flow12, margins)))
    assert (facts.picture, facts.camera) == ((*bars, 96, 160), "turns")
    assert facts.noise == pytest.approx(noise_of(dark)) and facts_of(dark).picture is None


@pytest.mark.parametrize(
    ("settings", "encoder", "head"),
    [
        ("teacher_turn.noisy=false", 6e-4, 0),
        ("teacher_turn.noisy=false teacher_turn.camera=fixed", 6e-4, 1e-3),
        ("teacher_turn.noisy=false teacher_turn.head_rate=2e-3", 6e-4, 2e-3),
        ("teacher_turn.noisy=true teacher_turn.head_rate=0", 2.4e-3, 0),
        ("teacher_turn.noisy=true", 2.4e-3, 4e-3),
        ("teacher_turn.noisy=true teacher_turn.head_rate=2e-3", 6e-4, 2e-3),
        ("teacher_turn.noisy=true teacher_turn.encoder_factor=2", 3e-4, 1e-3),
        ("teacher_turn.noisy=true teacher_turn.optimiser.learning_rate=1e-4", 1e-4, 1e-3),
        ("teacher_turn.noisy=true teacher_turn.head_rate=2e-3 teacher_turn.noise_factor=2", 1.2e-3, 4e-3),
    ],
)
def test_a_typed_rate_is_the_one_that_applies(settings, encoder, head):
    turns = planning.planned(Request({}, overrides=[*settings.split(), "teacher_turn.size.head=true"]))[1]
    turn = planning.decide(turns, Facts(frame=(480, 640)))[1]
    factors, rate = turn.rate_factors(load("fastflownet", "older", head=True)), turn.values()["optimiser.learning_rate"]
    assert (rate * factors.get("encoder", 1), rate * factors.get("head", 0)) == pytest.approx((encoder, head))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("noise", "step", "factor", "head"),
    [(1, 3, 1, 0), (12, 3, 4, 4e-3), (12, 0, 1, 1e-3)],
    ids=["clear", "noisy", "fixed"],
)
def test_a_run_measures_the_noise_and_its_plan_repeats_it(noise, step, factor, head, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    written(tmp_path / "clip", panning(3, step=step, noise=noise, size=(100, 150)))
    with (
        patch.object(shared, "with_rates", wraps=shared.with_rates) as rates,
        patch.object(labelling, "camera_example", wraps=labelling.camera_example) as examples,
    ):
        mdflow.distill("clip", "run", steps=2, student="ladderflow", settings=SMALL)
    assert rates.call_args.args[2] == pytest.approx({"encoder": 4 * factor} | ({"head": head / 1.5e-4} if head else {}))
    stored = yaml.safe_load(Path("run/plan.yaml").read_text())["turns"][0]["noisy"]
    assert stored is (factor > 1) is ("counts as noisy" in capsys.readouterr().out)
    assert examples.called == bool(head)
    if head:
        known = examples.call_args.args[1].known1.mean()  # the confidence mask drops at least a tenth
        assert 0 < known <= 0.9 if stored else known > 0.9
    assert main(["distill", "--config", "run/plan.yaml", "-o", "again"]) == 0
    assert len({digest(read_network(Path(run, "teacher.safetensors"))[2]) for run in ("run", "again")}) == 1
