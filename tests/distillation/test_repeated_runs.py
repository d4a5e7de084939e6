"""Runs that are repeated, resumed for longer, or short of room."""

import numpy as np
import pytest
import torch
import yaml
from noisy import panning, written
from safetensors.torch import load_file
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator
from toy import Pairs

import mdflow
from mdflow.commands import main
from mdflow.data.batches import scaled
from mdflow.data.split import LARGEST, bounded
from mdflow.distillation import labelling
from mdflow.labels.entries import PAIR_BYTES
from mdflow.training.runs.folder import RunFolder
from mdflow.training.runs.history import read_metrics
from teachers import load

pytestmark = pytest.mark.slow
SMALL = ["augment.crop=64x64", "score_pairs=1", "optimiser.ema=0"]


class Scripted(torch.nn.Module):
    """After each step its flow is the next of a list; the clip's is -3."""

    stride = 1

    def __init__(self, *flows):
        super().__init__()
        self.flows, self.weight = flows, torch.nn.Parameter(torch.ones(()))
        self.register_buffer("steps", torch.tensor(0))

    def forward(self, image1, _):
        flow = 0 * self.weight * image1[:, :2] + torch.tensor([self.flows[self.steps], 0]).view(2, 1, 1)
        if flow.requires_grad:
            flow.register_hook(lambda gradient: (self.steps.add_(1), gradient)[1])
        return flow


