"""What follows from the facts of a video. No frame is read, and nothing is trained."""

import copy
import math
from pathlib import Path

import pytest
import yaml
from planning import decide, planned

from mdflow.config import _installed
from mdflow.data.split import Division
from mdflow.distillation.decide import further_binning
from mdflow.distillation.facts import Facts
from mdflow.distillation.stored_plan import store_plan, stored_facts
from mdflow.distillation.turn import CROP, RATE
from mdflow.errors import InputError
from mdflow.system.settings import dump
from mdflow.training.request import Request
from mdflow.training.runs.folder import open_run


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def row_with_a_share(monkeypatch):
    offline, paper = copy.deepcopy(_installed("distill"))
    offline["turns"]["roles"]["student"]["trained"]["videos"] = {"travels": {"share": 0.05}}
    monkeypatch.setattr("mdflow.config._installed", lambda _: (offline, paper))


def facts(camera="turns", noise=0.02, frame=(512, 1280), binning=1):
    return Facts(frame=frame, camera=camera, noise=noise, binning=binning)


def decided(found, settings="", file=None):
    config, turns = planned(Request({"device": "cpu"}, file=file, overrides=settings.split()))
    return decide(turns, found, config.teacher.options)


def stored(found, settings=""):
    config, turns = planned(Request({"device": "cpu"}, overrides=settings.split()))
    with open_run(config) as folder:
        store_plan(folder, config, turns := decide(turns, found), Division([], frozenset(), [], 0), found)
    return config.out, turns


@pytest.mark.parametrize(
    ("camera", "noise", "settings", "expected"),
    [
        ("turns", 0.02, "", ("turns", False, 1)),
        ("turns", 0.2, "", ("turns", True, 4)),
        ("fixed", 0.2, "", ("fixed", False, 1)),
        ("fixed", 0.2, "teacher_turn.camera=turns", ("turns", True, 4)),
        ("fixed", 0.02, "teacher_turn.noisy=true", ("fixed", True, 4)),
        ("turns", 0.2, "teacher_turn.noise_factor=2", ("turns", True, 2)),
        ("turns", 0.2, "teacher_turn.noisy=false", ("turns", False, 1)),
        (None, None, "", ("turns", False, 1)),
    ],
)
def test_a_moving_cameras_noise_raises_the_rates(camera, noise, settings, expected):
    turn = decided(facts(camera, noise), settings)[1]
    assert (turn.camera, turn.noisy, turn.noise_factor) == expected


@pytest.mark.parametrize(
    ("frame", "binning", "speed", "scale", "crop"),
    [
        ((480, 640), 1, "balanced", (2, 1), [256, 320]),
        ((128, 192), 1, "balanced", (1, 1), [256, 320]),
        ((480, 640), 1, "fast", (2, 2), [120, 160]),
        ((480, 640), 1, "fastest", (2, 4), [60, 32]),
        ((1080, 1920), 2, "balanced", (2, 1), [256, 320]),
        ((1080, 1920), 2, "fast", (2, 2), [135, 192]),
        ((900, 1600), 2, "balanced", (1, 1), [256, 320]),
    ],
)
def test_the_network_learns_at_the_scale_at_which_its_preset_runs_it(frame, binning, speed, scale, crop):
    turn = decided(found := facts(frame=frame, binning=binning), f"teacher_turn.speed={speed}")[1]
    assert (turn.speed, turn.size.head, turn.values()[CROP]) == (speed, True, crop)
    assert (turn.size.shrink, further_binning(turn, found)) == scale


@pytest.mark.parametrize(
    "setting",
    [
        "teacher_turn.size.shrink=1",
        "teacher.options.shrink=1",
        "teacher.options.binning=1",
        "teacher.options.head=false",
    ],
)
def test_a_size_of_ones_own_has_no_preset(setting):
    turn = decided(facts(), setting)[1]
    assert turn.speed is None and further_binning(turn, facts()) == 1


