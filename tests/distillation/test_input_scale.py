"""What the trainings do with a `shrink` that their start has inherited, and with large frames."""

import json
import math
from pathlib import Path

import numpy as np
import pytest
import torch
from noisy import panning, written

import mdflow
from mdflow.commands import main
from mdflow.config import QuantizeConfig
from mdflow.distillation import session
from mdflow.evaluation.validation import FEWEST_PIXELS
from mdflow.networks.checkpoint import save_network
from mdflow.training.qat import qat_step
from teachers import load

SMALL = ["augment.crop=64x64", "data.frame=64x64", "batch_size=1", "score_pairs=1", "data.workers=0"]


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_pretrain_chooses_again_where_the_inherited_shrink_is_too_much():
    save_network(Path("hd.safetensors"), load("fastflownet", "older", shrink=4))
    written(Path("clip"), panning(3, step=3, size=(128, 192)))
    mdflow.pretrain("clip", "run", steps=1, init="hd.safetensors", settings=SMALL)
    assert load("fastflownet", "run/network.safetensors").shrink == 1


@pytest.mark.parametrize("size", [(128, 192), (600, 640)])
def test_supervise_logs_the_error_of_the_file_that_it_writes(size):
    save_network(Path("hd.safetensors"), load("fastflownet", "older", shrink=2))
    written(Path("set"), frames := panning(2, step=3, size=size))
    mdflow.write_flow("set/0000.flo", truth := np.full((*size, 2), (-3, 0), np.float32))
    settings = " ".join(f"--set {one}" for one in SMALL)
    assert main(f"supervise --init hd.safetensors --data set -o run --steps 1 {settings}".split()) == 0
    logged = json.loads(Path("run/metrics.jsonl").read_bytes().splitlines()[-1])["epe"]
    flow = mdflow.Predictor(load("fastflownet", "run/network.safetensors"))(*frames)
    assert logged == pytest.approx(np.linalg.norm(flow - truth, axis=-1).mean(), rel=0.02)


@pytest.mark.parametrize("resize", [True, False])
def test_qat_does_not_shrink_the_loaders_shrunk_frames_again(resize):
    images = torch.from_numpy(panning(2, size=(128, 128))).permute(0, 3, 1, 2)[:, None] / 255
    config = QuantizeConfig(augment={"crop": (128, 128)}, data={"resize": resize})
    batch = {"corners": torch.zeros(1, 2, dtype=torch.long), "coloured1": images[0], "coloured2": images[1]}
    plain, halving = (load("fastflownet", "older", shrink=shrink).eval() for shrink in (1, 2))
    same, *mixed = (
        qat_step(*both, config, batch)["imitation"].item()
        for both in ((plain, plain), (plain, halving), (halving, plain))
    )
    assert [one == pytest.approx(same) for one in mixed] == [resize, resize] and halving.shrink == 2


def test_a_short_pretraining_validates_on_a_part_of_large_frames_and_stores_the_whole(monkeypatch):
    seen = []
    monkeypatch.setattr(session, "conclude", lambda *given: seen.extend(given[5].pairs))
    written(Path("clip"), panning(2, size=(720, 1280)))
    mdflow.pretrain("clip", "run", steps=1, init="older", settings=[one for one in SMALL if "frame" not in one])
    assert 0.9 * FEWEST_PIXELS < sum(math.prod(pair.image1.shape[:2]) for pair in seen) <= FEWEST_PIXELS
    assert np.load("run/checkpoints/start_held_out.npz")["0_image1"].shape == (720, 1280, 3)
