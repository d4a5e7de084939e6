"""A GPU whose memory runs out."""

import re

import pytest
import torch
from films import write_moving

from mdflow.commands import main
from mdflow.training import loop


def out_of_memory(*_):
    raise torch.OutOfMemoryError("CUDA out of memory.")


@pytest.mark.parametrize("verb", ["pretrain --network", "distill --set student_steps=0 --teacher"])
def test_a_run_that_is_out_of_memory_goes_on_by_its_own_advice(verb, tmp_path, monkeypatch, capsys):
    shapes, learn = [], loop.Learning.__call__

    def learning(self, batch, progress):
        shapes.append(batch["image1"].shape)
        return out_of_memory() if len(shapes) == 2 else learn(self, batch, progress)

    monkeypatch.setattr(loop.Learning, "__call__", learning)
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
