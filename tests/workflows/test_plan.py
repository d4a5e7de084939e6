"""What each combination of flags is resolved to, and that a run stores and follows it."""

import pytest
import yaml
from films import write_moving

from mdflow.commands import main
from mdflow.networks import create
from mdflow.networks.checkpoint import save_network
from mdflow.system.settings import dump
from mdflow.workflows._planning import config_of, turns_of
from mdflow.workflows._request import Request
from teachers import load

SMALL, LARGE = (192, 256), (256, 320)
# Start, whose labels, rate, crop, exponent, share of plain crops.
STUDENT, TEACHER = ("shipped", "teacher", 1e-4, SMALL, 0.4, 0.5), ("shipped", "student", 3e-4, LARGE, 0.7, 0.25)
RAFT = (*STUDENT[:2], 7e-5, SMALL, 0.4, 0.75)
NEW, ALONE = ("untrained", "teacher", 1e-3, SMALL, 0.4, 0), ("shipped", "teacher", *TEACHER[2:])
TABLE = {
    "": [STUDENT, TEACHER],
    "student.name=RAFT": [RAFT, TEACHER],
    "student.name=pwcnet": [(*STUDENT[:2], 3e-5, *STUDENT[3:]), TEACHER],
    "student.name=lightflow": [STUDENT, TEACHER],
    "student.name=raft student.options.iterations=8": [RAFT, TEACHER],
    "student.name=raft student.init=published": [("published", *STUDENT[1:]), TEACHER],
    "never_worse=false": [STUDENT, TEACHER],
    "data.frame=[256,320]": [STUDENT, TEACHER],
    "loss.smooth1=2": [STUDENT, TEACHER],
    "student_steps=0": [TEACHER],
    "teacher_steps=0": [STUDENT],
    "student.name=raft student.init=untrained": [NEW, ALONE],
    "student.name=raft student.init=untrained never_worse=false": [NEW, ALONE],
    "student.name=raft student.options.context_norm=instance": [NEW, ALONE],
    "supervised.exponent=0.7": [(*STUDENT[:4], 0.7, 0.5), TEACHER],
    "augment.crop=192x256": [STUDENT, (*TEACHER[:3], SMALL, 0.7, 0.25)],
    "teacher.name=ladderflow": [STUDENT, ("shipped", "student", 3e-4, SMALL, 0.4, 0.125)],
    "teacher.init=untrained": [("shipped", "student", *STUDENT[2:]), ("untrained", "student", 1e-3, SMALL, 0.4, 0.125)],
    "label_folder=flow": [("shipped", "files", *TEACHER[2:])],
    "student.name=raft offline=false": [
        ("untrained", "teacher", 4e-4, SMALL, 1, 0),
        ("shipped", "student", 4e-4, SMALL, 1, 0),
    ],
}


def planned(settings="", **asked):
    request = Request({}, overrides=settings.split(), **asked)
    config = config_of(request)[1]
    return config, turns_of(config, request)


@pytest.mark.parametrize("settings", TABLE)
def test_a_setting_changes_what_it_names_and_nothing_else(settings):
    config, turns = planned(settings)
    for turn, row in zip(turns, TABLE[settings], strict=True):
        own = turn.config(config)
        found = own.optimiser.learning_rate, own.augment.crop, own.supervised.exponent
        assert (turn.start, turn.labels, *found, turn.plain) == row
        assert (own.confidence.occlusion, own.confidence.quantile) == (True, 0.9)
        assert turn.photometric == ("loss" in turn.settings) == (turn.role == "teacher")


@pytest.mark.parametrize("settings", ["minutes=10", "teacher.name=ladderflow", "optimiser.learning_rate=5e-3"])
def test_a_runs_config_gives_its_plan_again(settings, tmp_path):
    config, turns = planned(settings)
    (tmp_path / "config.yaml").write_text(dump(config))
    assert planned(file=tmp_path / "config.yaml") == (config, turns)


@pytest.mark.parametrize(("network", "share"), [(load, 0.1), (create, 1)])
def test_weights_from_a_file_are_only_fine_tuned_if_they_are_well_ahead_of_dis(network, share, tmp_path):
    save_network(file := tmp_path / "mine.safetensors", network("ladderflow"))
    assert planned(f"teacher.name=ladderflow teacher.init={file} never_worse=false")[1][1].rate_share == share


@pytest.mark.parametrize("words", [["distill", "--student", "raft", "--data"], ["adapt"]])
def test_a_dry_run_prints_the_plan_and_writes_nothing(words, tmp_path, capsys):
    assert main([*words, str(tmp_path), "-o", str(tmp_path / "run"), "--minutes", "10", "--dry-run"]) == 0
    assert f"at a rate of {TEACHER[2]}" in capsys.readouterr().out and not (tmp_path / "run").exists()


@pytest.mark.slow
def test_a_resumed_run_follows_its_stored_plan_and_a_finished_one_without_a_plan_stays(tmp_path, capsys):
    run, frames = tmp_path / "run", write_moving(tmp_path / "frames", count=4, step=3)
    words = f"distill --teacher ladderflow --data {frames} -o {run} --size 64x64 --resume --steps 1".split()
    assert main([*words, "--set", "data.frame=64x64", "--set", "score_pairs=1", "--set", "never_worse=false"]) == 0
    plan = yaml.safe_load((run / "plan.yaml").read_text())
    plan["turns"][1]["settings"]["optimiser"]["learning_rate"] = 0.125  # as if the recipe had changed since
    (run / "plan.yaml").write_text(yaml.safe_dump(plan))
    config, (_, turn) = planned(f"out={run} steps=5", resume=True)
    assert (turn.steps, turn.config(config).optimiser.learning_rate) == (5, 0.125)

    for file in [run / "plan.yaml", *run.glob("checkpoints/last_round1_teacher*")]:  # a release left this turn out
        file.unlink()
    before = {file: file.read_bytes() for file in run.rglob("*") if file.is_file()}
    assert main(words) == 0 and "is finished" in capsys.readouterr().out
    assert before == {file: file.read_bytes() for file in run.rglob("*") if file.is_file()}
    assert main([*words, "--steps", "2"]) == 0 and "round1_teacher: 2 steps" in capsys.readouterr().out
