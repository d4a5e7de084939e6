"""The training of the default's fusion, head and last step, cut down to seconds."""

from functools import partial
from pathlib import Path

import numpy as np
import pytest
import torch
from safetensors.numpy import load_file

from mdflow import Predictor, open_dataset
from mdflow.data.augment.head_crops import Example, PooledExample, head_crops
from mdflow.kernels.core_library import has_core
from mdflow.ops.directions import warp
from mdflow.stored.shipped import PRESET_NETWORK, PRESET_STAGES
from scripts.make_weights import train_stages
from scripts.make_weights.stages.head import mirrored
from teachers import load

DATA = Path(__file__).parents[2] / "data"


@pytest.mark.slow
@pytest.mark.skipif(not has_core(), reason="needs a compiler")
def test_each_stage_goes_on_from_its_shipped_weights(tmp_path, monkeypatch):
    monkeypatch.setattr(train_stages, "Scenes", partial(train_stages.Scenes, texture_count=4))
    monkeypatch.setattr("scripts.make_weights.stages.scenes.KINDS", {"noisy": 1, "flight": 1, "dots": 1, "world": 1})
    flags = f"--network {PRESET_NETWORK} --videos {DATA / 'room.mp4'} --pairs 4 --minutes 0.002 0.005 0.005 0.002"
    train_stages.main([str(tmp_path), *flags.split()])
    old, new = (load("fastflownet", file).state_dict() for file in (PRESET_NETWORK, tmp_path / PRESET_NETWORK.name))
    changed = {key: float((old[key] - new[key]).abs().max()) for key in old if not old[key].equal(new[key])}
    assert {key.split(".")[1] for key in changed} == {"steps", "last_step"} and max(changed.values()) < 0.05
    before, after = (load_file(file) for file in (PRESET_STAGES, tmp_path / PRESET_STAGES.name))
    assert all(before[name].shape == after[name].shape and (before[name] != after[name]).any() for name in before)
    pair = open_dataset(DATA / "room_test")[0]
    flow = Predictor(speed="balanced", checkpoint=tmp_path / PRESET_NETWORK.name)(pair.image1, pair.image2)
    assert np.linalg.norm(flow - pair.flow12, axis=2)[pair.known1].mean() < 1


@pytest.mark.parametrize("seed", range(6))
def test_a_mirrored_crop_for_the_head_moves_as_its_label_and_its_start_say(seed, monkeypatch):
    monkeypatch.setattr("mdflow.data.augment.head_crops.NOISY", 0)
    rng = np.random.default_rng(seed)
    image, flow = rng.integers(0, 256, (192, 256, 3), np.uint8), np.full((192, 256, 2), (12, -9), np.float32)
    example = Example(np.tile(flow[::8, ::8] / 8, 2), flow, flow[..., :1] / 12, image, np.roll(image, (-9, 12), (0, 1)))
    crops = mirrored(head_crops([PooledExample(example, torch.device("cpu"))], rng), rng)
    start, truth, weight, one, two = (one[0].permute(1, 2, 0).numpy() for one in crops.values())
    assert np.abs(warp(two, truth) - one)[16:-16, 16:-16].max() < 1e-3 and 0.9 < one.max() <= 1
    assert 8 * start == pytest.approx(np.tile(truth[::8, ::8], 2)) and (weight == 1).all()