@pytest.fixture(autouse=True)
def clip(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    written(tmp_path / "clip", panning(8, step=3))


def learned_steps(flows, steps, *settings):
    settings = [*SMALL, "student_steps=0", *settings]
    mdflow.distill("clip", "run", steps=steps, teacher=Scripted(*flows), student="dis", settings=settings, resume=True)
    return load_file("run/teacher.safetensors")["steps"]


def test_a_longer_run_replaces_its_result_only_by_a_better_one():
    flows = 0, -2, 5, -1, -3
    assert learned_steps(flows, 1) == 1
    assert [learned_steps(flows, steps) for steps in (2, 3, 4)] == [1, 1, 4]


def test_added_steps_of_all_rounds_reach_the_result():
    assert [learned_steps([0] * 9, steps, "rounds=2", "never_worse=false") for steps in (1, 3, 3, 4)] == [2, 6, 6, 8]


def test_a_longer_pretraining_names_its_earlier_result(capsys):
    for steps in (1, 2):
        mdflow.pretrain("clip", "run", steps=steps, network="ladderflow", settings=SMALL, resume=True)
        if steps == 1:
            first = load_file("run/network.safetensors")
    assert "earlier1_network.safetensors" in capsys.readouterr().out
    torch.testing.assert_close(load_file("run/checkpoints/earlier1_network.safetensors"), first)


def test_pretraining_does_not_learn_from_what_validates(monkeypatch):
    seen = []
    monkeypatch.setattr("mdflow.training.pretrain.run", lambda *given: seen.extend(given[2:4]))
    mdflow.pretrain("clip", "run", steps=1, network="ladderflow", settings=SMALL)
    frames = [{one.tobytes() for n in range(len(part)) for one in (part[n].image1, part[n].image2)} for part in seen]
    assert all(frames) and frames[0].isdisjoint(frames[1])


def test_the_pool_fits_the_memory_and_can_be_made_smaller_on_resuming(monkeypatch, capsys):
    pair_bytes = PAIR_BYTES * panning(1)[0, ..., 0].size
    monkeypatch.setattr("mdflow.training.pool_size.pool_bytes", lambda _: pair_bytes)
    with pytest.raises(mdflow.InputError, match="MB for the training pairs, and a process needs"):
        learned_steps([0], 1)
    monkeypatch.setattr("mdflow.training.pool_size.pool_bytes", lambda _: 3 * pair_bytes)
    assert learned_steps([0, -1], 1) == 1 and "up to 3 pair(s), which is all that fit" in capsys.readouterr().out
    assert learned_steps([0, -1, -2], 2, "pairs=2", "renew=true") == 2


def test_tensorboard_forgets_the_steps_that_a_stage_takes_again(tmp_path):
    for stage, start in (("one", 0), ("two", 0), ("two", 2)):
        with RunFolder(tmp_path) as folder:
            folder.forget(stage, start)
            for step in range(start, 4):
                folder.log(stage, step, {"loss": 1})
                folder.log(f"{stage}/held-out", step + 1, {"score": 1})
    events = EventAccumulator(str(tmp_path)).Reload()
    steps = [sorted(one.step for one in events.Scalars(tag)) for tag in ("one/loss", "two/loss", "two/held-out/score")]
    assert steps == [[0, 1, 2, 3], [0, 1, 2, 3], [1, 2, 3, 4]]


@pytest.mark.parametrize("refiner", [True, False])
def test_pairs_are_labelled_and_validated_at_the_videos_size_whatever_the_frame(refiner, tmp_path, monkeypatch):
    written(tmp_path / "square", panning(3, step=8, noise=3, size=(192, 192)))
    shapes, store = set(), labelling.directions_of
    monkeypatch.setattr(labelling, "directions_of", lambda *given: shapes.add(given[0].flow12.shape) or store(*given))
    settings = [*SMALL, "data.frame=[64,64]", f"refiner={refiner}", "teacher.options.head=false"]
    mdflow.distill("square", "run", steps=1, student="ladderflow", settings=settings)
    assert np.load("run/checkpoints/start_held_out.npz")["0_image1"].shape == (192, 192, 3)
    assert shapes == {(192, 192, 2)}


def test_a_run_validates_on_the_real_frames_and_its_plan_repeats_it(tmp_path, capsys):
    written(tmp_path / "noisy", panning(3, step=8, noise=30, size=(520, 650)))
    settings = ["augment.crop=64x64", "score_pairs=1", "never_worse=false", "batch_size=2"]
    teacher = mdflow.distill("noisy", "run", steps=1, student="ladderflow", settings=settings).network
    size = yaml.safe_load((tmp_path / "run/plan.yaml").read_text())["turns"][1]["size"]
    assert size["shrink"] == teacher.shrink == load("fastflownet", "run/teacher.safetensors").shrink == 2
    assert np.load("run/checkpoints/start_held_out.npz")["0_image1"].shape == (520, 650, 3)
    told = capsys.readouterr().out
    assert all(row in told for row in ("teacher at the start", "teacher, --speed best", "--speed fast"))
    assert main(["distill", "--config", "run/plan.yaml", "-o", "again"]) == 0
    for file in ("teacher.safetensors", "student.safetensors"):
        torch.testing.assert_close(load_file(f"again/{file}"), load_file(f"run/{file}"), atol=0, rtol=0)


def test_of_a_huge_frame_a_part_is_validated_at_its_own_scale():
    part = bounded(scaled(Pairs()[0], 2160, 3840))
    assert 0.99 * LARGEST < part.flow12[..., 0].size <= LARGEST and (part.flow12[..., 0] == 120).all()


def test_level_weights_of_three_iterations_train_raft_on_a_cpu():
    settings = [*SMALL, "supervised.level_weights=[0.5,0.7,1]"]
    run = mdflow.distill("clip", "run", steps=1, student="raft", settings=settings, device="cpu").out
    assert {"round1_student", "round1_teacher"} <= set(read_metrics(run))


def test_the_papers_recipe_keeps_a_trained_rafts_statistics():
    settings = [*SMALL, "teacher_steps=0", "never_worse=false", "data.frame=64x64", "data.workers=0", "batch_size=1"]
    asked = {"student": "raft", "student_init": "shipped", "recipe": "paper", "settings": settings}
    after = mdflow.distill("clip", "run", steps=1, **asked).student.state_dict()
    changed = [key for key, value in load("raft").state_dict().items() if not torch.equal(value, after[key])]
    assert changed and not [key for key in changed if "running" in key]
