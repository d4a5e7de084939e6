"""Programs written against the import paths of earlier releases."""

import importlib
import pickle
import subprocess
import sys
from pathlib import Path
from unittest.mock import patch

import mdflow.losses as L
import pytest

from mdflow.old_paths import NEW_PATHS

# Each moved module with names that it had in its release: a lost or wrong row of NEW_PATHS does not change this list.
RELEASED = Path(__file__).with_name("old_paths.txt").read_text().splitlines()


@pytest.mark.parametrize("line", RELEASED)
def test_an_old_path_gives_the_names_of_its_release(line):
    old, *names = line.split()
    before, now = importlib.import_module(old), importlib.import_module(NEW_PATHS[old])
    for name in names:
        assert getattr(before, name) is getattr(now, name)


def test_modules_can_be_imported_in_every_way():
    import mdflow.ops.losses
    from mdflow import losses

    assert L is losses is mdflow.ops.losses is mdflow.losses
    assert L.__name__ == L.__spec__.name == "mdflow.ops.losses"


def test_an_old_path_can_come_first():
    code = (
        "from mdflow.runs.folder import RunFolder; from mdflow.training.runs import folder; "
        "print(RunFolder is folder.RunFolder)"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "True"


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("mdflow.losses.census", "mdflow.ops.losses"),
        ("mdflow.training.report", "mdflow.training.loop"),
        ("mdflow.training.ranks", "mdflow.training.loop"),
        ("mdflow.inference.BothDirections", "mdflow.inference.predictor"),
    ],
)
def test_what_is_replaced_through_an_old_path_is_replaced(old, new, monkeypatch):
    module, name = importlib.import_module(new), old.rpartition(".")[2]
    original = getattr(module, name)
    with patch(old, "mocked"):
        assert getattr(module, name) == "mocked"
    assert getattr(module, name) is original
    monkeypatch.setattr(old, "patched")
    assert getattr(module, name) == "patched"
    monkeypatch.undo()
    assert getattr(module, name) is original


def test_pickles_name_modules_by_their_old_paths():
    from mdflow.networks.quantized import Grid
    from mdflow.training.loop import Average

    assert pickle.loads(b"cmdflow.deployment.quantize\nGrid\n.") is Grid
    assert pickle.loads(b"cmdflow.training\nAverage\n.") is Average


def test_what_never_was_is_still_missed():
    import mdflow.training

    with pytest.raises(ModuleNotFoundError, match=r"mdflow\.loses"):
        importlib.import_module("mdflow.loses")
    with pytest.raises(AttributeError, match=r"module 'mdflow\.training' has no attribute 'fitt'"):
        _ = mdflow.training.fitt
