"""A .safetensors file that `mdflow.networks.checkpoint.save_network` wrote: its metadata, weights and checksums."""

import base64
import hashlib
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import numpy as np
from safetensors import SafetensorError, safe_open
from safetensors.numpy import load

from mdflow.errors import InputError
from mdflow.system.paths import utf8_name

REFINER = re.compile(r"refiner/(\w+)/(\d+|plan)")  # of a preset: a step's weights by their place, or the plan


@contextmanager
def opened(path: Path, framework: str = "numpy") -> Iterator[Any]:
    """The file as safetensors opens it; InputError if it cannot be read."""
    try:
        with utf8_name(path) as name, safe_open(name, framework=framework) as file:
            yield file
    except (OSError, SafetensorError) as error:
        raise InputError(f"Cannot read the weights '{path}': {error}.") from error


def metadata_of(path: Path) -> dict[str, str]:
    """The metadata of a file; empty unless it is a .safetensors file."""
    if path.suffix != ".safetensors" or not path.is_file():
        return {}
    with opened(path) as file:
        return file.metadata() or {}


def head_in(metadata: Mapping[str, str]) -> dict[str, np.ndarray]:
    """The weights of the refinement head in a file's metadata, unchecked; none if it has no head."""
    return load(base64.b64decode(metadata["head"])) if "head" in metadata else {}


def checksum(state: Mapping[str, np.ndarray]) -> str:
    """The SHA-256 of all weights with their names, as hexadecimal digits."""
    total = hashlib.sha256()
    for name in sorted(state):
        total.update(name.encode() + b"\0")
        total.update(np.ascontiguousarray(state[name]))
    return total.hexdigest()
