"""Each value of a plan applies, or is named in an error or a warning. Nothing is trained."""

import copy
import random
from functools import cache
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import planning
import pytest
import yaml

from mdflow.commands import main
from mdflow.config import DistillConfig
from mdflow.data.sample import PairList, Sample
from mdflow.data.split import Division
from mdflow.distillation import pretraining, session
from mdflow.distillation.stored_plan import store_plan
from mdflow.distillation.turn import Size
from mdflow.errors import InputError
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.one_decoder import start_with_one_decoder
from mdflow.system.settings import dump, flat, put, warn_once
from mdflow.training.optimiser import make_optimiser
from mdflow.training.request import Request
from mdflow.training.runs.folder import open_run
from teachers import load

USUAL = "device=cpu steps=20 student.name=raft_small"
# Other values of the keys for which a number nearby will not do. A new key without a number needs a line here.
OTHERS = {
    "labels": ["student", "teacher", "files"],
    "iterations": [2, 3],
    "noisy": [True, False],
    "corrected": [True, False],
    "data.reuse": [2],
    "camera": ["fixed", "travels"],
    "speed": ["fast", "best"],
    "size": [{"shrink": 2, "fine_iterations": 0, "head": True}],
    "size.shrink": [2, 4],
    "size.fine_iterations": [0, 1],
    "size.head": [True, False],
    "augment.crop": [[128, 64], [64, 192]],
    "optimiser.halve_at": [[0.5]],
    "supervised.level_weights": [[1.0, 0.5]],
    "supervised.distance": ["l1"],
    "supervised.reduction": ["sum"],
    "supervised.largest": [100.0],
    "confidence.threshold": [20.0],
    "judge": [["synthetic?length=1&size=[64,64]&texture_count=2"]],
    "device": ["auto"],
    "precision": ["float32"],
    "minutes": [30.0],
    "label_folder": ["flow"],
    "data.sources": [["clip"]],
    "data.held_out": [["other"]],
    "data.frame": [[320, 384]],
    "data.synthetic.size": [[64, 64]],
    "data.synthetic.motion": [[1.0, 2.0]],
    "data.synthetic.textures": ["photos"],
}


