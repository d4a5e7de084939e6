"""What each combination of flags is resolved to, and that a run stores and follows it."""

from contextlib import nullcontext

import planning
import pytest
import yaml
from films import write_moving
from pretended_gpu import pretended_gpus

from mdflow.commands import main
from mdflow.data.split import Division
from mdflow.distillation.stored_plan import resumed_turns, store_plan
from mdflow.errors import InputError
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.system.settings import dump
from mdflow.training.request import Request
from mdflow.training.runs.folder import RunFolder
from teachers import load

SMALL, LARGE = (192, 256), (256, 320)
# Start, whose labels, rate, crop, exponent, share of plain crops.
STUDENT, TEACHER = ("shipped", "teacher", 1e-4, SMALL, 0.4, 0.5), ("default", "student", 1.5e-4, LARGE, 0.7, 0.25)
NEW, ALONE = ("untrained", "teacher", 1e-3, SMALL, 0.4, 0), ("default", "teacher", *TEACHER[2:])
NEW_RAFT = "untrained", "teacher", 2e-3, SMALL, 0.7, 0.5
TABLE = {
    "": [STUDENT, TEACHER],
    "student.name=RAFT": [STUDENT, TEACHER],
    "student.name=pwcnet": [(*STUDENT[:2], 3e-5, *STUDENT[3:]), TEACHER],
    "student.name=lightflow": [STUDENT, TEACHER],
    "student.name=raft student.options.iterations=8": [STUDENT, TEACHER],
    "student.name=raft student.init=published": [("published", *STUDENT[1:]), TEACHER],
    "never_worse=false": [STUDENT, TEACHER],
    "data.frame=[256,320]": [STUDENT, TEACHER],
    "loss.smooth1=2": [STUDENT, TEACHER],
    "student_steps=0": [TEACHER],
    "teacher_steps=0": [STUDENT],
    "student.name=raft student.init=untrained": [NEW_RAFT, ALONE],
    "student.name=raft student.init=untrained never_worse=false": [NEW_RAFT, ALONE],
    "student.name=raft student.options.context_norm=instance": [NEW_RAFT, ALONE],
    "student.name=pwcnet student.options.normalize=false": [NEW, ALONE],
    "student.name=lightflow student.options.div_flow=5": [NEW, ALONE],
    "student.name=raft augment.flip_vertical=0": [STUDENT, TEACHER],
    "student_turn.optimiser.learning_rate=2e-5": [(*STUDENT[:2], 2e-5, *STUDENT[3:]), TEACHER],
    "student_turn.rate_share=0.5": [(*STUDENT[:2], 5e-4, *STUDENT[3:]), TEACHER],
    "teacher_turn.augment.crop=64x128 teacher_turn.plain=1": [STUDENT, (*TEACHER[:3], (64, 128), 0.7, 1)],
    "teacher_turn.labels=teacher": [STUDENT, ALONE],
    "supervised.exponent=0.7": [(*STUDENT[:4], 0.7, 0.5), TEACHER],
    "augment.crop=192x256": [STUDENT, (*TEACHER[:3], SMALL, 0.7, 0.25)],
    "teacher.name=ladderflow": [STUDENT, ("shipped", "student", 3e-4, SMALL, 0.4, 0.125)],
    "teacher.init=untrained": [("shipped", "student", *STUDENT[2:]), ("untrained", "student", 2e-3, SMALL, 0.7, 0.5)],
    "label_folder=flow": [("default", "files", *TEACHER[2:])],
    "student.name=raft offline=false": [
        ("untrained", "teacher", 4e-4, SMALL, 1, 0),
        ("default", "student", 4e-5, SMALL, 1, 0),
    ],
}

REPEATED = [
    "minutes=10 rounds=2 teacher_turn.share=0.7",
    "teacher.name=ladderflow",
    "optimiser.learning_rate=5e-3 confidence.quantile=none",
    "batch_size=2",
    "student.name=raft student_turn.iterations=6 student_turn.augment.crop=64x64 seed=3",
    "student.name=raft offline=false",
    "label_folder=flow",
    "student.init=untrained",
    "teacher.name=ladderflow student.init=teacher",
]


def planned(settings="", **asked):
    return planning.planned(Request({}, overrides=settings.split(), **asked))


