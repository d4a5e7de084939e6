"""The pairs that a training draws its samples from. They lie on its device, and are replaced by step number."""

from collections import deque
from collections.abc import Callable, Generator, Sequence

import numpy as np
import torch
import torch.nn.functional as F
from numpy.typing import ArrayLike
from torch import Tensor


class Pool[Entry]:
    """The latest entries of a series, at most `slots` of them.

    `entered(steps)` says how many entries have come in after so many steps, and `read(first)` gives the entries from a
    number on. What a step finds here thus depends on its number alone: not on the clock, the workers, or a resume.
    """

    def __init__(self, slots: int, entered: Callable[[int], int], read: Callable[[int], Generator[Entry]]) -> None:
        self.slots, self.entered, self.read = slots, entered, read
        self.entries = deque[Entry](maxlen=slots)
        self.coming: Generator[Entry] | None = None
        self.end = 0

    def draw(self, step: int, count: int, rng: np.random.Generator, fresh: int = 1) -> list[Entry]:
        """Random entries for a step. One that comes in at this step is the first `fresh`, so none is wasted."""
        end = self.entered(step + 1)
        if self.coming is None:
            self.end = max(end - self.slots, 0)
            self.coming = self.read(self.end)
        while self.end < end:
            self.entries.append(next(self.coming))
            self.end += 1
        places = rng.integers(len(self.entries), size=count)
        places[: fresh * (end > self.entered(step))] = -1
        return [self.entries[place] for place in places.tolist()]

    def close(self) -> None:
        """End the workers, and free the entries."""
        if self.coming is not None:
            self.coming.close()
        self.entries.clear()


def seeded(device: torch.device, *keys: int) -> np.random.Generator:
    """The generator of a step's random numbers. It has seeded PyTorch's own, for the host and a device."""
    rng = np.random.default_rng(keys)
    # To seed every device takes milliseconds where none has started.
    (torch.default_generator if device.type == "cpu" else torch).manual_seed(int(rng.integers(2**62)))
    return rng


def uploaded(values: ArrayLike | Tensor, device: torch.device) -> Tensor:
    """Values of the host on a device, doubles as float32. The copy does not wait for a GPU's queued work."""
    tensor = values if isinstance(values, Tensor) else torch.from_numpy(np.array(values, order="C"))
    tensor = tensor.float() if tensor.dtype == torch.float64 else tensor
    if device.type == "cuda" and torch.cuda.is_initialized():
        return tensor.pin_memory().to(device, non_blocking=True)
    return tensor.to(device)


def stacked(maps: Sequence[Tensor], padding: str) -> Tensor:
    """Maps (C,H,W) as one batch in float32. Smaller ones are padded below and on the right, by a mode of F.pad."""
    height, width = np.max([one.shape[1:] for one in maps], 0).tolist()
    if any(one.shape[1:] != (height, width) for one in maps):
        maps = [F.pad(one.float(), (0, width - one.shape[2], 0, height - one.shape[1]), padding) for one in maps]
    return torch.stack(list(maps)).float()
