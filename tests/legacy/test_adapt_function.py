"""`adapt` from Python, and what the command hands to it."""

import inspect

import pytest
import torch
import yaml
from films import write_moving
from safetensors.torch import load_file

import mdflow
from mdflow.adaptation import adapt
from mdflow.commands import main
from mdflow.data import open_dataset
from mdflow.errors import InputError
from mdflow.legacy._fine_tuning import _network_stage, _run
from mdflow.training.runs.folder import flat

FEW = {"score_pairs": 1, "data": {"workers": 0}, "scenes": 0, "speeds": 0, "close": 0}


@pytest.fixture
def frames(tmp_path):
    return write_moving(tmp_path / "frames", count=3, step=3)


@pytest.fixture
def asked(tmp_path, frames, monkeypatch):
    """The config and the plan that the command begins to train with."""

    class Begun(Exception):
        pass

    def learn(config, network, data, plan, speed):
        raise Begun(config, plan)

    def by(*flags):
        with pytest.raises(Begun) as begun:
            main(["adapt", str(frames), "-o", str(tmp_path / "run"), "--network", "fastflownet", *flags])
        return begun.value.args

    monkeypatch.setattr(_run, "learn", learn)
    return by


def test_the_function_writes_the_weights_that_it_returns(tmp_path, frames, monkeypatch):
    monkeypatch.setattr(_network_stage, "COMMITTEE", {"dis": {}})
    judge = {"scenes": open_dataset("synthetic", length=1, size=(64, 64), texture_count=2)}
    settings = FEW | {"supervised.gamma": 0.5, "pairs": 1, "steps": 2, "optimiser.learning_rate": 1e-5}
    result = mdflow.adapt(frames, str(tmp_path / "run"), size=(64, 64), judge=judge, settings=settings)
    saved = load_file(tmp_path / "run/network.safetensors")
    assert all(torch.equal(value, saved[name]) for name, value in result.network.state_dict().items())
    assert result.judged["scenes"]["start"]["epe"] < result.judged["scenes"]["zero flow"]["epe"]
    config = yaml.safe_load((tmp_path / "run/footage/config.yaml").read_text())
    assert (config["steps"], config["supervised"]["gamma"], config["optimiser"]["learning_rate"]) == (2, 0.5, 1e-5)
    assert len(list((tmp_path / "run/labels").glob("*.npz"))) == 1


def test_the_name_serves_as_the_function_and_as_the_module_that_it_was():
    from mdflow.adapt import Candidate

    from mdflow import adapt as both

    assert both is mdflow.adapt and both.Candidate is Candidate
    assert inspect.signature(both) == inspect.signature(adapt)
    assert next(iter(inspect.signature(both.adapt).parameters)) == "pretraining"


def test_settings_that_distill_has_too_are_taken(asked):
    (usual, _), (config, _) = asked(), asked("--set", "supervised.gamma=0.125", "--set", "pairs=7")
    before, after = (flat(one.model_dump()) for one in (usual, config))
    assert {key: after[key] for key in after if after[key] != before[key]} == {"supervised.gamma": 0.125, "pairs": 7}


def test_steps_as_a_setting_count_as_the_flag(asked):
    (config, plan), (by_flag, _) = asked("--set", "steps=1e1"), asked("--steps", "10")
    assert config == by_flag and config.steps == 10 and plan.minutes is None


@pytest.mark.parametrize(("flags", "said"), [(["--minutes", "1"], True), ([], False), (["--steps", "2"], False)])
def test_too_few_minutes_are_said_first(asked, capsys, flags, said):
    asked(*flags)
    assert ("The least is pseudo-labels for 8 pairs, 50 steps" in capsys.readouterr().out.splitlines()[1]) == said


def test_minutes_as_a_setting_do_not_lead_to_another_way_of_training(tmp_path, frames, capsys):
    assert (
        main(["adapt", str(frames), "-o", str(tmp_path / "run"), "--network", "fastflownet", "--set", "minutes=1"]) == 2
    )
    assert "Unknown setting 'minutes'" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"minutes": 0}, "is no number of minutes"),
        ({"steps": 1}, "expected at least 2"),
        ({"settings": {"steps": 1}}, "expected at least 2"),
        ({"settings": {"anchor": 1}}, "Unknown setting 'anchor'"),
        ({"settings": ["out=x"]}, "leave out --set out"),
        ({"init": "untrained"}, "mdflow pretrain"),
        ({"speed": "quick"}, "Unknown preset"),
        ({"sources": []}, "No sources"),
    ],
)
def test_what_cannot_be_used_is_refused_before_anything_is_written(tmp_path, frames, given, words):
    with pytest.raises(InputError, match=words):
        adapt(**{"sources": frames, "out": tmp_path / "run"} | given)
    assert not (tmp_path / "run").exists()
