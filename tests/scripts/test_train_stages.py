"""The training of the default's fusion, head and last step, cut down to seconds."""

from pathlib import Path

import numpy as np
import pytest
from safetensors.numpy import load_file

from mdflow import Predictor, open_dataset
from mdflow.kernels.core_library import has_core
from mdflow.stored.shipped import PRESET_NETWORK, PRESET_STAGES
from scripts.make_weights import train_stages
from teachers import load

DATA = Path(__file__).parents[2] / "data"


@pytest.mark.slow
@pytest.mark.skipif(not has_core(), reason="needs a compiler")
def test_each_stage_goes_on_from_its_shipped_weights(tmp_path, monkeypatch):
    monkeypatch.setattr("scripts.make_weights.students.drives.TEXTURES", 4)
    monkeypatch.setattr(
        "scripts.make_weights.students.last_step_scenes.KINDS", {"noisy": 1, "flight": 1, "dots": 1, "world": 1}
    )
    flags = f"--network {PRESET_NETWORK} --videos {DATA / 'room.mp4'} --pairs 4 --minutes 0.002 0.005 0.005"
    train_stages.main([str(tmp_path), *flags.split()])
    old, new = (load("fastflownet", file).state_dict() for file in (PRESET_NETWORK, tmp_path / PRESET_NETWORK.name))
    changed = {key: float((old[key] - new[key]).abs().max()) for key in old if not old[key].equal(new[key])}
    assert {key.split(".")[1] for key in changed} == {"steps", "last_step"} and max(changed.values()) < 0.05
    before, after = (load_file(file) for file in (PRESET_STAGES, tmp_path / PRESET_STAGES.name))
    assert all(before[name].shape == after[name].shape and (before[name] != after[name]).any() for name in before)
    pair = open_dataset(DATA / "room_test")[0]
    flow = Predictor(speed="balanced", checkpoint=tmp_path / PRESET_NETWORK.name)(pair.image1, pair.image2)
    assert np.linalg.norm(flow - pair.flow12, axis=2)[pair.known1].mean() < 1