@pytest.mark.parametrize("settings", TABLE)
def test_a_setting_changes_what_it_names_and_nothing_else(settings):
    config, turns = planned(settings)
    for turn, row in zip(turns, TABLE[settings], strict=True):
        own = turn.config(config)
        found = own.optimiser.learning_rate, own.augment.crop, own.supervised.exponent
        assert (turn.start, turn.labels, *found, turn.plain) == row
        assert (own.confidence.occlusion, own.confidence.quantile) == (True, 0.9)
        assert turn.photometric == ("loss" in turn.settings) == (turn.role == "teacher")


@pytest.mark.parametrize("settings", REPEATED)
def test_a_runs_config_gives_its_plan_again(settings, tmp_path):
    config, turns = planned(settings)
    (tmp_path / "config.yaml").write_text(dump(config))
    assert planned(file=tmp_path / "config.yaml") == (config, turns)


@pytest.mark.parametrize(("network", "share"), [(load, 0.1), (create, 1)])
def test_weights_from_a_file_are_only_fine_tuned_if_they_are_well_ahead_of_dis(network, share, tmp_path, monkeypatch):
    monkeypatch.setattr("mdflow.training.start.is_near_shipped", lambda _: False)
    (mine := network("ladderflow"))._fine_tuned = False
    save_network(file := tmp_path / "mine.safetensors", mine)
    assert planned(f"teacher.name=ladderflow teacher.init={file} never_worse=false")[1][1].rate_share == share


@pytest.mark.parametrize(
    ("network", "says", "rate"), [(create, True, 3e-5), (load, False, 3e-5), (create, False, 1e-3)]
)
def test_a_file_says_that_it_was_fine_tuned_and_an_older_one_shows_it(network, says, rate, tmp_path):
    (mine := network("pwcnet"))._fine_tuned = says
    save_network(file := tmp_path / "student.safetensors", mine)
    assert planned(f"student.name=pwcnet student.init={file}")[1][0].values()["optimiser.learning_rate"] == rate


def stored(settings, run, edit=lambda plan: None):
    config, turns = planned(settings)
    with RunFolder(run) as folder:
        store_plan(folder, config, turns, Division([], frozenset(), [], 0))
    edit(plan := yaml.safe_load((file := run / "plan.yaml").read_text()))
    file.write_text(yaml.safe_dump(plan))
    return file


@pytest.mark.parametrize("settings", REPEATED)
def test_a_runs_plan_gives_its_turns_and_settings_again(settings, tmp_path):
    (_, turns), (again, repeated) = planned(settings), planned(file=(file := stored(settings, tmp_path)))
    assert repeated == turns
    with RunFolder(tmp_path / "again") as folder:
        store_plan(folder, again, turns, Division([], frozenset(), [], 0))
    assert yaml.safe_load((folder.path / "plan.yaml").read_text()) == yaml.safe_load(file.read_text())


def test_an_edited_plan_does_what_it_says_and_what_is_typed_beside_it_wins(tmp_path):
    def edit(plan):
        del plan["turns"][2]
        plan["turns"][2] |= {"steps": 7, "plain": 1, "size": {"shrink": 2}}
        plan["turns"][2]["settings"]["optimiser"]["learning_rate"] = "1e-6"
        plan["settings"]["seed"] = 5

    config, turns = planned(file=(file := stored("rounds=2 steps=20", tmp_path, edit)))
    assert turns[:2] == planned("rounds=2 steps=20")[1][:2] and len(turns) == 3 and config.seed == 5
    assert (turns[2].steps, turns[2].plain, turns[2].options()) == (7, 1, {"shrink": 2})
    assert turns[2].config(config).optimiser.learning_rate == 1e-6
    config, turns = planned("steps=3 batch_size=4 teacher_turn.plain=0 teacher.options.shrink=1", file=file)
    assert [(one.steps, one.settings["batch_size"], one.plain) for one in turns] == [(3, 4, 0.5), (3, 4, 0), (3, 4, 0)]
    assert turns[2].options() == {} and config.teacher.options == {"shrink": 1}


@pytest.mark.parametrize("machine", [nullcontext, pretended_gpus])
def test_a_trained_raft_keeps_its_update_block_and_has_the_same_share_on_every_device(machine):
    with machine():
        trained, new = (
            planned(f"student.name=raft minutes=5 student.init={one}")[1][0] for one in ("auto", "untrained")
        )
    assert (trained.frozen_update, trained.share, new.frozen_update) == (True, 0.12, False)


