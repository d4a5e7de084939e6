"""The format of torch.save before PyTorch 1.6, which the published RAFT has and `torch.load` no longer reads safely.

A file is five pickles: a magic number, a version, facts of the machine, the content, and the keys of its storages.
Each storage follows in the order of those keys, as a count in eight bytes and its little-endian values.
"""

import io
import pickle
from collections import OrderedDict
from typing import Any

import torch
from torch import Tensor

TYPES = {
    "FloatStorage": torch.float32,
    "DoubleStorage": torch.float64,
    "HalfStorage": torch.float16,
    "BFloat16Storage": torch.bfloat16,
    "LongStorage": torch.int64,
    "IntStorage": torch.int32,
    "ShortStorage": torch.int16,
    "CharStorage": torch.int8,
    "ByteStorage": torch.uint8,
    "BoolStorage": torch.bool,
}


def read_unzipped(content: bytes) -> object:
    """The content of such a file. UnpicklingError if it has more than tensors and plain values."""
    file, storages = io.BytesIO(content), dict[str, Tensor]()
    magic, *_, saved, keys = (TensorsOnly(file, storages, len(content)).load() for _ in range(5))
    if magic != torch.serialization.MAGIC_NUMBER:
        raise ValueError("torch.save has not written it")
    for key in keys:
        storage = storages.pop(key)
        count = int.from_bytes(file.read(8), "little")
        if count != len(storage) or file.readinto(storage.view(torch.uint8).numpy().data) != storage.nbytes:
            raise EOFError(f"the storage {key} is cut off")
    if storages:
        raise EOFError(f"{len(storages)} storages are missing")
    return saved


class TensorsOnly(pickle._Unpickler):  # in Python: the one in C allocates by any index that a damaged file gives
    """An unpickler that imports nothing. It adds empty storages of at most `most_bytes` in all to `storages`."""

    def __init__(self, file: io.BytesIO, storages: dict[str, Tensor], most_bytes: int) -> None:
        super().__init__(file, encoding="utf-8")
        self.storages, self.bytes_left = storages, most_bytes
        vars(self)["dispatch"] = {**self.dispatch, pickle.BUILD[0]: TensorsOnly.set_metadata}

    def find_class(self, module: str, name: str) -> Any:
        match module, name:
            case "collections", "OrderedDict":
                return OrderedDict
            case "torch._utils", "_rebuild_tensor" | "_rebuild_tensor_v2":
                return tensor_in
            case "torch._utils", "_rebuild_parameter":
                return lambda values, *_: values
            case "torch" | "torch.cuda", _ if name in TYPES:
                return TYPES[name]
        raise pickle.UnpicklingError(f"it asks for {module}.{name}")

    def persistent_load(self, saved: Any) -> Tensor:
        _, dtype, key, _, count, part = saved
        if key not in self.storages:
            self.bytes_left -= count * dtype.itemsize
            if self.bytes_left < 0:
                raise EOFError("it claims more bytes than it has")
            self.storages[key] = torch.empty(count, dtype=dtype, device="cpu")
        return self.storages[key] if part is None else self.storages[key].narrow(0, *part[1:])

    def set_metadata(self: Any) -> None:
        """In place of pickle's BUILD, which would set the state of any object: give a state dict its `_metadata`."""
        state, target = self.stack.pop(), self.stack[-1]
        if type(target) is not OrderedDict:
            raise pickle.UnpicklingError(f"it sets the state of a {type(target).__name__}")
        if "_metadata" in state:
            vars(target)["_metadata"] = state["_metadata"]


def tensor_in(storage: Tensor, offset: int, shape: tuple[int, ...], strides: tuple[int, ...], *_: object) -> Tensor:
    """A view of a storage; RuntimeError if it reaches beyond it."""
    return storage.as_strided(shape, strides, storage.storage_offset() + offset)