@pytest.fixture(autouse=True)
def quickly(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    warn_once.cache_clear()
    monkeypatch.setattr("mdflow.training.start.load", cache(load))
    monkeypatch.setattr("mdflow.distillation.distill.print_plan", lambda *_: None)  # which would validate


def planned(settings="", **asked):
    settings = settings.split() if isinstance(settings, str) else settings
    return planning.planned(Request({}, overrides=settings, **asked))


def begun(settings, **asked):
    """The plan of a run that has taken a step in runs/run."""
    config, turns = planned(settings, **asked)
    with open_run(config) as folder:
        store_plan(folder, config, turns, Division([], frozenset(), [], 0))
        folder.log("round1_student", 0, {})
    return yaml.safe_load((config.out / "plan.yaml").read_text())


def written(plan, path=(), value=None):
    """A file with the plan, in which the value at a path is replaced."""
    plan = copy.deepcopy(plan)
    if path:
        put(*((plan["turns"][path[1]], list(path[2:])) if path[0] == "turns" else (plan, list(path))), value)
    (file := Path("my.yaml")).write_text(yaml.safe_dump(plan))
    return file


def other_value(key, value, rng):
    if isinstance(value, bool):
        return not value
    if isinstance(value, int):
        return value + rng.randint(1, 3)
    if isinstance(value, float):
        return float(f"{(value or 1) * rng.uniform(0.3, 0.9):.3g}")
    return rng.choice([one for one in OTHERS[key.removeprefix("videos.travels.")] if one != value])


def keys_of(plan):
    """For each key of a plan: where it stands in the file, how it is typed, and a seeded other value."""
    rng = random.Random(0)
    for key, value in flat(plan["settings"]).items():
        if ".options." not in key and key != "recipe_values":
            yield ("settings", *key.split(".")), key, other_value(key, value, rng)
    for place, turn in enumerate(plan["turns"]):
        own = {key: one for key, one in turn.items() if key not in ("stage", "role", "network", "start")}
        for key, value in flat(own).items():
            name = key.removeprefix("settings.")
            yield ("turns", place, *key.split(".")), f"{turn['role']}_turn.{name}", other_value(name, value, rng)


def value_at(path, config, turns):
    found = {"settings": config.model_dump(mode="json"), "turns": [turn.model_dump(mode="json") for turn in turns]}
    for part in path:
        found = found[part]
    return found


def as_flag(key, value):
    return f"{key}={yaml.safe_dump(value, default_flow_style=True).splitlines()[0]}"


# Of the usual plan, these cannot apply: they need another role or other networks.
REFUSED = {"label_folder", "level_weights", "uncertainty"}


@pytest.mark.parametrize("way", ["flag", "file", pytest.param("flag beside a plan", marks=pytest.mark.slow)])
def test_every_key_of_a_plan_applies_or_is_named(way, capsys):
    plan, tried = begun(USUAL), 0
    for path, key, value in keys_of(plan):
        try:
            flags = [] if way == "file" else [as_flag(key, value)]
            if way == "flag":
                found = planned(flags if key == "minutes" else [*USUAL.split(), *flags])
            else:
                found = planned(flags, file=written(plan, () if flags else path, value))
        except InputError as error:
            assert path[-1] in str(error) and REFUSED & set(path), key
            continue
        warned = capsys.readouterr().err
        assert value_at(path, *found) == value or (path[-1] in ("share", "labels") and path[-1] in warned), key
        tried += 1
    assert tried > 100


@pytest.mark.slow
def test_every_key_of_a_plan_that_is_edited_before_resume_applies_or_is_named(capsys):
    plan = begun("", file=written(begun(f"{USUAL} out=first")))
    for path, key, value in keys_of(plan):
        status = main(["distill", "--config", str(written(plan, path, value)), "--resume", "--dry-run"])
        if path[-1] not in (said := capsys.readouterr().err):
            assert status == 0, (key, said)
            assert value_at(path, *planned(file=Path("my.yaml"), resume=True)) == value, key


@pytest.mark.parametrize(
    ("settings", "words"),
    [
        ("teacher_turn.augment.crop=100x100", "multiples of 32 .teacher_turn.augment.crop"),
        ("teacher_turn.size.shrink=1 augment.crop=96x96", "multiples of 64"),
        ("teacher_turn.supervised.level_weights=[1,1]", "teacher_turn.supervised.level_weights"),
    ],
)
def test_a_value_that_cannot_apply_is_refused_before_the_earlier_run_is_touched(settings, words, tmp_path, capsys):
    begun(USUAL)
    before = {file: file.read_bytes() for file in tmp_path.rglob("*") if file.is_file()}
    with pytest.raises(InputError, match=words):
        planned(settings)
    assert main(["distill", "--data=synthetic", "--overwrite", *(f"--set={one}" for one in settings.split())]) != 0
    assert before == {file: file.read_bytes() for file in tmp_path.rglob("*") if file.is_file()}


@pytest.mark.parametrize(
    "settings",
    [
        "student_steps=0 student_turn.plain=1",
        "teacher_steps=0 loss.census=2",
        "augment.rotation=10",
        "teacher_turn.share=0.7",
        "minutes=5 student_steps=9",
        "reference_flow=false never_worse=true",
        "teacher_turn.one_decoder=true",
        "student_turn.plain=0 student_turn.photometric=true",
        "teacher_turn.size.shrink=2 teacher.options.shrink=1",
        "teacher_turn.labels=files",
        "label_folder=flow teacher_turn.labels=student",
        "teacher.name=ladderflow teacher_turn.size.shrink=2",
        "teacher_turn.iterations=3",
        "student_turn.one_decoder=true",
        "teacher_turn.frozen_update=true",
        "teacher_turn.matching=1",
        "offline=false student_turn.matching=1",
        "offline=false teacher_turn.plain=1",
        "teacher_turn.steps=none",
        "offline=false teacher_turn.confidence.quantile=0.5",
        "offline=false student_steps=0 confidence.soft=5",
        "offline=false teacher_turn.multi_frame=1",
        "offline=false student_turn.confidence.deviation=2",
        "offline=false pairs=5",
    ],
)
def test_a_value_without_effect_is_named_in_a_warning(settings, capsys):
    planned(settings)
    assert f"{settings.split()[-1].partition('=')[0]} has no effect" in capsys.readouterr().err


@pytest.mark.parametrize(
    "settings",
    [USUAL, "minutes=5 rounds=2", "teacher.init=untrained", "offline=false", "offline=false confidence.quantile=0.5"],
)
def test_a_run_and_its_own_files_give_no_warning(settings, capsys):
    plan = begun(settings)
    for asked in ({"file": written(plan)}, {"file": Path("runs/run/config.yaml")}, {}):
        assert planned(**asked, resume=True)[1] == planned(settings)[1]
    planned(file=Path("my.yaml"))
    assert not capsys.readouterr().err


@pytest.mark.parametrize(
    ("key", "value", "steps"),
    [("minutes", 30, [None, None]), ("steps", 7, [7, 7]), ("rounds", 2, [20] * 4), ("teacher_steps", 7, [20, 7])],
)
def test_a_length_that_is_written_into_a_plans_settings_is_followed(key, value, steps):
    assert [turn.steps for turn in planned(file=written(begun(USUAL), ("settings", key), value))[1]] == steps


def test_steps_that_are_written_into_a_plan_by_the_clock_are_named(capsys):
    planned(file=written(begun("minutes=5"), ("settings", "student_steps"), 7))
    assert "student_steps has no effect" in capsys.readouterr().err


def test_a_plan_takes_another_role_network_or_recipe():
    file = written(begun(f"{USUAL} student_steps=0 teacher_turn.size.shrink=2"))
    assert [(turn.role, turn.steps) for turn in planned("student_steps=5", file=file)[1]] == [
        ("student", 5),
        ("teacher", 20),
    ]
    assert planned("teacher.name=ladderflow", file=file)[1][0].options() == {}
    assert planned(file=file, recipe="paper")[1][0].plain == 0


def test_a_plan_for_random_weights_warns_of_its_rate_for_trained_ones(capsys):
    planned("teacher.init=shipped", file=written(begun("teacher.init=untrained")))
    assert "--set teacher_turn.optimiser.learning_rate=0.00015" in capsys.readouterr().err


def test_a_setting_of_the_run_within_a_turn_counts_for_the_run(capsys):
    assert planned(file=written(begun(USUAL), ("turns", 0, "settings", "seed"), 5))[0].seed == 5
    assert "its own seed" in capsys.readouterr().err


def test_of_minutes_and_steps_in_a_plan_the_steps_count(capsys):
    config, turns = planned(file=written(begun(USUAL), ("settings",), {"minutes": 5, "steps": 7}))
    assert (config.minutes, turns[0].steps) == (None, 7) and "the steps count" in capsys.readouterr().err


@pytest.mark.parametrize("size", ["teacher.options.shrink=2", "teacher_turn.size.shrink=2", ""])
def test_a_crop_needs_to_fit_only_the_input_scale_that_is_taken(size):
    turn = planned(file=written(begun(f"{size} augment.crop=64x96")))[1][-1]
    crops = [
        turn.model_copy(update={"size": Size(shrink=shrink)}).fitted(create("fastflownet")).values()["augment.crop"]
        for shrink in (1, 2)
    ]
    assert crops == [[64, 64], [64, 96]]


def test_resume_names_an_edited_value_that_it_does_not_follow(tmp_path, capsys):
    plan = begun(f"{USUAL} teacher_turn.plain=1")
    edited = written(plan, ("turns", 1, "settings", "optimiser", "learning_rate"), 1e-5)
    assert planned(file=edited, resume=True)[1] == planned(resume=True)[1]
    assert "ignores optimiser.learning_rate 0.00015 -> 1e-05" in capsys.readouterr().err
    assert main(["distill", "--config", str(written({"teacher_turn": {"plain": 0.5}})), "--resume", "--dry-run"]) == 0
    assert "ignores the file's teacher_turn.plain" in capsys.readouterr().err
    (tmp_path / written(plan, ("settings", "seed"), 5)).rename("runs/run/plan.yaml")
    planned(resume=True)
    assert "give seed by --set" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("start", "setting", "kind"),
    [
        ("untrained", "orthogonal=false", "AdamW"),
        ("untrained", "decoupled=false", "Adam"),
        ("untrained", "orthogonal=true", "Orthogonal"),
        ("shipped", "soap=true", "Soap"),
    ],
)
def test_the_typed_optimiser_is_the_one_that_runs(start, setting, kind):
    config, turns = planned(f"teacher.init={start} optimiser.{setting}")
    own = planned(f"teacher.init={start} teacher_turn.optimiser.{setting}")[1][-1]
    first = pretraining.config_of(Request({}, "scratch", overrides=[f"optimiser.{setting}"]))[1]
    for one in (first, *(turn.config(config) for turn in (*turns, own))):
        assert type(make_optimiser(create("ladderflow"), one.optimiser)).__name__ == kind


