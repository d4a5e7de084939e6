"""Recipes of shipped weights: those in configs/shipped/ are valid, and a tiny one runs, stops and goes on."""

import sys
from pathlib import Path

import pytest
import torch
import yaml

from mdflow.data import DATASETS
from mdflow.networks import create
from mdflow.networks.checkpoint import load_network, save_network
from mdflow.networks.head import HEAD
from scripts.make_weights import borrow_encoder, recipes
from teachers import load
from teachers.recognise import MOTION, error_of

ROOT = Path(__file__).parents[2]
TINY = {
    "network": "fastflownet",
    "textures": ["room.mp4"],
    "shared": {
        "steps": 1,
        "batch_size": 1,
        "score_pairs": 1,
        "augment.crop": [64, 64],
        "data.frame": [64, 64],
        "data.workers": 0,
        "data.synthetic.length": 2,
        "data.synthetic.size": [64, 64],
        "data.synthetic.texture_count": 4,
    },
    "stages": {
        "first": {"seed": 1},
        "second": {"seed": 2, "verb": "pretrain"},
        "result": {"mean": ["first", "first", "second"], "options": {"fine_iterations": 1}},
    },
}


@pytest.fixture
def make(monkeypatch):
    """Call the script as a user does; its exit status."""
    monkeypatch.setitem(DATASETS, "scenes", None)  # so that the script's entry is removed afterwards

    def call(recipe, *flags):
        monkeypatch.setattr(sys, "argv", ["make_weights.py", str(recipe), *map(str, flags)])
        return recipes.main()

    return call


@pytest.mark.parametrize("name", ["older_fastflownet", "ladderflow", "raft_small"])
def test_a_shipped_recipe_is_valid_and_ends_with_its_network(name, make, capsys):
    assert make(ROOT / "configs" / "shipped" / f"{name}.yaml", "--dry-run", "--out", "OUT") == 0
    commands = capsys.readouterr().out.splitlines()
    assert f"--set network.name={name.removeprefix('older_')}" in commands[1]
    assert "OUT/stage1/network.safetensors" in commands[2]
    assert commands[-1].endswith(f"-o OUT/{name}.safetensors")


@pytest.fixture
def train_briefly(make, tmp_path, monkeypatch):
    """The network of a shipped recipe of one stage after two steps, with few textures from one clip."""
    monkeypatch.chdir(ROOT)

    def call(name, *settings):
        text = (ROOT / "configs" / "shipped" / f"{name}.yaml").read_text(encoding="utf-8")
        recipe = yaml.safe_load(text) | {"textures": ["room.mp4"]}
        (stage,) = recipe["stages"].values()
        for key in "data.sources", "data.held_out":
            stage[key] = [f"{source}&texture_count=4&length=8" for source in stage[key]]
        (tmp_path / "recipe.yaml").write_text(yaml.safe_dump(recipe))
        flags = (f"--set={one}" for one in ("steps=2", "batch_size=1", "score_pairs=1", *settings))
        assert make(tmp_path / "recipe.yaml", "-o", tmp_path, "--videos", ROOT / "data", *flags) == 0
        return load_network(tmp_path / name / "network.safetensors")

    return call


def changed_tensors(start, trained):
    before, after = start.state_dict(), trained.state_dict()
    assert before.keys() == after.keys() and start.options == trained.options
    return [key for key in before if not torch.equal(before[key], after[key])]


@pytest.mark.slow
def test_rafts_recipe_goes_on_from_the_kept_state_and_leaves_its_statistics(train_briefly):
    start = load_network(ROOT / "scripts" / "make_weights" / "raft_in_training.safetensors")
    trained = train_briefly("raft", "data.workers=0")
    changed = changed_tensors(start, trained)
    assert {key.partition(".")[0] for key in changed} == {"features", "context", "update", "upsampling"}
    assert not [key for key in changed if "running" in key] and error_of(trained) < MOTION / 10


@pytest.mark.slow
def test_the_defaults_recipe_trains_each_decoder_with_a_worker_and_leaves_the_head(train_briefly):
    start, trained = load("fastflownet"), train_briefly("fastflownet_default", "data.workers=1")
    parts = {key.partition(".")[0] for key in changed_tensors(start, trained)}
    assert {"pconv1_1", *(f"decoder{level}" for level in range(2, 7))} <= parts
    assert trained.head and HEAD not in parts and error_of(trained) < MOTION / 10


def test_settings_of_the_command_win_over_the_recipe(make, capsys):
    flags = "--dry-run", "--only", "stage3", "--set", "seed=7", "--set", "network.init=shipped"
    assert make(ROOT / "configs" / "shipped" / "ladderflow.yaml", *flags) == 0
    words = capsys.readouterr().out.split()
    assert {"seed=7", "network.init=shipped"} < set(words) and "seed=3" not in words


def test_a_recipe_runs_and_skips_what_is_finished(tmp_path, make, capsys):
    recipe = tmp_path / "tiny.yaml"
    recipe.write_text(yaml.safe_dump(TINY, sort_keys=False))
    flags = ["--out", tmp_path / "out", "--videos", ROOT / "data"]
    assert make(recipe, *flags, "--only", "textures", "first") == 0
    assert len(list((tmp_path / "out" / "textures").glob("room_*.png"))) == 16
    assert not (tmp_path / "out" / "second").exists()
    assert make(recipe, *flags) == 0
    assert "first is finished" in capsys.readouterr().out
    first, second = (load_network(tmp_path / "out" / name / "network.safetensors") for name in ("first", "second"))
    result = load_network(tmp_path / "out" / "result.safetensors")
    assert result.fine_iterations == 1
    expected = (2 * first.pconv1_1[0].weight + second.pconv1_1[0].weight) / 3
    torch.testing.assert_close(result.pconv1_1[0].weight, expected, atol=1e-3, rtol=1e-3)


@pytest.mark.parametrize(
    ("change", "sentence"),
    [
        ({"shared": {"stepps": 3}}, "Unknown setting 'stepps'"),
        ({"stages": {"one": {"network.init": "zero"}}}, "'zero' is no earlier stage"),
        ({"textures": ["none.mp4"]}, "none.mp4 do not exist"),
        ({"stages": {"one": {"network.init": "no/file.safetensors"}}}, "is no earlier stage and no file"),
    ],
)
def test_a_wrong_recipe_ends_before_anything_is_trained(tmp_path, make, capsys, change, sentence):
    recipe = tmp_path / "wrong.yaml"
    recipe.write_text(yaml.safe_dump(TINY | change, sort_keys=False))
    assert make(recipe, "--out", tmp_path / "out", "--videos", ROOT / "data") == 2
    assert sentence in capsys.readouterr().err
    assert not (tmp_path / "out").exists()


def test_a_stage_can_borrow_the_encoder_of_fastflownet(tmp_path, monkeypatch):

    save_network(tmp_path / "before.safetensors", create("ladderflow"))
    borrow_encoder.main([str(tmp_path / "before.safetensors"), "-o", str(tmp_path / "after.safetensors")])
    before, after = (load_network(tmp_path / f"{name}.safetensors") for name in ("before", "after"))
    torch.testing.assert_close(after.context[0].weight, load("fastflownet", "older").rconv3[0].weight)
    torch.testing.assert_close(after.motion1[0].weight, before.motion1[0].weight)
