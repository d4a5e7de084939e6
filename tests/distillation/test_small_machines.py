"""A GPU whose memory runs out, and a disk with little room."""

import re
from contextlib import closing
from itertools import islice

import numpy as np
import pytest
import torch
from films import write_moving
from planning import plan_of

from mdflow.commands import main
from mdflow.config import DistillConfig
from mdflow.data.sample import Sample
from mdflow.data.split import Division
from mdflow.distillation.renewal import Window
from mdflow.distillation.training_data import Material
from mdflow.labels.cache import LabelCache
from mdflow.training import loop
from mdflow.training.head import example_of
from teachers import load


def out_of_memory(*_):
    raise torch.OutOfMemoryError("CUDA out of memory.")


@pytest.mark.parametrize("verb", ["pretrain --network", "distill --set student_steps=0 --teacher"])
def test_a_run_that_is_out_of_memory_goes_on_by_its_own_advice(verb, tmp_path, monkeypatch, capsys):
    shapes, learn = [], loop.learn

    def learning(learner, step, *rest):
        shapes.append(step.args[-2]["image1"].shape)
        return out_of_memory() if len(shapes) == 2 else learn(learner, step, *rest)

    monkeypatch.setattr(loop, "learn", learning)
    words = (
        f"{verb} ladderflow --data {write_moving(tmp_path / 'clip', count=4, step=3)} -o {tmp_path / 'run'} --steps 2"
    )
    words += " --size 64x128 --batch-size 2 --checkpoint-every 1 --set data.frame=64x128 --set data.workers=0"
    words += " --set score_pairs=1 --set reference_flow=false "
    assert main(words.split()) == 2
    advice = re.search(r"try (--batch-size 1) or (--size 64x64)\. With (--resume)", capsys.readouterr().err)
    assert main((words + " ".join(advice.groups())).split()) == 0
    assert [shape[0] for shape in shapes] == [2, 2, 1]
    assert main([*words.split(), "--resume"]) == 2 and "batch_size 1 -> 2" in capsys.readouterr().err


def test_a_command_that_does_not_train_names_its_own_flags(monkeypatch, capsys):
    monkeypatch.setattr("mdflow.commands.predict.run", out_of_memory)
    assert main(["predict", "clip", "-o", "flow"]) == 2 and "--fit half" in capsys.readouterr().err


@pytest.mark.parametrize(("workers", "room"), [(0, 2e6), (16, 4e6), (16, 20e6)])
def test_labels_and_the_heads_files_stay_within_the_room_on_the_disk(workers, room, tmp_path, monkeypatch):
    monkeypatch.setattr("mdflow.distillation.training_data.room_at", lambda _: int(room))
    frame, flow, mask = np.zeros((60, 100, 3), np.uint8), np.zeros((60, 100, 2), np.float32), np.ones((60, 100), bool)
    pair = Sample("pair", frame, frame, flow12=flow, flow21=flow, valid1=mask, valid2=mask)
    network, cache = load("fastflownet", "older", fine_iterations=0, head=True), LabelCache(tmp_path)
    config = DistillConfig(offline=True, data={"workers": workers}, teacher_turn={"pair_every": 2})
    turn, example, sizes = plan_of(config, ["teacher"])[-1], example_of(network, pair, mask)._asdict(), []
    config = Material(config, [], Division([pair], frozenset(), [], 1), None).within_disk(
        turn, config, network, tmp_path
    )

    def label(place):
        cache.write(f"{place}.head", example)
        return pair

    with closing(Window(config, cache, int, label)) as window:
        for _ in islice(window.keys(turn, 0), 160):
            for coming in window.coming.values():
                coming.result()
            sizes.append(sum(file.stat().st_size for file in tmp_path.iterdir()))
    assert room / 2 < max(sizes) <= room