@pytest.mark.parametrize(
    ("camera", "settings", "expected"),
    [
        ("turns", "", (0.25, [256, 320], 1.5e-4)),
        ("travels", "", (0.55, [256, 640], 3e-4)),
        ("travels", "teacher_turn.camera=turns", (0.25, [256, 320], 1.5e-4)),
        ("travels", "augment.crop=256x320 teacher_turn.plain=0.25", (0.25, [256, 320], 3e-4)),
        ("travels", "optimiser.learning_rate=2e-3", (0.55, [256, 640], 6e-4)),
        ("travels", "teacher_turn.optimiser.learning_rate=1e-5", (0.55, [256, 640], 1e-5)),
        ("travels", "teacher_turn.rate_share=0.15", (0.55, [256, 640], 1.5e-4)),
        ("travels", "teacher_turn.videos.travels.plain=1", (1, [256, 640], 3e-4)),
    ],
)
def test_a_row_applies_to_its_kind_of_video_unless_typed_and_the_runs_files_repeat_it(
    camera, settings, expected, capsys
):
    run, turns = stored(found := facts(camera), settings)
    assert (turns[1].plain, turns[1].values()[CROP], turns[1].values()[RATE]) == expected
    assert decide(turns, found) == turns and "auto" not in [
        getattr(turns[1], key) for key in ("camera", "noisy", "size")
    ]
    capsys.readouterr()
    assert decided(found, file=run / "config.yaml") == turns and not capsys.readouterr().err
    assert decided(facts("fixed", 0.5), file=run / "plan.yaml") == turns


@pytest.mark.parametrize(("typed", "rate"), [("", 3e-4), ("optimiser.learning_rate=0.0015", 4.5e-4)])
def test_on_a_drive_both_rates_follow_the_typed_one(typed, rate):
    assert [turn.values()[RATE] for turn in decided(facts("travels"), f"student.name=raft {typed}")] == [rate, rate]


def test_a_stored_row_gives_no_warning_and_undoes_neither_a_flag_nor_an_edit(capsys):
    run, _ = stored(found := facts("travels"))
    assert decided(found, "augment.crop=64x64", run / "config.yaml")[1].values()[CROP] == [64, 64]
    plan = yaml.safe_load((run / "plan.yaml").read_text())
    plan["turns"][1]["plain"] = 0.1
    Path("edited.yaml").write_text(yaml.safe_dump(plan))
    assert decided(found, file=Path("edited.yaml"))[1].plain == 0.1 and not capsys.readouterr().err


@pytest.mark.parametrize(
    ("settings", "parts"),
    [("", [0.05, 0.95]), ("rounds=2", [0.025, 0.475] * 2), ("teacher_turn.share=0.7", [0.3, 0.7])],
)
def test_a_rows_share_is_that_of_a_round(settings, parts, row_with_a_share):
    shares = [turn.share for turn in decided(facts("travels"), f"minutes=5 {settings}")]
    assert [one * math.prod(1 - past for past in shares[:place]) for place, one in enumerate(shares)] == pytest.approx(
        parts
    )


def test_a_wrong_row_is_refused_before_the_video_is_read():
    with pytest.raises(InputError, match=r"plane.*teacher_turn\.videos"):
        planned(Request({}, overrides=["teacher_turn.videos.fixed.plane=1"]))


def test_the_plan_stores_the_facts():
    found = facts("fixed").model_copy(update={"picture": (0, 80, 480, 480)})
    assert stored_facts(stored(found)[0]) == found


def test_another_network_takes_none_of_the_plans_values_for_fastflownet():
    file = stored(facts(noise=0.2))[0] / "plan.yaml"
    turn, fresh = (
        decided(facts(), "teacher.name=ladderflow teacher_turn.size.head=none", one)[1] for one in (file, None)
    )
    from_the_plan = {key for key in turn.differences(fresh) if "." not in key}
    assert from_the_plan <= {"plain", "rate_share", "first_pairs", "pair_every", "batch_size"}


@pytest.mark.parametrize("setting", ["rate_share=0.3", "head_rate=0.002", "optimiser.learning_rate=1e-4"])
def test_a_runs_config_repeats_its_rates(setting):
    config, turns = planned(Request({}, overrides=[f"teacher_turn.{setting}"]))
    Path("again.yaml").write_text(dump(config))
    assert planned(Request({}, file=Path("again.yaml")))[1] == turns


def test_a_typed_rate_names_the_factors_that_it_turns_off(capsys):
    decided(facts(), "teacher_turn.optimiser.learning_rate=1e-4 teacher_turn.noise_factor=2")
    said = capsys.readouterr().err
    assert "--set teacher_turn.encoder_factor=4 keeps it" in said and "noise_factor" not in said
