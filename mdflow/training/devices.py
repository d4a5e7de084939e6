"""Where a training computes, and how exactly."""

import os
from collections.abc import Iterator
from contextlib import contextmanager

import torch

from mdflow.config import RunConfig
from mdflow.errors import InputError
from mdflow.inference.host import float32_by_default, processor_by_default
from mdflow.system import processor, ranks
from mdflow.system.cuda import cuda_problem
from mdflow.system.settings import warn_once


def pick_device(name: str) -> torch.device:
    """The device; "auto" is the GPU if there is one that this PyTorch can use. Under torchrun each rank has its own."""
    if name.lower() == "auto":
        if problem := _gpu_problem(device := torch.device("cuda")):
            warn_once(f"the CPU is used. {problem}")
        if problem or not torch.cuda.is_available():
            return torch.device("cpu")
        ranks.take_gpu(device)
        return device
    try:
        device = torch.device(name.lower().replace("gpu", "cuda"))
        if device.type == "cuda" and (problem := _gpu_problem(device)):
            raise InputError(f"The device '{name}' is not available here. {problem}")
        if device.type == "cuda" and torch.cuda.is_available():
            ranks.take_gpu(device)
        torch.empty(0, device=device)
    except (RuntimeError, AssertionError) as error:
        usable = "cpu, cuda or auto" if torch.cuda.is_available() else "cpu or auto"
        raise InputError(f"The device '{name}' is not available here; try {usable}.") from error
    return device


def _gpu_problem(device: torch.device) -> str | None:
    """Why a GPU cannot be used. The ranks of a machine look at all of their GPUs, so that they decide alike."""
    shared = min(ranks.on_this_machine(), torch.cuda.device_count()) if ranks.on_this_machine() > 1 else 0
    cards = [torch.device("cuda", number) for number in range(shared)] or [device]
    return next(filter(None, map(cuda_problem, cards)), None)


def gpu_bytes(device: torch.device) -> tuple[int, int]:
    """The memory of a GPU that this process could still use, and all that the GPU has."""
    free, whole = torch.cuda.mem_get_info(device)
    return free + torch.cuda.memory_reserved(device) - torch.cuda.memory_allocated(device), whole


def reuse_of(config: RunConfig, labels: bool) -> int:
    """The samples that are drawn for each pair that comes into the pool, with or without its ground truth."""
    if pick_device(config.device).type == "cuda":
        return config.data.reuse or 8
    return config.data.reuse or (32 if getattr(config, "minutes", None) else 1 if labels else 4)


def is_mixed(config: RunConfig, device: torch.device) -> bool:
    """Whether a step computes in bfloat16: if asked, or by default on a GPU that has it; InputError where none is."""
    if config.precision == "bfloat16":
        processor.require_bfloat16(device)
    if config.precision == "auto":
        return device.type == "cuda" and processor.has_bfloat16(device)
    return config.precision == "bfloat16"


def precision(config: RunConfig, device: torch.device) -> torch.autocast:
    """Mixed precision where `is_mixed` says so."""
    return torch.autocast(device.type, dtype=torch.bfloat16, enabled=is_mixed(config, device))


@contextmanager
def same_bits(wanted: bool) -> Iterator[None]:
    """Within, torch takes only operations that give the same bits again, and warns of those that have no such form."""
    before = torch.are_deterministic_algorithms_enabled(), torch.is_deterministic_algorithms_warn_only_enabled()
    if wanted:
        os.environ.setdefault("CUBLAS_WORKSPACE_CONFIG", ":4096:8")  # cuBLAS asks for it
        torch.use_deterministic_algorithms(True, warn_only=True)
    try:
        yield
    finally:
        torch.use_deterministic_algorithms(before[0], warn_only=before[1])


@contextmanager
def advice_on_memory(config: RunConfig) -> Iterator[None]:
    """Within, PyTorch's OutOfMemoryError gets a note with the batch size and the crop to try."""
    try:
        yield
    except torch.OutOfMemoryError as error:
        batch, crop = config.batch_size // (2 * ranks.count()) * ranks.count(), config.augment.crop
        height, width = (min(max(side * 3 // 4 // 64, 1) * 64, side) for side in crop)  # 64 suits every network
        flags = [f"--batch-size {batch}"] * bool(batch) + [f"--size {height}x{width}"] * ((height, width) != crop)
        remedy = " or ".join(flags) or "--device cpu"
        error.add_note(
            f"A step has {config.batch_size} crop(s) of {crop[0]}x{crop[1]}; try {remedy}. "
            "With --resume the run goes on from its last checkpoint."
        )
        raise


@contextmanager
def training_modes() -> Iterator[None]:
    """Within, PyTorch has gradients and its usual defaults, whatever the caller has switched.

    InputError for an operation that Apple's GPUs lack, and for a batch that is too small for BatchNorm.
    """
    with torch.inference_mode(False), torch.enable_grad(), torch.autocast("cpu", enabled=False):
        try:
            with float32_by_default(), processor_by_default():
                yield
        except ValueError as error:
            if not str(error).startswith("Expected more than 1 value per channel"):
                raise
            raise InputError(
                "A BatchNorm of the network gets one value for each channel, and needs more; give a larger --size, or "
                "a --batch-size of 2 or more for each process."
            ) from error
        except NotImplementedError as error:
            if "MPS" not in str(error):
                raise
            raise InputError(
                f"{str(error).partition('. ')[0]}; set PYTORCH_ENABLE_MPS_FALLBACK=1 to compute it on the CPU, "
                "or give --device cpu."
            ) from error
