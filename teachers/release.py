"""What there is to know of a released checkpoint, and how its file is read."""

import re
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from torch import Tensor

from mdflow.errors import InputError
from mdflow.system.pickled import read_pickled

State = dict[str, Tensor]


@dataclass(frozen=True)
class Release:
    """A network as somebody published it.

    `network` and `options`: what mdflow.networks.create needs; `convert`: the release's keys to ours.
    `evaluated_with`: further options, with which its files give the published errors.
    """

    network: str
    options: dict[str, object]
    source: str
    licence: str
    published: str
    convert: Callable[[State], State] = field(default=dict)
    evaluated_with: dict[str, object] = field(default_factory=dict)


def read_release(path: Path) -> State:
    """The state dict of a .pth or .pt file: bare, or under "state_dict" or "model"; "module." is dropped.

    Only tensors are read; a file that asks to run code is refused with InputError.
    """
    return without_wrapper(read_states(path)[0])


def read_states(path: Path) -> list[State]:
    """The state dicts in such a file as they were saved, with all prefixes and metadata, the likeliest first."""
    try:
        content = read_pickled(path.read_bytes(), path)
    except OSError as error:
        raise InputError(f"Cannot read the weights '{path}': {error}.") from error
    entries = [content]
    if isinstance(content, dict):
        entries += [content.get("state_dict"), content.get("model"), *content.values()]
    found = [entry for entry in entries if is_state(entry)]
    if not found:
        raise InputError(f"'{path}' holds no state dict; expected one, bare or under 'state_dict' or 'model'.")
    return found


def is_state(value: object) -> bool:
    """Whether it is a state dict: tensors by name."""
    return isinstance(value, dict) and bool(value) and all(isinstance(one, Tensor) for one in value.values())


def without_wrapper(state: State) -> State:
    """The state without the prefix that DataParallel puts before its keys."""
    return {key.removeprefix("module."): value for key, value in state.items()}


def rename(state: State, patterns: dict[str, str]) -> State:
    """The state with each key rewritten by the first regular expression that matches its start."""
    renamed = {}
    for key, value in state.items():
        for pattern, replacement in patterns.items():
            new, count = re.subn(rf"^{pattern}", replacement, key)
            if count:
                key = new
                break
        renamed[key] = value
    return renamed


def benchmarks_in(weights: str) -> tuple[str, ...]:
    """The benchmarks that published weights were likely trained on, by their name.

    RAFT's schedule, which most follow, mixes three of them in its stage "sintel", and later stages start from that.
    """
    words = set(re.findall("[a-z]+", weights.lower()))
    if words.isdisjoint({"skht", "tskh", "sintel", "kitti", "spring", "mix", "mixed"}):
        return ()
    return "sintel", "kitti", "hd1k", *(words & {"spring"})
