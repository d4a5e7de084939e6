"""A GPU that the installed PyTorch cannot use."""

import platform
import warnings
from pathlib import Path

import pytest
import torch

from mdflow.errors import InputError
from mdflow.system.cuda import CODE, FOR_OLD_CARDS, NEWEST, cuda_problem, install_line
from mdflow.training.devices import pick_device


def pretend(monkeypatch, capability, driver="nvidia-smi"):
    monkeypatch.delenv("CUDA_VISIBLE_DEVICES", raising=False)
    monkeypatch.setattr("shutil.which", lambda _: driver)
    monkeypatch.setattr(torch.backends.cuda, "is_built", lambda: bool(capability))
    monkeypatch.setattr(torch.cuda, "is_available", lambda: bool(capability))
    monkeypatch.setattr(torch.cuda, "get_arch_list", lambda: ["sm_100", "sm_75", "sm_90a", "compute_120"])
    monkeypatch.setattr(torch.cuda, "get_device_capability", lambda _: capability)


@pytest.mark.parametrize(("capability", "build"), [(None, "whl/cu132"), ((7, 0), "whl/cu126"), ((6, 1), "whl/cu126")])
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
    assert ("An RTX 50xx or another Blackwell card needs that" in told) == is_told


CU126 = "sm_50 sm_60 sm_70 sm_75 sm_80 sm_86 sm_90"


@pytest.mark.parametrize(
    ("built", "capability", "remedy"),
    [
        (CU126, (12, 0), "driver 580 or later, run `pip install torch==2.16.0+cu132 "),
        (CU126, (10, 0), "whl/cu132"),
        (CU126, (8, 9), None),
        (CU126, (6, 1), None),
        (CU126, (3, 7), "no build"),
        ("sm_100 sm_120", (11, 0), "no build"),
        (f"{CU126} compute_90", (12, 0), None),
        ("sm_86 compute_86", (8, 0), "whl/cu132"),
        ("sm_100a compute_100a", (10, 3), "whl/cu132"),
        ("sm_100f", (10, 3), None),
        ("gfx90a gfx1100", (11, 0), None),
    ],
)
def test_a_card_needs_code_of_its_major_version_or_earlier_ptx(monkeypatch, built, capability, remedy):
    pretend(monkeypatch, capability)
    monkeypatch.setattr(torch.cuda, "get_arch_list", built.split)
    problem = cuda_problem(torch.device("cuda"))
    assert remedy in problem if remedy else problem is None


@pytest.mark.skipif(torch.__version__ not in CODE or platform.machine() != "x86_64", reason="another build")
def test_the_advised_build_has_the_code_that_it_is_advised_for():
    assert set(CODE[torch.__version__].split()) == set(torch.cuda.get_arch_list())


def test_pytorchs_own_advice_of_a_build_is_not_shown(monkeypatch, recwarn):
    pretend(monkeypatch, (7, 0))
    advice = "Found GPU0.\nYour installed torch does not include kernels for this GPU."
    monkeypatch.setattr(torch.cuda, "get_device_capability", lambda _: warnings.warn(advice, stacklevel=1) or (7, 0))
    assert "whl/cu126" in cuda_problem(torch.device("cuda")) and not recwarn


@pytest.mark.parametrize(("build", "pins"), [(NEWEST, "constraints.txt"), (FOR_OLD_CARDS, "constraints-oldest.txt")])
def test_the_advised_versions_are_tested_and_stand_in_the_manual(build, pins):
    root = Path(__file__).parents[2]
    assert f"torch=={build.partition('+')[0]}" in (root / pins).read_text().split()
    assert install_line(build) in (root / "docs" / "scale.md").read_text()
