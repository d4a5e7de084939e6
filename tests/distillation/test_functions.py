"""`mdflow.pretrain` and `mdflow.distill`, at a few pixels and steps."""

import inspect
import pickle

import numpy as np
import pytest
import torch
from films import write_moving
from safetensors.torch import load_file

import mdflow
from mdflow.commands import main
from mdflow.config import SuperviseConfig
from mdflow.data.sample import PairList, Sample
from mdflow.evaluation.validation import examiner_of
from mdflow.training.runs.history import read_metrics

pytestmark = pytest.mark.slow

SMALL = ["augment.crop=64x64", "data.frame=64x64", "score_pairs=1"]


class Mine(torch.nn.Conv2d):
    def __init__(self):
        super().__init__(6, 2, 1)
        self.stride = 1

    def forward(self, image1, image2):
        return super().forward(torch.cat([image1, image2], 1))


@pytest.fixture(autouse=True)
def frames(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return write_moving(tmp_path / "frames", count=4, step=3)


def test_the_function_gives_the_scripts_weights_also_in_inference_mode(capsys):
    flags = [word for one in SMALL for word in ("--set", one)]
    assert main(["pretrain", "--network", "ladderflow", "--data", "frames", "--steps", "1", "-o", "one", *flags]) == 0
    assert capsys.readouterr().out.splitlines()[1].startswith("Recipe scratch; on cpu: 1 process(es), batch size 1")
    with torch.inference_mode():
        result = mdflow.pretrain("frames", "other", steps=1, network="ladderflow", settings=SMALL)
    weights = result.network.state_dict()
    assert all(torch.equal(value, weights[name]) for name, value in load_file("one/network.safetensors").items())


def test_modules_learn_in_place_and_go_on_for_more_steps_where_the_frames_have_moved(frames):
    asked = {"teacher": Mine(), "student": Mine(), "settings": [*SMALL, "never_worse=false"], "resume": True}
    mdflow.distill("frames", "run", steps=1, **asked)
    before = asked["teacher"].weight.clone()
    result = mdflow.distill(frames.rename("moved"), "run", steps=3, **asked)
    assert list(read_metrics(result.out)["round1_teacher/held-out"]) == [1, 3]
    assert not torch.equal(asked["teacher"].weight, before)


@pytest.mark.parametrize("role", ["teacher", "student"])
def test_the_network_that_is_named_learns_from_files_beside_the_frames(frames, role, monkeypatch):
    for frame in sorted(frames.iterdir())[:-1]:
        mdflow.write_flow(frame.with_suffix(".flo"), np.full((*mdflow.read_image(frame).shape[:2], 2), [-3, 0]))
    monkeypatch.setattr("mdflow.labels.sources.RefinedFlow.of_all", None)  # no network labels
    result = mdflow.distill(frames, "run", steps=2, labels=frames, settings=SMALL, **{role: Mine()})
    assert [path.stem for path in result.out.glob("*.safetensors")] == [role]
    assert set(read_metrics(result.out)) == {f"round1_{role}", f"round1_{role}/held-out"}


def test_files_that_do_not_fit_are_learned_only_with_the_check_off(frames):
    for frame in sorted(frames.iterdir())[:-1]:
        mdflow.write_flow(frame.with_suffix(".flo"), np.full((*mdflow.read_image(frame).shape[:2], 2), [3, 0]))
    with pytest.raises(mdflow.InputError, match=r"opposite way.*check_labels=false"):
        mdflow.distill(frames, "run", steps=1, labels=frames, settings=SMALL, teacher=Mine())
    settings = [*SMALL, "check_labels=false"]
    assert mdflow.distill(frames, "run", steps=1, labels=frames, settings=settings, teacher=Mine()).network


def test_both_show_their_arguments_and_can_be_sent_to_a_pool():
    for function in (mdflow.pretrain, mdflow.distill):
        assert "recipe" in inspect.signature(function).parameters
        assert pickle.loads(pickle.dumps(function)) is function


@pytest.mark.parametrize(("size", "validated"), [((2160, 3840), (544, 967)), ((436, 1024), (436, 1024))])
def test_large_frames_are_validated_smaller(size, validated):
    image = np.zeros((*size, 3), np.uint8)
    assert examiner_of(PairList([Sample("", image, image)]), SuperviseConfig()).dataset[0].image1.shape[:2] == validated
