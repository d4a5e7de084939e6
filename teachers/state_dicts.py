"""The state dicts in a file that torch.save wrote."""

from pathlib import Path
from typing import Any

from torch import Tensor

from mdflow.errors import InputError
from mdflow.system.pickled import read_pickled

State = dict[str, Tensor]


def read_states(path: Path) -> list[State]:
    """The state dicts of a .pth or .pt file as they were saved, with all prefixes and metadata, the likeliest first.

    Only tensors are read; a file that asks to run code is refused with InputError.
    """
    try:
        content = read_pickled(path.read_bytes(), path)
    except OSError as error:
        raise InputError(f"Cannot read the weights '{path}': {error}.") from error
    entries: list[object] = [content]
    if isinstance(content, dict):
        entries += [content.get("state_dict"), content.get("model"), *content.values()]
    found: list[Any] = [entry for entry in entries if is_state(entry)]
    if not found:
        raise InputError(f"'{path}' holds no state dict; expected one, bare or under 'state_dict' or 'model'.")
    return found


def is_state(value: object) -> bool:
    """Whether it is a state dict: tensors by name."""
    return isinstance(value, dict) and bool(value) and all(isinstance(one, Tensor) for one in value.values())


def without_wrapper(state: State) -> State:
    """The state without the prefix that DataParallel puts before its keys."""
    return {key.removeprefix("module."): value for key, value in state.items()}
