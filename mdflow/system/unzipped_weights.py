"""The format of torch.save before PyTorch 1.6, which the published RAFT has and `torch.load` no longer reads safely.

A file is five pickles: a magic number, a version, facts of the machine, the content, and the keys of its storages.
Each storage follows in the order of those keys, as a count in eight bytes and its little-endian values.
"""

import io
import pickle
from collections import Counter, OrderedDict
from functools import partial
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
    "ComplexFloatStorage": torch.complex64,
    "ComplexDoubleStorage": torch.complex128,
}
CONTAINERS = {
    ("collections", "OrderedDict"): OrderedDict,
    ("collections", "Counter"): Counter,
    ("torch", "Size"): torch.Size,
    **{("builtins", kind.__name__): kind for kind in (set, frozenset, bytes, bytearray)},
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
        own = {pickle.BUILD[0]: TensorsOnly.set_metadata, pickle.BYTEARRAY8[0]: TensorsOnly.read_bytearray}
        vars(self)["dispatch"] = {**self.dispatch, **own}

    def find_class(self, module: str, name: str) -> Any:
        match module.replace("__builtin__", "builtins"), name:  # as protocol 2 calls it
            case known if known in CONTAINERS:
                return partial(container_of, CONTAINERS[known])
            case "builtins", "complex":
                return complex
            case "_codecs", "encode":  # how protocol 2 writes bytes
                return lambda text, _: text.encode("latin-1")
            case "torch._utils", "_rebuild_tensor" | "_rebuild_tensor_v2":
                return tensor_in
            case "torch._utils", "_rebuild_parameter" | "_rebuild_parameter_with_state":
                return lambda values, *_: values
            case "torch._tensor", "_rebuild_from_type_v2":  # a tensor with attributes, which are left out
                return lambda rebuild, _kind, arguments, _attributes: rebuild(*arguments)
            case "torch", "Tensor":  # only named, as the kind of such a tensor
                return None
            case "torch", "device":
                return torch.device
            case "torch" | "torch.cuda", _ if name in TYPES:
                return TYPES[name]
            case "torch", _ if isinstance(dtype := vars(torch).get(name), torch.dtype):
                return dtype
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

    def read_bytearray(self: Any) -> None:
        """In place of pickle's BYTEARRAY8, which would allocate whatever length the file states."""
        self.append(bytearray(self.read(int.from_bytes(self.read(8), "little"))))


def container_of(kind: type, *items: object) -> object:
    """A container of items that the file holds. A number or a tensor in their place could stand for any length."""
    if not all(isinstance(one, list | tuple | dict | bytes) for one in items):
        raise ValueError(f"a {kind.__name__} is given no items")
    return kind(*items)


def tensor_in(storage: Tensor, offset: int, shape: tuple[int, ...], strides: tuple[int, ...], *more: Any) -> Tensor:
    """A view of a storage; RuntimeError if it reaches beyond it.

    `more` are requires_grad, hooks, and the flags by which a view is negated or conjugated, if it has any.
    """
    tensor = storage.as_strided(shape, strides, storage.storage_offset() + offset)
    for flags in more[2:]:
        torch._utils.set_tensor_metadata(tensor, flags)
    return tensor