def test_the_update_block_learns_in_an_older_plan_and_from_random_weights(tmp_path):
    older = stored("student.name=raft", tmp_path, lambda plan: plan["turns"][0].pop("frozen_update"))
    assert not planned(file=older)[1][0].frozen_update
    assert planned(file=(file := stored("student.name=raft", tmp_path)))[1][0].frozen_update
    assert not planned("student.init=untrained", file=file)[1][0].frozen_update


def test_a_run_that_began_without_a_plan_goes_on_with_its_update_block_learning(tmp_path):
    (tmp_path / "checkpoints").mkdir()
    (tmp_path / "checkpoints" / "last_round1_student").touch()
    assert not resumed_turns(tmp_path, planned("student.name=raft")[1])[0].frozen_update


@pytest.mark.parametrize("name", ["raft", "raft_small"])
def test_only_a_new_raft_has_the_matching_loss_and_not_in_an_older_plan(name, tmp_path):
    new = f"student.name={name} student.init=untrained"
    assert [turn.matching for turn in (*planned(new)[1], *planned(f"student.name={name}")[1])] == [1, 0, 0, 0]
    assert not planned(file=stored(new, tmp_path, lambda plan: plan["turns"][0].pop("matching")))[1][0].matching


def test_a_plan_by_the_clock_is_repeated_by_steps(tmp_path):
    config, turns = planned("steps=3", file=stored("minutes=5", tmp_path))
    assert config.minutes is None and [turn.steps for turn in turns] == [3, 3]


@pytest.mark.parametrize("settings", ["student_turn.share=0.25", "teacher_turn.share=75%"])
def test_either_role_can_be_given_its_share(settings):
    assert [turn.share for turn in planned(f"minutes=5 {settings}")[1]] == [0.25, 1]


@pytest.mark.parametrize(
    ("settings", "words"),
    [
        ("student_turn.iteration=3", "student_turn.iteration'.*'iterations'"),
        ("student_turn.loss.census=2", "Unknown setting 'student_turn.loss.census'"),
        ("teacher_turn.plain=2", "'plain' is 2"),
        ("teacher_turn.size.shrink=3", "1, 2 or 4"),
    ],
)
def test_a_wrong_value_of_a_turn_is_named(settings, words):
    with pytest.raises(InputError, match=words):
        planned(settings)


@pytest.mark.parametrize("turns", [None, [], [3], [{"stage": "../x"}]])
def test_what_is_no_plan_is_refused(turns, tmp_path):
    with pytest.raises(InputError, match="is not a plan of distill"):
        planned(file=stored("", tmp_path, lambda plan: plan.update(turns=turns)))


def test_a_dry_run_without_its_video_says_so_and_prints_the_recipes_plan(tmp_path, capsys):
    words, rate = ["distill", "--student", "raft", "--data"], TEACHER[2]
    assert main([*words, str(tmp_path), "-o", str(tmp_path / "run"), "--minutes", "10", "--dry-run"]) == 0
    said = capsys.readouterr()
    assert f"at a rate of {rate}" in said.out.rpartition("fastflownet")[2] and "has not seen the video" in said.err
    assert not (tmp_path / "run").exists()


@pytest.mark.slow
def test_a_resumed_run_follows_its_stored_plan(tmp_path):
    run, frames = tmp_path / "run", write_moving(tmp_path / "frames", count=4, step=3)
    words = f"distill --teacher ladderflow --data {frames} -o {run} --size 64x64 --resume --steps 1".split()
    assert main([*words, "--set", "data.frame=64x64", "--set", "score_pairs=1", "--set", "never_worse=false"]) == 0
    plan = yaml.safe_load((run / "plan.yaml").read_text())
    plan["turns"][1]["settings"]["optimiser"]["learning_rate"] = 0.125  # as if the recipe had changed since
    (run / "plan.yaml").write_text(yaml.safe_dump(plan))
    config, (_, turn) = planned(f"out={run} steps=5", resume=True)
    assert (turn.steps, turn.config(config).optimiser.learning_rate) == (5, 0.125)


@pytest.mark.parametrize("flags", ["", "--dry-run", "--resume", "--config my.yaml"])
def test_a_run_without_a_video_is_refused(flags, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "my.yaml").write_text("steps: 1")
    assert main(f"distill -o run {flags}".split()) == 2
    assert "give --data" in capsys.readouterr().err and not (tmp_path / "run").exists()
