"""FastFlowNet's refinement head in whole runs: who gets one, that it learns, and that runs resume and repeat."""

from pathlib import Path

import pytest
import torch
import yaml
from noisy import panning, written
from safetensors.torch import load_file

import mdflow
from mdflow.commands import main
from mdflow.networks.checkpoint import digest, read_network, save_network
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.training import loop
from mdflow.training.runs.history import read_metrics
from teachers import load

pytestmark = pytest.mark.slow
SMALL = ["augment.crop=64x64", "score_pairs=1", "never_worse=false", "student_steps=0", "batch_size=1"]


@pytest.fixture(autouse=True)
def clip(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    written(tmp_path / "clip", panning(3, step=3, noise=6, size=(100, 150)))


def distilled(out, *settings, steps=2, **more):
    return mdflow.distill("clip", out, steps=steps, student="ladderflow", settings=[*SMALL, *settings], **more).network


def weights(run):
    return digest(read_network(Path(run, "teacher.safetensors"))[2])


def is_shipped(head):
    return digest(head.state_dict()) == digest(load("fastflownet", "default").refinement.state_dict())


def test_the_teacher_gets_a_head_that_learns_and_the_table_shows_each_gain(capsys):
    distilled("run", init="older")
    teacher = load("fastflownet", "run/teacher.safetensors")
    assert (teacher.head, teacher.fine_iterations) == (True, 0) and not is_shipped(teacher.refinement)
    assert not torch.equal(teacher.decoder2.conv7.weight, load("fastflownet", "older").decoder2.conv7.weight)
    assert "head" in read_metrics(Path("run"))["round1_teacher"][0]
    told = capsys.readouterr().out
    assert all(row in told for row in ("at the chosen size", "with the shipped head", "teacher, --speed fast"))
    assert load_file("run/teacher.safetensors").keys() == ScaledFastFlowNet().state_dict().keys()
    assert main(["distill", "--config", "run/plan.yaml", "-o", "again"]) == 0
    assert weights("again") == weights("run")


def test_the_head_does_not_change_what_the_network_learns():
    learning, frozen = distilled("learning"), distilled("frozen", "teacher_turn.head_rate=0")
    assert is_shipped(frozen.refinement) and not is_shipped(learning.refinement)
    torch.testing.assert_close(*(load_file(f"{run}/teacher.safetensors") for run in ("learning", "frozen")))


def test_a_killed_run_resumes_to_the_same_head(monkeypatch):
    distilled("whole", "checkpoint_every=1", steps=3)
    calls, learn = [], loop.Learning.__call__

    def killed_in_the_third_step(*given):
        calls.append(1)
        if len(calls) == 3:
            raise MemoryError
        return learn(*given)

    monkeypatch.setattr(loop.Learning, "__call__", killed_in_the_third_step)
    with pytest.raises(MemoryError):
        distilled("killed", "checkpoint_every=1", steps=3)
    distilled("killed", "checkpoint_every=1", steps=3, resume=True)
    assert len(calls) == 4 and weights("killed") == weights("whole")


def test_on_clear_video_the_head_learns_only_once_a_resumed_plan_calls_it_noisy():
    assert is_shipped(distilled("run", "teacher_turn.noisy=false", "teacher_turn.camera=turns").refinement)
    plan = yaml.safe_load((file := Path("run/plan.yaml")).read_text())
    plan["turns"][0]["noisy"] = True
    file.write_text(yaml.safe_dump(plan))
    assert not is_shipped(mdflow.distill("clip", "run", steps=4, resume=True).network.refinement)


@pytest.mark.parametrize("setting", ["teacher.options.head=false", "refiner=false"])
def test_one_setting_turns_it_off(setting):
    teacher = distilled("run", setting, steps=1)
    assert (teacher.head, teacher.fine_iterations) == (False, 1)


def test_a_plan_from_before_the_head_repeats_without_it():
    distilled("run", "teacher.options.head=false", steps=1, init="older")
    plan = yaml.safe_load(Path("run/plan.yaml").read_text())
    del plan["turns"][0]["head_rate"], plan["turns"][0]["size"]["head"], plan["settings"]["teacher"]["options"]["head"]
    Path("older.yaml").write_text(yaml.safe_dump(plan))
    assert main(["distill", "--config", "older.yaml", "-o", "again"]) == 0
    assert weights("again") == weights("run")


def test_pretrain_and_the_papers_recipe_give_a_network_without_it_and_say_so(capsys):
    save_network(start := Path("start.safetensors"), load("fastflownet", "older", fine_iterations=0, head=True))
    small = ["augment.crop=64x64", "data.frame=64x64", "batch_size=1", "score_pairs=1", "data.workers=0"]
    mdflow.pretrain("clip", "first", steps=1, init=start, settings=small)
    assert "no longer has the refinement head of its starting weights, and its flow is worse" in capsys.readouterr().out
    distilled("second", *small, steps=1, init=start, recipe="paper")
    assert "The teacher no longer has the refinement head" in capsys.readouterr().out
    assert not any(load("fastflownet", one).head for one in ("first/network.safetensors", "second/teacher.safetensors"))
