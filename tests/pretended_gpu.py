"""GPUs for machines without one. Their tensors lie in ordinary memory, but say that they are on a GPU and keep CUDA's
rules: no operation across devices, no NumPy, no random numbers of the processor's generators.

It finds what is on the wrong device. It says nothing of CUDA's kernels, of threads, or of what runs within backward().
"""

import sys
import weakref
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
import torch
from torch import Tensor
from torch.overrides import TorchFunctionMode
from torch.utils._pytree import tree_leaves

CPU = torch.device("cpu")
ACROSS = ("copy_", "_foreach_copy_", "__set__", "__deepcopy__", "_has_compatible_shallow_copy_type", "backward")
READS = (
    "item",
    "tolist",
    "nonzero",
    "equal",
    "allclose",
    "__bool__",
    "__float__",
    "__int__",
    "__index__",
    "__format__",
)
BY_SHAPE = ("view_as", "expand_as", "reshape_as", "resize_as_")


def tensors_in(*things: object) -> list[Tensor]:
    return [leaf for leaf in tree_leaves(things) if isinstance(leaf, Tensor)]


def numbered(device: torch.device | str) -> torch.device:
    """The device with its number; the current GPU is the first."""
    device = torch.device(device)
    return torch.device("cuda", device.index or 0) if device.type == "cuda" else torch.device(device.type)


class PretendedGpus(TorchFunctionMode):
    """`used`: the GPUs on which a convolution has run. `reads`: the calls for which the host would have waited."""

    def __init__(self) -> None:
        super().__init__()
        self.homes: weakref.WeakKeyDictionary = weakref.WeakKeyDictionary()
        self.used: set[str] = set()
        self.reads: list[str] = []

    def home(self, tensor: Tensor) -> torch.device:
        return self.homes.get(tensor.untyped_storage(), tensor.device)

    def placed(self, result, device: torch.device):
        if device.type == "cuda":
            self.homes.update({tensor.untyped_storage(): device for tensor in tensors_in(result)})
        return result

    def __torch_function__(self, function, types, args=(), kwargs=None):
        name, kwargs = getattr(function, "__name__", ""), dict(kwargs or {})
        if name == "__get__":
            return self.attribute(function, args[0])
        if name in ("to", "cpu", "cuda"):
            return self.moved(name, args, kwargs)
        if name == "_parse_to":
            return function(*args, **kwargs)
        device = self.common_device(name, tensors_in(args, kwargs))
        if kwargs.get("device") is not None:
            device = numbered(kwargs["device"])
            kwargs["device"] = CPU if device.type == "cuda" else device
            if name == "as_tensor" and isinstance(args[0], Tensor) and self.home(args[0]) != device:
                args = (args[0].clone(), *args[1:])
        if device.type == "cuda":
            if name in ("numpy", "__array__"):
                raise TypeError(f"A tensor on {device} is no NumPy array.")
            if kwargs.get("generator") is not None:
                raise RuntimeError(f"{name} on {device} cannot use a generator of the processor.")
            is_masked = name in ("__getitem__", "__setitem__") and any(
                one.dtype == torch.bool for one in tensors_in(args[1])
            )
            self.reads += [name] * (name in READS or is_masked or name in ("tensor", "new_tensor"))
            self.used |= {str(device)} if name == "conv2d" else set()
        return self.placed(function(*args, **kwargs), device)

    def attribute(self, getter, tensor: Tensor):
        home, name = self.home(tensor), getter.__self__.__name__
        about_device = {"device": home, "is_cuda": home.type == "cuda", "is_cpu": home.type == "cpu"}
        return about_device[name] if name in about_device else self.placed(getter(tensor), home)

    def moved(self, name: str, args: tuple, kwargs: dict) -> Tensor:
        tensor, copy = args[0], kwargs.pop("copy", False)
        device, kind, _, layout = torch._C._nn._parse_to(*args[1:], **kwargs) if name == "to" else (name, None, 0, None)
        other = tensors_in(args[1:])
        device = self.home(other[0]) if other else numbered(device or self.home(tensor))
        # PyTorch's optimisers move their numbers to the gradients, whose true place they see.
        is_ours = not sys._getframe(2).f_globals["__name__"].startswith("torch.")
        self.reads += [name] * (is_ours and self.home(tensor).type == "cuda" and device.type == "cpu")
        really = CPU if device.type == "cuda" else device
        copy = copy or device != self.home(tensor)
        return self.placed(tensor.to(really, kind, copy=copy, memory_format=layout or torch.preserve_format), device)

    def common_device(self, name: str, tensors: list[Tensor]) -> torch.device:
        """Where an operation runs. Single numbers and indices may come from the processor."""
        if not tensors or name in ACROSS + BY_SHAPE:
            return self.home(tensors[0]) if tensors else CPU
        if name in ("__getitem__", "__setitem__") and self.home(tensors[0]).type == "cuda":
            tensors = tensors[:1] + [one for one in tensors[1:] if one.is_floating_point() or self.home(one) != CPU]
        devices = {self.home(one) for one in tensors if one.dim() or self.home(one) != CPU}
        if len(devices) > 1:
            raise RuntimeError(f"{name} got tensors on {' and '.join(sorted(map(str, devices)))}.")
        return devices.pop() if devices else CPU


@contextmanager
def pretended_gpus() -> Iterator[PretendedGpus]:
    """Within, mdflow finds GPUs of 16 GB without bfloat16 and Triton; PyTorch is not told, or it would start CUDA."""
    from mdflow.kernels import triton_check

    def asked_by_mdflow() -> bool:
        return sys._getframe(1).f_globals["__name__"].startswith("mdflow.")

    with pytest.MonkeyPatch.context() as patch, PretendedGpus() as gpus:
        patch.setattr(torch.cuda, "is_available", asked_by_mdflow)
        patch.setattr(torch.cuda, "get_device_capability", lambda device=None: (7, 5))
        patch.setattr(torch.cuda, "mem_get_info", lambda device=None: (16 << 30, 16 << 30))
        patch.setattr(triton_check, "known", {torch.device("cuda", number): False for number in (0, 1)})
        yield gpus
