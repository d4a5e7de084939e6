"""What torch.save wrote, read without running any of the code that such a file can ask for."""

import io
import pickle
import zipfile
from pathlib import Path
from typing import Any

import torch
from torch import Tensor

from mdflow.errors import InputError
from mdflow.system.unzipped_weights import read_unzipped


def read_states(path: Path) -> list[dict[str, Tensor]]:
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


def read_pickled(content: bytes, path: Path) -> object:
    """The tensors, numbers and containers that torch.save wrote; `path` is for the error's sentence.

    Only tensors and plain values are built. Raises InputError for a file that asks to run code, is damaged, or
    claims more bytes than it has.
    """
    if content.startswith(b"PK"):
        check_archive(content, path)
    try:
        if not content.startswith(b"PK"):
            return read_unzipped(content)
        return torch.load(io.BytesIO(content), map_location="cpu", weights_only=True)
    except pickle.UnpicklingError as error:
        raise InputError(
            f"'{path}' is not a plain weight file: it is damaged or holds Python objects, which are never "
            "executed here; expected tensors, so save it again as a state dict."
        ) from error
    except Exception as error:
        # Bytes that are no pickle make the unpickler fail in any way, by an IndexError for example.
        raise InputError(f"'{path}' is not a weight file, or is damaged; expected what torch.save wrote.") from error


def check_archive(content: bytes, path: Path) -> None:
    """Raise InputError for an archive with a member that fails its checksum, which torch.load does not look at.

    Members that claim more bytes than the file has are refused unread, since torch.save never compresses.
    """
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            claimed = sum(member.file_size for member in archive.infolist())
            for member in archive.infolist():
                if claimed <= len(content) and member.CRC:  # torch.save may be told to write zeros for checksums
                    archive.read(member)
    except MemoryError:
        raise
    except Exception as error:  # of zipfile and of each of its decompressors: they have no common class
        raise InputError(f"'{path}' is not a weight file, or is damaged: {error}; get it again.") from error
    if claimed > len(content):
        raise InputError(f"'{path}' claims {claimed} bytes of weights and has {len(content)}; get it again.")
