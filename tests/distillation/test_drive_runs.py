"""Runs of a step or two on the sample dashcam: what a drive changes before and after its training."""

import copy
from pathlib import Path

import cv2
import numpy as np
import pytest
import torch
import yaml
from noisy import written

from mdflow import open_dataset
from mdflow.commands import main
from mdflow.data.decoding.video import Video
from mdflow.distillation import labelling, method
from mdflow.distillation.run import Run
from mdflow.labels.labels import FORWARD, Origin
from mdflow.labels.sources import RefinedFlow
from teachers import FURTHER_WEIGHTS, load

DRIVE = Path(__file__).parents[2] / "data" / "drive.mp4"
LANE = np.s_[250:310, 240:400, 1]  # its downward motion
BRIEF = "--set student_steps=0 --set score_pairs=1 --set data.workers=0 --size 64x64 -o run"
STUDENT_ALONE = "--teacher ladderflow --student fastflownet --set student_steps=1 --set teacher_steps=0"


@pytest.fixture(autouse=True)
def without_a_report(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("mdflow.distillation.session.conclude", lambda *_: None)


def clip(size=(640, 360), count=9):
    video = Video(DRIVE)
    return written(Path("clip"), np.array([cv2.resize(video[number], size) for number in range(count)]))


def run(flags):
    assert main(f"distill --data clip --student ladderflow {BRIEF} {flags}".split()) == 0
    return yaml.safe_load(Path("run/plan.yaml").read_text())


def test_a_drive_is_completed_from_the_frame_before_and_the_ground_also_when_resumed(monkeypatch):
    clip()
    mask, learned, validated = labelling.masked, set(), set()

    def masked(confidence, device, pairs):
        (pair,) = pairs
        learned.update(np.unique(pair.labels[FORWARD].origin).tolist())
        return mask(confidence, device, pairs)

    def validate(run, *_):
        validated.update(np.unique([labels.origin for labels in run.validation.completed]).tolist())

    monkeypatch.setattr(labelling, "masked", masked)
    monkeypatch.setattr(method, "validate", validate)
    travel, added = run("--teacher ladderflow --steps 2")["facts"]["travel"], {Origin.FRAME_BEFORE, Origin.GROUND}
    assert learned >= added and Origin.GROUND in validated
    learned, validated = set(), set()
    monkeypatch.setattr("mdflow.labels.drives.travel.Survey.travel", lambda _: None)
    assert run("--teacher ladderflow --steps 4 --resume")["facts"]["travel"] == travel
    assert learned >= added and Origin.GROUND in validated


@pytest.mark.parametrize("is_recognised", [True, False])
def test_labels_and_validation_keep_the_road_of_a_drive_that_is_not_taken_for_one(is_recognised, monkeypatch):
    clip()
    mask, learned, validated = labelling.masked, [], []

    def masked(confidence, device, pairs):
        (pair,) = pairs
        learned.append((pair.flows[FORWARD], pair.labels[FORWARD].flow))
        return mask(confidence, device, pairs)

    monkeypatch.setattr(labelling, "masked", masked)
    monkeypatch.setattr(method, "validate", lambda run, *_: validated.extend(run.validation.references))
    if not is_recognised:
        monkeypatch.setattr("mdflow.labels.drives.travel.Survey.travel", lambda _: None)
    run("--teacher ladderflow --steps 2 --set teacher_turn.camera=turns")
    truth = open_dataset(DRIVE.with_name("drive_test"))[0].flow12[LANE].mean()
    matched, completed = np.mean(learned, 0)[(slice(None), *LANE)].mean((1, 2))
    assert matched < 0.5 * truth and min(completed, validated[0].flow12[LANE].mean()) > 0.7 * truth


def test_a_clip_whose_frames_do_not_mislead_keeps_its_own_labels(monkeypatch):
    video, validations = Video(DRIVE.with_name("room.mp4")), []
    written(Path("clip"), np.array([video[number] for number in range(5)]))
    monkeypatch.setattr(method, "take", lambda run, _: validations.append(run.validation))
    run("--teacher ladderflow --steps 1")
    assert validations[0].completed == []


def test_a_large_drive_is_binned_until_its_frames_are_labelled_whole(monkeypatch):
    clip((1920, 1080), 5)
    sizes = []

    def label_one(run, turn, *_):
        flow_of = RefinedFlow(run.networks["teacher"], refiner=True)
        source = labelling.Labelling(run, turn, flow_of, run.networks["teacher"]).source
        (pair,) = source([source.reader[0][1]])
        sizes.append(pair.labels[FORWARD].flow.shape[:2])

    monkeypatch.setattr(method, "learn_offline", label_one)
    monkeypatch.setattr("mdflow.distillation.training_data.Material.validation", lambda *_: None)
    facts = run("--steps 1")["facts"]
    assert (facts["camera"], facts["binning"], sizes) == ("travels", 2, [(540, 960)])


def test_a_dry_run_prints_the_plan_that_a_drive_runs_and_writes_nothing(monkeypatch, capsys):
    clip(count=5)
    monkeypatch.setattr(method, "take", lambda *_: False)
    command = "distill --data clip --student ladderflow --steps 1 --set score_pairs=1 --set student_steps=0 -o run"
    assert main([*command.split(), "--dry-run"]) == 0 and not Path("run").exists()
    dry = capsys.readouterr().out
    assert main(command.split()) == 0
    assert dry[dry.index("The video has") :] in capsys.readouterr().out
    assert "teacher starts from the default's weights" in dry and "Samples: 1 crop of" in dry


@pytest.mark.parametrize("start", ["--student ladderflow", "--student fastflownet --student-init teacher"])
@pytest.mark.parametrize(
    ("ratios", "share"), [([0.4], 1), ([1, 1], 0.5), ([2, 2], 0)], ids=["kept", "averaged", "rolled back"]
)
def test_a_turn_that_is_rolled_back_leaves_the_start_and_any_other_holds_less_still(start, ratios, share, monkeypatch):
    clip((128, 72), 4)
    figures, starts, take = iter(ratios), [], method.take

    def train(run, *_):
        for weight in run.networks["teacher"].parameters():
            weight.data += 0.25

    monkeypatch.setattr(Run, "train", train)
    monkeypatch.setattr(Run, "compared", lambda *_: (next(figures, 1), 1))
    monkeypatch.setattr(Run, "is_ahead", lambda *_: True)
    monkeypatch.setattr(method, "take", lambda *given: starts.append(teacher_of(given[0])) or take(*given))
    size = "--set teacher.options.head=true --set teacher.options.shrink=1"
    run(f"--steps 1 {start} {size} --set teacher_turn.held_still=0.75")
    result = load("fastflownet", "run/teacher.safetensors")
    for name, weight in result.named_parameters():
        torch.testing.assert_close(weight, starts[0][name] + 0.25 * share, atol=1e-5 * share, rtol=0)
    if share:
        assert result.refinement.still_limits[-1].tolist() == [0.75 * 0.125, 0.75 * 0.375]
    else:
        assert result.refinement.follows_camera()
        assert torch.equal(result.refinement.still_limits, starts[0]["refinement.still_limits"])


def teacher_of(run):
    return copy.deepcopy(run.networks["teacher"].state_dict())


@pytest.mark.parametrize(
    ("flags", "advice"),
    [
        ("--set teacher.options.binning=1", "give --set teacher.options.binning=2."),
        ("--teacher ladderflow", "scale the video down, or train FastFlowNet."),
        (f"{STUDENT_ALONE} --set student.options.binning=1", "give --set student.options.binning=2."),
        (f"{STUDENT_ALONE} --set student.options.binning=2", "--set student.options.binning=1 keeps whole frames"),
    ],
)
def test_advice_on_binning_names_a_network_that_has_the_option(flags, advice, monkeypatch, capsys, caplog):
    clip((1920, 1080), 3)
    monkeypatch.setattr(method, "take", lambda *_: False)
    run(f"--steps 1 --set reference_flow=false {flags}")
    assert advice in "".join(capsys.readouterr()) + caplog.text


def starts_of(plan):
    return {turn["role"]: turn["start"] for turn in plan["turns"]}


@pytest.mark.parametrize(
    ("flags", "teacher", "student"),
    [
        ("", "default", "shipped"),
        ("--init shipped", "shipped", "shipped"),
        ("--init older", "older", "shipped"),
        ("--student-init roads", "default", "roads"),
    ],
)
def test_a_drive_starts_as_any_video_does(flags, teacher, student, monkeypatch):
    clip(count=5)
    taken = []
    monkeypatch.setattr(method, "take", lambda run, _: taken.append(run) or False)
    plan = run(f"--steps 1 --student raft --set student_steps=1 --set reference_flow=false {flags}")
    assert starts_of(plan) == {"student": student, "teacher": teacher}
    assert torch.equal(taken[0].networks["teacher"].up3.weight, load("fastflownet", teacher).up3.weight)
    assert torch.equal(
        taken[0].networks["teacher"].decoder4.conv7.bias, load("fastflownet", teacher).decoder4.conv7.bias
    )
    assert all(turn["held_still"] == 1 for turn in plan["turns"])


def test_a_stored_plan_keeps_its_start(monkeypatch):
    clip(count=5)
    monkeypatch.setattr(method, "take", lambda *_: False)
    run("--steps 1 --set reference_flow=false --init roads")
    assert main(["distill", "--config", "run/plan.yaml", "-o", "again"]) == 0
    assert starts_of(yaml.safe_load(Path("again/plan.yaml").read_text())) == {"teacher": "roads"}


@pytest.mark.parametrize(
    ("stored", "start"), [({}, "older"), ({"road_weights": False}, "older"), ({"road_weights": True}, "default")]
)
def test_a_config_of_an_earlier_release_has_the_default_for_the_weights_for_roads(stored, start, monkeypatch):
    clip(count=5)
    monkeypatch.setattr(method, "take", lambda *_: False)
    run("--steps 1 --set reference_flow=false")
    config = yaml.safe_load(Path("run/config.yaml").read_text())
    for part in config, config["recipe_values"][0]:
        del part["from_default"]
        part.update(stored)
    Path("old.yaml").write_text(yaml.safe_dump(config))
    assert main(["distill", "--config", "old.yaml", "-o", "again"]) == 0
    assert starts_of(yaml.safe_load(Path("again/plan.yaml").read_text())) == {"teacher": start}


def test_a_run_without_shipped_weights_opens_none_on_a_drive_and_says_why_it_labels_no_ground(monkeypatch, capsys):
    clip(count=5)
    monkeypatch.setattr(method, "take", lambda *_: False)
    monkeypatch.setitem(FURTHER_WEIGHTS, "roads", {})  # so that opening them fails
    plan = run("--steps 1 --set reference_flow=classical --set refiner=false --set teacher_turn.camera=travels")
    assert "travel" not in plan["facts"] and "this run opens none" in capsys.readouterr().err


def test_forced_travel_says_why_a_camera_that_stands_gets_no_ground(monkeypatch, capsys):
    noise = np.random.default_rng(0).integers(-2, 3, (5, 360, 640, 3))
    written(Path("clip"), (Video(DRIVE)[0] + noise).clip(0, 255).astype(np.uint8))
    monkeypatch.setattr(method, "take", lambda *_: False)
    plan = run("--steps 1 --set reference_flow=false --set teacher_turn.camera=travels")
    assert "travel" not in plan["facts"] and "none that moves below a level horizon" in capsys.readouterr().err


def test_travel_can_be_forced_on_synthetic_scenes_which_have_no_clips(capsys):
    scenes = "synthetic?length=1&size=[64,64]&texture_count=2"
    command = f"distill --data {scenes} --student ladderflow {BRIEF} --set reference_flow=false --dry-run"
    assert main([*command.split(), "--set", "teacher_turn.camera=travels"]) == 0
    assert "no ground is labelled" in capsys.readouterr().err


@pytest.mark.slow
def test_two_processes_follow_one_plan(monkeypatch, capsys):
    clip((128, 72), 4)
    monkeypatch.setattr("mdflow.system.local_ranks.usable", lambda: 2)
    command = f"distill --data clip --student ladderflow {BRIEF} --set reference_flow=false --minutes 1 --dry-run"
    assert main(command.split()) == 0 and "2 process(es)" in capsys.readouterr().out
