"""Why an NVIDIA GPU that is there cannot be used by the installed PyTorch, and what to install."""

import os
import re
import shutil

import torch

# The last version that has both builds which are advised here: PyTorch 2.15 has none for CUDA 12.6.
LAST_WITH_BUILDS = "2.14.1"


def cuda_problem(device: torch.device) -> str | None:
    """The sentence; None if the GPU works, or nothing says that there is one."""
    if not torch.cuda.is_available():
        if not shutil.which("nvidia-smi") or os.environ.get("CUDA_VISIBLE_DEVICES") in ("", "-1"):
            return None
        if (torch.version.cuda or "").startswith(("11.", "12.")) and torch.backends.cuda.is_built():
            return None  # no other build would help, and PyTorch warns itself
        if torch.backends.cuda.is_built():
            return (
                f"PyTorch {torch.__version__} finds no GPU that it can use, and needs NVIDIA's driver 580 or later. If "
                f"nvidia-smi shows an older one, update it or run `{install_line('cu126')}`."
            )
        return (
            f"This machine has NVIDIA's driver, but PyTorch {torch.__version__} was built without CUDA, as pip's is on "
            f"Windows; for the GPU run `{install_line('cu130')}` (cu126 for a driver before 580, and for a V100, a "
            "GTX 10xx or older)."
        )
    built = [int(number) for number in re.findall(r"(?:sm|compute)_(\d+)", " ".join(torch.cuda.get_arch_list()))]
    if not built or (own := torch.cuda.get_device_capability(device)) >= divmod(min(built), 10):
        return None
    return (
        f"PyTorch {torch.__version__} has no kernels for this GPU, of compute capability {own[0]}.{own[1]}; builds for "
        f"CUDA 12.6 have them from 5.0 on: run `{install_line('cu126')}`."
    )


def install_line(cuda: str) -> str:
    """The command for another build of PyTorch: of the last version that has it."""
    return f"pip install torch=={LAST_WITH_BUILDS}+{cuda} --index-url https://download.pytorch.org/whl/{cuda}"
