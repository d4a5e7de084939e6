"""A student that is better than its corrected flow passes its own flow on, and validates."""

import numpy as np
import pytest
import torch
import torch.nn.functional as F
import yaml
from toy import Translation

import mdflow
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Sample
from mdflow.distillation import labelling, own_flow
from mdflow.distillation.validation.by_student import ByStudent
from mdflow.inference.at_speed import AtSpeed
from mdflow.inference.images import image_tensor
from mdflow.labels.sources import OwnFlow
from mdflow.networks.network import FlowNetwork
from mdflow.ops.arrays import length, stays_inside
from mdflow.ops.geometry import resize_flow
from teachers import load

pytestmark = pytest.mark.slow
VIDEO = Synthetic(1, (144, 256), (20, 20), seed=3, frames=5, camera=0, texture_count=4)


class Truthful(FlowNetwork):
    """Gives the true flow of the pair that it knows and that looks most alike."""

    stride, name, options = 1, "truthful", {}

    def __init__(self):
        super().__init__()
        self.weight, self.known = torch.nn.Parameter(torch.zeros(())), []

    def learn(self, pairs):
        for pair in (pairs[index] for index in range(len(pairs))):
            one, two = image_tensor(pair.image1), image_tensor(pair.image2)
            for images, flow in ((one, two), pair.flow12), ((two, one), pair.flow21):
                self.known += [(thumbnail(*images), torch.from_numpy(flow).permute(2, 0, 1)[None])]
        return pairs

    def encode(self, image1, image2):
        return [image1], [image2]

    def estimate(self, features1, features2):
        seen = thumbnail(features1[0], features2[0])
        flows = [min(self.known, key=lambda known: (known[0] - one).abs().sum())[1] for one in seen]
        return [torch.cat([resize_flow(flow, features1[0].shape[2:]) for flow in flows]) + 0 * self.weight]


def thumbnail(*images):
    return F.adaptive_avg_pool2d(torch.cat(images, 1), 16)


@pytest.fixture
def truthful(monkeypatch):
    student, like = Truthful(), own_flow.rendered_like
    student.learn(VIDEO)
    monkeypatch.setattr("mdflow.distillation.run.rendered_like", lambda *given: student.learn(like(*given)))
    return student


def distilled(tmp_path, student, *settings):
    if not (clip := tmp_path / "clip").exists():
        clip.mkdir()
        for number, image in enumerate([VIDEO[0].image1, *(VIDEO[index].image2 for index in range(4))]):
            mdflow.write_image(clip / f"{number}.png", image)
    settings = ["score_pairs=1", "data.workers=0", "augment.crop=64x64", "teacher_turn.rendered=0", *settings]
    trained = mdflow.distill(clip, tmp_path / "run", steps=2, student=student, settings=settings, overwrite=True)
    return trained, yaml.safe_load((tmp_path / "run" / "plan.yaml").read_text())


def test_the_truth_reaches_the_pool_unchanged_and_its_student_takes_no_turn(truthful, tmp_path, monkeypatch, capsys):
    pooled, store = [], labelling.directions_of
    monkeypatch.setattr(labelling, "directions_of", lambda *given: pooled.append(given[0]) or store(*given))
    trained, plan = distilled(tmp_path, truthful)
    assert plan["facts"]["own_flow"] < 0.1 and plan["turns"][1]["corrected"] is False and len(pooled) == 2
    for pair in pooled:
        assert min(length(pair.flow12 - VIDEO[index].flow12).max() for index in range(4)) < 1e-3
        leaves = ~stays_inside(pair.flow12)
        assert 0.3 < pair.valid1[~leaves].mean() < 0.95 and leaves.any() and np.array_equal(pair.added1, leaves)
    assert "round1_student: left out, since the student is ahead of the teacher already." in trained.remarks
    assert "so it is learned as it is; --set teacher_turn.corrected=true changes that." in capsys.readouterr().out


def test_a_weaker_students_flow_is_corrected_unless_the_user_says_otherwise(tmp_path, capsys):
    trained, plan = distilled(tmp_path, Translation(1, 0), "student_steps=0")
    assert plan["facts"]["own_flow"] > 2 and plan["turns"][0]["corrected"] is True
    assert "as they are" not in capsys.readouterr().out and trained.student is not None
    _, plan = distilled(tmp_path, Translation(1, 0), "student_steps=0", "teacher_turn.corrected=false")
    assert "own_flow" not in plan["facts"] and "translation, as they are" in capsys.readouterr().out


def test_the_shipped_student_is_better_corrected():
    scenes = own_flow.rendered_like([VIDEO[0]])
    assert scenes.size == (144, 256) and scenes.motion[0] < length(VIDEO[0].flow12).mean() < scenes.motion[1]
    assert own_flow.own_flow_ratio(load("raft_small", fine_iterations=0, finest_iterations=0), scenes) > 1


def test_validation_scores_the_true_flow_better_than_the_defaults(truthful):
    pairs = [Sample("", VIDEO[index].image1, VIDEO[index].image2) for index in range(2)]
    of_truth, of_default = ByStudent(pairs, truthful).compared(truthful, AtSpeed("balanced"))
    assert of_truth < 1e-3 and of_default > 0.05
    assert np.abs(OwnFlow(truthful)(pairs[1].image1, pairs[1].image2) - VIDEO[1].flow12).max() < 1e-3
