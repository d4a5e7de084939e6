"""The configs in configs/label_free, in a copy of the project that has no weights at all."""

import json
import os
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
import torch
from noisy import panning, written
from toy import Translation

from mdflow.config import AugmentConfig, DistillConfig
from mdflow.data.augment.copy_paste import outlines
from mdflow.data.sample import Sample
from mdflow.distillation.validation.classical import ByClassicalReference
from mdflow.errors import InputError
from mdflow.networks import create
from mdflow.networks.checkpoint import read_network
from mdflow.system.settings import build
from mdflow.training.head import camera_example
from mdflow.training.new_head import add_new_head, has_new_head, views_of

ROOT = Path(__file__).parents[2]
SHORT = "--data clip --steps 2 --size 64x64 --set score_pairs=1"
FIRST = f"pretrain --config configs/label_free/pretrain.yaml {SHORT}"
SECOND = f"distill --config configs/label_free/distill.yaml {SHORT}"
COMMANDS = {
    "first": f"{FIRST} -o runs/first",
    "idle": f"{FIRST} --set optimiser.learning_rate=1e-9 -o runs/idle",
    "second": f"{SECOND} -o runs/second",
    "again": "distill --config runs/second/plan.yaml -o runs/again",
    "resumed": "distill --resume -o runs/again",
    "harmed": f"{SECOND} --set teacher_turn.optimiser.learning_rate=0.1 -o runs/harmed",
    "predict": "predict clip --checkpoint runs/second/teacher.safetensors -o runs/flow",
}
PROGRAM = """
import contextlib, json, pathlib, sys
import mdflow, teachers
from mdflow.commands import main
assert all(pathlib.Path(one.__file__).resolve().is_relative_to(pathlib.Path.cwd()) for one in (mdflow, teachers))
for name, command in json.loads(sys.argv[1]).items():
    with open(name + ".txt", "w", encoding="utf-8") as said, contextlib.redirect_stdout(said):
        assert main(command.split()) == 0, command
"""


@pytest.mark.slow
def test_both_configs_train_a_network_with_a_head_that_predicts(tmp_path):
    for part in ("mdflow", "teachers", "configs", "core"):
        shutil.copytree(ROOT / part, tmp_path / part, ignore=shutil.ignore_patterns("weights", "*.safetensors"))
    written(tmp_path / "clip", panning(6, step=3, noise=2))
    words, env = [sys.executable, "-c", PROGRAM, json.dumps(COMMANDS)], os.environ | {"PYTHONPATH": str(tmp_path)}
    ended = subprocess.run(words, cwd=tmp_path, env=env, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stderr
    said = {name: (tmp_path / f"{name}.txt").read_text(encoding="utf-8") for name in COMMANDS}

    assert "with the untrained head" in said["second"] and "through a plain variational step" in said["second"]
    assert not any(word in said[name] for name in ("first", "second") for word in ("shipped", "preset", "student"))
    (_, options, weights), (_, _, again) = (
        read_network(tmp_path / "runs" / name / "teacher.safetensors") for name in ("second", "again")
    )
    assert options["head"] and weights["refinement.steps.3.last.weight"].any()
    assert all(torch.equal(one, again[key]) for key, one in weights.items())
    assert "no clear gain" in said["harmed"]
    assert "gained nothing" in said["idle"] and "gained nothing" not in said["second"]


def test_the_classical_reference_is_near_the_truth():
    validation = ByClassicalReference([Sample("", *panning(2, step=3, noise=2))])
    assert [validation.error(Translation(x, 0)) for x in (-3, -1)] == pytest.approx([0, 2], abs=0.1)
    assert validation.finds_motion(Translation(-2, 0)) and not validation.finds_motion(Translation(-0.2, 0))


def test_a_new_head_learns_masked_labels_and_augmented_views(tmp_path):
    pair, network = Sample("", *panning(2)), create("fastflownet", shrink=2)
    add_new_head(network, [pair], seed=0)
    assert has_new_head(network) and not has_new_head(create("fastflownet", head=True))
    kept = np.broadcast_to(np.arange(128) < 64, (64, 128)).copy()
    pair = replace(pair, flow12=np.where(kept[..., None], (-2, 0), 999).astype(np.float32), valid1=kept)
    views = views_of(network, pair, AugmentConfig(), rng := np.random.default_rng(0))
    own = camera_example(network, pair, False, rng)
    assert np.array_equal(own.weight[..., 0] > 0, kept) and len({one.image1.tobytes() for one in views}) == 3
    assert all(0 < np.abs(one.flow12 * one.weight).max() < 500 for one in views)


def test_each_pair_has_its_own_views_but_outlines_are_drawn_once():
    pair = Sample("", *panning(2), np.zeros((64, 128, 2), np.float32))
    network = create("fastflownet", shrink=2, head=True).eval()
    outlines.cache_clear()
    found = [views_of(network, pair, AugmentConfig(), np.random.default_rng(place)) for place in range(3)]
    assert len({view.flow12.tobytes() for views in found for view in views}) == 9
    assert outlines.cache_info().misses == 1


@pytest.mark.parametrize(("typed", "meant"), [("Classical", "classical"), ("no", False), ("1", True)])
def test_the_reference_is_a_word_or_a_truth_value(typed, meant):
    assert build(DistillConfig, overrides=[f"reference_flow={typed}"]).reference_flow == meant


def test_an_unknown_reference_names_the_known_ones():
    with pytest.raises(InputError, match=r"^'reference_flow' is 'dis': it must be true, false or classical$"):
        build(DistillConfig, overrides=["reference_flow=dis"])
