"""A stopped run of the earlier `mdflow quickstart` goes on as it began."""

from argparse import Namespace

import pytest

from mdflow.commands import main
from mdflow.legacy import _quickstart as quickstart

SIZE = [64, 128]


def test_it_is_resumed_with_its_own_networks(tmp_path, monkeypatch):
    for name, steps in {"PRETRAIN": 1, "STUDENT": 1, "TEACHER": 1, "ADAPT": 1}.items():
        monkeypatch.setattr(quickstart, f"{name}_STEPS", steps)
    monkeypatch.setattr(quickstart, "TEST_PAIRS", 1)
    data = quickstart.SHARED["data"] | {"workers": 0, "frame": SIZE}
    data["synthetic"] = data["synthetic"] | {"length": 2, "size": SIZE, "texture_count": 4}
    small = {"data": data, "batch_size": 1, "augment": quickstart.SHARED["augment"] | {"crop": SIZE}}
    monkeypatch.setattr(quickstart, "SHARED", quickstart.SHARED | small)
    with monkeypatch.context() as patch, pytest.raises(ZeroDivisionError):
        patch.setattr("mdflow.training.distill.run", lambda *_: 1 / 0)
        quickstart.resume(Namespace(out=tmp_path, seed=0, resume=False, overwrite=False))
    assert main(["quickstart", "-o", str(tmp_path), "--resume"]) == 0
    assert "FastFlowNet, distilled from RAFT (small)" in (tmp_path / "result.txt").read_text()
    assert {path.stem for path in tmp_path.glob("*.safetensors")} == {"teacher", "student", "adapted"}
