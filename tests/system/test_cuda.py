"""A GPU that the installed PyTorch cannot use."""

import pytest
import torch

from mdflow.errors import InputError
from mdflow.training.devices import pick_device


def pretend(monkeypatch, capability, driver="nvidia-smi"):
    monkeypatch.delenv("CUDA_VISIBLE_DEVICES", raising=False)
    monkeypatch.setattr("shutil.which", lambda _: driver)
    monkeypatch.setattr(torch.backends.cuda, "is_built", lambda: bool(capability))
    monkeypatch.setattr(torch.cuda, "is_available", lambda: bool(capability))
    monkeypatch.setattr(torch.cuda, "get_arch_list", lambda: ["sm_100", "sm_75", "sm_90a", "compute_120"])
    monkeypatch.setattr(torch.cuda, "get_device_capability", lambda _: capability)


@pytest.mark.parametrize(("capability", "build"), [(None, "whl/cu130"), ((7, 0), "whl/cu126"), ((6, 1), "whl/cu126")])
def test_the_run_says_once_what_to_install(monkeypatch, capsys, capability, build):
    pretend(monkeypatch, capability)
    assert pick_device("auto").type == pick_device("auto").type == "cpu"
    assert capsys.readouterr().err.count(build) == 1
    with pytest.raises(InputError, match=build):
        pick_device("cuda")


@pytest.mark.parametrize(("installed", "advised"), [("2.14.1+cpu", "2.14.1"), ("2.16.0+cu132", "2.14.1")])
def test_the_advised_build_exists(monkeypatch, installed, advised):
    pretend(monkeypatch, (7, 0))
    monkeypatch.setattr(torch, "__version__", installed)
    with pytest.raises(InputError, match=rf"pip install torch=={advised}\+cu126 "):
        pick_device("cuda")


@pytest.mark.parametrize(("capability", "device"), [(None, "cpu"), ((7, 5), "cuda"), ((12, 1), "cuda")])
def test_nothing_is_said_without_a_gpu_or_of_one_that_works(monkeypatch, capsys, capability, device):
    pretend(monkeypatch, capability, driver=None)
    assert pick_device("auto").type == device and not capsys.readouterr().err


@pytest.mark.parametrize(
    ("cuda", "visible", "is_told"), [("13.0", "", False), ("12.6", "0", False), ("13.0", "0", True)]
)
def test_an_older_driver_is_told_the_build_for_it(monkeypatch, capsys, cuda, visible, is_told):
    pretend(monkeypatch, None)
    monkeypatch.setattr(torch.backends.cuda, "is_built", lambda: True)
    monkeypatch.setattr(torch.version, "cuda", cuda)
    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", visible)
    assert pick_device("auto").type == "cpu"
    told = capsys.readouterr().err
    assert ("driver 580" in told and "whl/cu126" in told) == is_told
