"""How many pairs a training's pool holds on its device."""

import torch

from mdflow.config import RunConfig
from mdflow.errors import InputError
from mdflow.system import ranks
from mdflow.system.memory import machine_bytes
from mdflow.training.devices import gpu_bytes, is_mixed, pick_device
from mdflow.training.messages import say

CPU_PAIRS, GPU_PAIRS = 128, 4096  # of a process; in more, a run of minutes would mostly draw its first pairs
MEMORY = 0.3  # the share of the device's memory that the pools take; the rest is for the step


def pool_bytes(device: torch.device) -> int:
    """What this process's pool may take: a share of a GPU's free memory, or else of all that the machine has."""
    if device.type == "cuda":
        return int(MEMORY * gpu_bytes(device)[0])
    return int(MEMORY * machine_bytes() / (ranks.on_this_machine() if ranks.is_launched else ranks.count()))


def pool_slots(config: RunConfig, each: int, least: int, wanted: int | None = None) -> int:
    """The pairs of `each` bytes in this process's pool, where all processes together want so many; it says its sizes.

    Raises InputError if there is no room for the `least` that the process needs.
    """
    device = pick_device(config.device)
    usual = GPU_PAIRS if device.type == "cuda" else CPU_PAIRS
    wanted, room = max(-(-wanted // ranks.count()) if wanted else usual, least), ranks.from_first(pool_bytes(device))
    if room < least * each:
        raise InputError(
            f"The memory of '{device}' has {room / 1e6:.0f} MB for the training pairs, and a process needs "
            f"{least * each / 1e6:.0f} MB for {least} of them; give a smaller --batch-size or --size, smaller frames, "
            "or a device with more free memory."
        )
    slots, (height, width) = min(wanted, room // each), config.augment.crop
    number_type = "bfloat16" if is_mixed(config, device) else "float32"
    limit = ", which is all that fit into its memory" * (slots < wanted)
    say(
        f"A step on {device} has {config.batch_size} crop(s) of {height}x{width}, in {number_type}, "
        f"from a pool of up to {slots * ranks.count()} pair(s){limit}."
    )
    return slots