def test_a_run_that_began_with_soap_goes_on_with_it():
    begun("teacher.init=untrained optimiser.orthogonal=false optimiser.soap=true")
    assert planned("optimiser.orthogonal=false", resume=True)[0].optimiser.soap


@pytest.mark.parametrize(("network", "recipe"), [(create, "scratch"), (load, "finetune")])
def test_pretraining_only_fine_tunes_weights_that_are_trained(network, recipe):
    save_network(file := Path("mine.safetensors"), network("fastflownet"))
    assert pretraining.config_of(Request({"network__init": file}))[0] == recipe


@pytest.mark.parametrize("is_good", [True, False])
def test_weights_with_one_decoder_are_fine_tuned_with_five_if_they_are_good(is_good, monkeypatch):
    monkeypatch.setattr("mdflow.training.start.is_well_trained", lambda _: is_good)
    start_with_one_decoder(network := create("fastflownet"))
    save_network(Path("mine.safetensors"), network)
    turn = planned("teacher.init=mine.safetensors")[1][1]
    assert (turn.rate_share, turn.one_decoder) == ((0.15, False) if is_good else (1, True))


@pytest.mark.parametrize(
    ("settings", "is_told"),
    [("minutes=480", True), ("steps=20000", True), ("minutes=15", False), ("minutes=480 teacher.init=shipped", False)],
)
def test_a_long_distillation_with_one_decoder_says_how_to_train_five(settings, is_told, capsys):
    planned(f"teacher.init=untrained {settings}")
    assert ("--set teacher_turn.one_decoder=false" in capsys.readouterr().err) == is_told


