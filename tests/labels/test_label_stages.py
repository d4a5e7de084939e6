"""The list of stages: one more acts in training and in validation, and each pair knows its clip."""

import numpy as np
import pytest
from noisy import panning, written

import mdflow
from mdflow.data.sample import Sample
from mdflow.distillation import labelling, method
from mdflow.distillation import run as shared
from mdflow.labels import stages
from mdflow.labels.labels import FORWARD, LabelledPair, Origin


def with_still_corner(pair):
    """A stage as labels/stages.py describes it: the upper left corner is fixed to the camera."""
    for direction, labels in pair.labels.items():
        corner = np.zeros(labels.origin.shape, bool)
        corner[:32, :32] = True
        pair = pair.with_labels(direction, labels.replaced(corner, 0, Origin.CAMERA))
    return pair


def test_a_stage_in_the_list_changes_what_is_learned_and_the_reference(tmp_path, monkeypatch):
    listed, store, settle, learned, references = stages.stages_of, labelling.directions_of, method.validate, [], []
    for user in labelling, shared:
        monkeypatch.setattr(user, "stages_of", lambda *arguments: [with_still_corner, *listed(*arguments)])
    monkeypatch.setattr(labelling, "directions_of", lambda *given: learned.append(given[0]) or store(*given))
    monkeypatch.setattr(
        method, "validate", lambda run, *more: references.extend(run.validation.references) or settle(run, *more)
    )
    clip = written(tmp_path / "clip", panning(6, step=4, noise=2, size=(96, 128)))
    settings = ["student_steps=0", "score_pairs=1", "data.workers=0", "augment.crop=64x64"]
    mdflow.distill(clip, tmp_path / "run", steps=1, teacher="ladderflow", student="ladderflow", settings=settings)
    assert learned and references and all(pair.added1.sum() == pair.added2.sum() == 32 * 32 for pair in learned)
    for pair in *learned, *references:  # the frames speak against that label, and the mask leaves it
        assert pair.known1[:32, :32].all() and not pair.flow12[:32, :32].any()
        assert np.median(pair.flow12, (0, 1)) == pytest.approx([-4, 0], abs=0.3)


def test_a_pair_knows_its_clip(tmp_path):
    for name in "ab":
        written(tmp_path / name, panning(3, step=4, noise=2))
    assert [LabelledPair.of(pair).clip for pair in mdflow.open_dataset(tmp_path)] == list("aabb")


def test_what_a_source_does_not_know_has_no_label():
    image, valid = np.zeros((1, 2, 3), np.uint8), np.array([[True, False]])
    pair = LabelledPair.of(Sample("", image, image, np.ones((1, 2, 2), np.float32), valid))
    assert pair.labels[FORWARD].origin.tolist() == [[Origin.PAIR, Origin.NONE]] and list(pair.labels) == [FORWARD]
