"""Whether Triton, where it is installed, can launch a kernel: for that it needs a C compiler and Python's headers."""

import warnings

import torch

OLDEST = 7, 0  # the compute capability from which Triton makes kernels

known: dict[torch.device, bool] = {}


def is_too_old(device: torch.device) -> bool:
    """Whether Triton makes no kernels for a GPU, as for a GTX 10xx."""
    return torch.cuda.is_available() and torch.cuda.get_device_capability(device) < OLDEST


def triton_runs(device: torch.device) -> bool:
    """Tried once for each GPU; a failure is a warning. What torch.compile makes for a GPU needs Triton anyway."""
    if device not in known and not torch.compiler.is_compiling():
        try:
            if is_possible := not is_too_old(device):
                launch(device)
            known[device] = is_possible
        except torch.OutOfMemoryError:
            raise
        except Exception as error:  # of the compiler, the driver or Triton: they have no common class
            known[device] = False
            warnings.warn(
                f"Triton cannot run on {device}, so the slower PyTorch code is used; it needs a C compiler and "
                f"Python's headers. It said: {error}",
                stacklevel=2,
            )
    return known.get(device, True)


def launch(device: torch.device) -> None:
    """The smallest kernel, on a few pixels."""
    from mdflow.kernels.triton_census import census_distance  # not installed on every machine

    gray = torch.zeros(1, 1, 4, 4, dtype=torch.float32, device=device)
    census_distance(gray, gray, 1)
