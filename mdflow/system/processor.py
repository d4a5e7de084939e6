"""What a device computes in."""

import torch

from mdflow.errors import InputError


def has_bfloat16(device: torch.device) -> bool:
    """Whether the device computes in bfloat16: x86 processors with AVX-512, NVIDIA's GPUs from Ampere on.

    Older GPUs have no convolutions in it.
    """
    if device.type == "cuda":
        return torch.cuda.get_device_capability(device) >= (8, 0)
    if device.type != "cpu":
        return True
    return torch.backends.mkldnn.is_available() and torch.ops.mkldnn._is_mkldnn_bf16_supported()


def require_bfloat16(device: torch.device) -> None:
    """InputError if the device does not compute in bfloat16.

    PyTorch would imitate it, number by number, in ten to a hundred times the time of float32.
    """
    if has_bfloat16(device):
        return
    if device.type == "cuda":
        raise InputError("This GPU has no bfloat16 arithmetic (it needs Ampere or later); use the precision float32.")
    raise InputError(
        "This processor does not compute in bfloat16 (those with AVX-512 do), and imitating it takes ten times as "
        "long or more; ask for the precision float32."
    )
