"""Why an NVIDIA GPU that is there cannot be used by the installed PyTorch, and what to install."""

import os
import re
import shutil
import warnings

import torch

NEWEST = "2.16.0+cu132"  # needs driver 580
FOR_OLD_CARDS = "2.14.1+cu126"  # the last build for CUDA 12.6
CODE = {  # what each is compiled for on x86-64, as torch.cuda.get_arch_list() says it
    NEWEST: "sm_75 sm_80 sm_86 sm_90 sm_100 sm_120",
    FOR_OLD_CARDS: "sm_50 sm_60 sm_70 sm_75 sm_80 sm_86 sm_90",
}


def cuda_problem(device: torch.device) -> str | None:
    """The sentence; None if the GPU works, or nothing says that there is one."""
    if not torch.cuda.is_available():
        return _why_unavailable()
    installed = " ".join(torch.cuda.get_arch_list())
    if "sm_" not in installed and "compute_" not in installed:  # as for AMD's GPUs
        return None
    with warnings.catch_warnings():  # as CUDA starts, PyTorch advises builds of its own version that may not exist
        warnings.filterwarnings("ignore", r"(?s).*(does not include kernels|not compatible with the current PyTorch)")
        card = torch.cuda.get_device_capability(device)
    if _runs_on(card, installed):
        return None
    if _runs_on(card, CODE[NEWEST]):
        remedy = f"with NVIDIA's driver 580 or later, run `{install_line(NEWEST)}`"
    elif _runs_on(card, CODE[FOR_OLD_CARDS]):
        remedy = f"run `{install_line(FOR_OLD_CARDS)}`"
    else:
        remedy = "no build that mdflow was tested with has them"
    capability = f"compute capability {card[0]}.{card[1]}"
    return f"PyTorch {torch.__version__} has no kernels for this GPU, of {capability}; {remedy}."


def _runs_on(card: tuple[int, int], code: str) -> bool:
    """Whether a build with code such as "sm_80 compute_90" runs on a card of a compute capability.

    Machine code (sm_80) also runs on later cards of its major version, and PTX (compute_90) on all later ones. Code
    that uses the special features of one capability (sm_90a) runs on that alone.
    """
    for kind, major, minor, is_special in re.findall(r"(sm|compute)_(\d+)(\d)(a?)", code):
        own = int(major), int(minor)
        if own == card or (own < card and not is_special and (kind == "compute" or own[0] == card[0])):
            return True
    return False


def _why_unavailable() -> str | None:
    """What to do where PyTorch finds no GPU, and so cannot tell which card the machine has."""
    if not shutil.which("nvidia-smi") or os.environ.get("CUDA_VISIBLE_DEVICES") in ("", "-1"):
        return None
    if not torch.backends.cuda.is_built():
        return (
            f"This machine has NVIDIA's driver, but PyTorch {torch.__version__} was built without CUDA, as pip's is on "
            f"Windows. With driver 580 or later, run `{install_line(NEWEST)}`. For a V100, a GTX 10xx or an older card "
            f"run `{install_line(FOR_OLD_CARDS)}`."
        )
    if (torch.version.cuda or "").startswith(("11.", "12.")):
        return None  # no other build would help, and PyTorch warns itself
    return (
        f"PyTorch {torch.__version__} finds no GPU that it can use, and needs NVIDIA's driver 580 or later. If "
        "nvidia-smi shows an older one, update it. An RTX 50xx or another Blackwell card needs that; for an earlier "
        f"card you may run `{install_line(FOR_OLD_CARDS)}` instead."
    )


def install_line(build: str) -> str:
    """The command that installs a build of PyTorch, such as 2.14.1+cu126."""
    return f"pip install torch=={build} --index-url https://download.pytorch.org/whl/{build.partition('+')[2]}"