@pytest.mark.parametrize(("steps", "is_told"), [("20000", True), ("200", False)])
def test_a_long_pretraining_with_one_decoder_says_how_to_train_five(steps, is_told, capsys):
    assert main(["pretrain", "--steps", steps, "--data", "missing"]) != 0
    assert ("--set one_decoder=false" in capsys.readouterr().err) == is_told


@pytest.mark.parametrize(("settings", "count"), [([], 2), (["score_pairs=8"], 8)])
def test_a_short_run_validates_on_fewer_pairs_unless_their_number_is_typed(settings, count, monkeypatch):
    monkeypatch.setattr(
        "mdflow.distillation.training_data.divide", lambda _, count, *__: SimpleNamespace(count=count, binning=1)
    )
    monkeypatch.setattr("mdflow.distillation.training_data.ForTraining", lambda *_: None)
    request, frame = Request({"minutes": 1, "device": "cpu"}, overrides=settings), np.zeros((480, 640, 3), np.uint8)
    video = PairList([Sample("pair", frame, frame)])
    assert session.material_of(request.config(DistillConfig), video, request).division.count == count


def test_a_typed_batch_size_of_one_role_is_not_raised_to_fill_the_cores(monkeypatch):
    monkeypatch.setattr("mdflow.system.local_ranks.usable", lambda: 2)
    for settings, processes in (("", 2), ("student_turn.batch_size=1", 1)):
        config, turns = planned(f"minutes=5 device=cpu {settings}")
        assert session.processes_of(config, Request({}), turns) == processes


@pytest.mark.parametrize(
    ("text", "key"),
    [("steps: 3\nsteps: 4", "steps"), ("data: {workers: 1, workers: 4}", "data.workers"), ("keep: 3\nKeep: 4", "keep")],
)
def test_of_two_equal_keys_in_a_file_the_last_counts(text, key, tmp_path, capsys):
    (file := tmp_path / "mine.yaml").write_text(text)
    assert flat(planned(file=file)[0].model_dump())[key] == 4
    assert capsys.readouterr().err.count("the last value counts") == 1


@pytest.mark.parametrize(
    ("setting", "options"),
    [
        ("teacher.options={}", {}),
        ("teacher={options: {}}", {}),
        ("teacher.options={shrink: 4}", {"shrink": 4}),
        ("teacher.options={head: false}", {"shrink": 2, "head": False}),
    ],
)
def test_an_empty_group_clears_that_of_the_file_and_another_names_what_it_keeps(setting, options, capsys):
    assert planned([setting], file=written({"teacher": {"options": {"shrink": 2}}}))[0].teacher.options == options
    assert ("keeps the earlier teacher.options.shrink" in capsys.readouterr().err) == (len(options) > 1)


def test_the_config_of_a_run_from_an_edited_plan_gives_its_turns_again(tmp_path):
    config, turns = planned(file=written(begun(USUAL), ("turns", 0, "plain"), 1))
    (tmp_path / "again.yaml").write_text(dump(config))
    assert planned(file=Path("again.yaml"))[1] == turns


@pytest.mark.parametrize(("speed", "words"), [(0.1, "more motion"), (3, "(--minutes)."), (30, "slower video")])
def test_the_advice_after_a_pretraining_without_gain_fits_the_motion(speed, words):
    frame = np.zeros((4, 4, 3), np.uint8)
    assert words in pretraining.advice_for([Sample("pair", frame, frame, np.full((4, 4, 2), speed, np.float32))])
