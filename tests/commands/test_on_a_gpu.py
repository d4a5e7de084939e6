"""Every command that takes a device, on a pretended one: the second GPU, so that "cuda" alone is found out too."""

import argparse
import importlib

import numpy as np
import pytest
import torch
from films import write_moving
from pretended_gpu import pretended_gpus

from mdflow.commands import VERBS, main
from mdflow.data.io import read_flow

pytestmark = pytest.mark.filterwarnings("ignore:.*(CUDA|cuda|pin_memory)")
FEW = "--size 64x64 --set score_pairs=1 --set data.workers=0"
SCENES = "--set data.synthetic.size=[64,64] --set data.synthetic.length=2 --set data.synthetic.texture_count=2"
COMMANDS = {
    "predict": "frames -o out --speed balanced --network ladderflow --both --confidence",
    "predict unreviewed": "frames -o out --no-review --speed fast",
    "evaluate": "--speed fast --network ladderflow --data synthetic?length=1&size=[64,64]&texture_count=2",
    "evaluate without labels": "--network ladderflow --data frames",
    "supervise": f"--network ladderflow -o run --steps 1 {FEW} {SCENES} --batch-size 1",
    "pretrain": f"--network fastflownet --data frames -o run --steps 2 --set self_from=0 {FEW} {SCENES} --batch-size 1",
    "distill": f"--teacher ladderflow --student ladderflow --data frames -o run {FEW} {SCENES} --batch-size 1 "
    "--set student_steps=1 --set teacher_steps=1",
    "quantize": f"--network ladderflow --stage qat --data frames -o run --steps 1 {FEW} {SCENES} --batch-size 1",
    "demo": "--speed fast --network ladderflow",
}


@pytest.fixture(autouse=True)
def frames(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return write_moving(tmp_path / "frames", count=4, step=3)


def on_the_second_gpu(case: str, *more: str) -> None:
    with pretended_gpus() as gpus:
        assert main([case.split()[0], *COMMANDS[case].split(), "--device", "cuda:1", *more]) == 0
    assert gpus.used == {"cuda:1"}


def test_no_command_with_a_device_is_missing():
    with_device = set()
    for verb in VERBS:
        parser = argparse.ArgumentParser()
        importlib.import_module(f"mdflow.commands.{verb}").add_arguments(parser)
        with_device |= {verb} if "--device" in parser.format_usage() else set()
    assert with_device == {case.split()[0] for case in COMMANDS}


@pytest.mark.parametrize(
    "mistake",
    [
        lambda there: there + torch.ones(2),
        lambda there: there + torch.ones(2, device="cuda"),
        lambda there: there.numpy(),
        lambda there: torch.ones(2)[there.long()],
        lambda there: torch.nn.Linear(2, 2)(there),
        lambda there: torch.rand(2, device=there.device, generator=torch.Generator()),
    ],
)
def test_the_pretended_gpu_refuses_what_cuda_does(mistake):
    with pretended_gpus():
        there = torch.ones(2).to("cuda:1")
        assert (2 * there).cpu().numpy().tolist() == [2, 2]
        with pytest.raises((RuntimeError, TypeError), match="cuda:1"):
            mistake(there)


@pytest.mark.parametrize("case", ["predict", "predict unreviewed"])
def test_the_flow_is_right(case):
    on_the_second_gpu(case)
    assert np.median(read_flow("out/flow/1.flo")[0], axis=(0, 1)) == pytest.approx([-3, 0], abs=0.2)


@pytest.mark.parametrize("case", ["evaluate", "evaluate without labels", "supervise", "pretrain", "distill"])
def test_a_command_runs(case):
    on_the_second_gpu(case)


def test_quantisation_aware_training(monkeypatch):
    monkeypatch.setattr("mdflow.deployment.calibration.distance", lambda *_: 0.0)  # once for each convolution
    assert main(["quantize", *COMMANDS["quantize"].split(), "--stage", "calibration", "--pairs", "1"]) == 0
    on_the_second_gpu("quantize")


def test_the_demo(monkeypatch):
    images = np.zeros((2, 64, 64, 3), np.uint8)
    monkeypatch.setattr(
        "mdflow.commands.demo.serve", lambda desk, *_: [one.both(*images) for one in desk.networks.values()]
    )
    on_the_second_gpu("demo")
