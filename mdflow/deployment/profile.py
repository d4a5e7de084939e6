"""What a network costs: its parameters, multiply-adds and memory, counted without computing anything."""

import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, nullcontext
from typing import Any, NamedTuple

import torch
from torch import Tensor
from torch._subclasses.fake_tensor import FakeTensorMode
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_leaves
from torch.utils.flop_counter import FlopCounterMode

from mdflow.kernels.native import without_kernels
from mdflow.networks import create, options_of
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import is_code
from mdflow.ops.correlation import LocalCorrelation, backend
from mdflow.ops.padding import Size
from teachers import untrained

# What decides by the images what is computed, made to compute its most: RAFT's costs on demand, DEQ-Flow's early end.
COUNTED = {"correlation": "all_pairs", "tolerance": 0.0}


class Cost(NamedTuple):
    """Numbers of a network; `multiply_adds` is for one pair, one direction, and the last flow only."""

    parameters: int
    multiply_adds: int
    stride: int


def measure_cost(name: str, options: dict[str, object], size: Size) -> Cost:
    """The cost of the network `name` with `options` on images of `size` (height, width), with the options COUNTED.

    Raises InputError for an unknown name or option, and for a size off the network's stride.
    """
    with countable(name, options, size) as (network, run):
        parameters = sum(parameter.numel() for parameter in network.parameters())
        return Cost(parameters, count_multiply_adds(run) if parameters else 0, network.stride)


@contextmanager
def countable(name: str, options: dict[str, object], size: Size) -> Iterator[tuple[FlowNetwork, Callable[[], object]]]:
    """The network with those of the options COUNTED that it has, and a function that runs it on one pair.

    Our networks have shapes and no values here; a user's own code may need the values.
    """
    with nullcontext() if is_code(name) else FakeTensorMode():
        if is_code(name):
            network = untrained(name, **options).eval()
        else:
            network = create(name, **options | {key: COUNTED[key] for key in COUNTED if key in options_of(name)}).eval()
        images = torch.empty(2, 1, 3, *size)
        yield network, torch.no_grad()(lambda: network(*images, last_only=True))


def count_multiply_adds(compute: Callable[[], object]) -> int:
    """The multiply-adds of convolutions, matrix products and local correlations in compute().

    A correlation is one multiply-add for each channel of each displacement. Not counted is what is cheap
    beside these: activations, norms, warping, RAFT's lookups.
    """
    return count_by_module(compute).get("Global", 0)


def count_by_module(compute: Callable[[], object]) -> dict[str, int]:
    """The same for each module, by its class name and path; "Global" is all."""
    # The plain local correlation takes the mean of a product over the channels; no other mean comes near its size.
    counter = FlopCounterMode(display=False, custom_mapping={torch.ops.aten.mean: count_mean})
    with torch.no_grad(), backend("plain"), without_kernels(), counter:
        compute()
    return {name: sum(kinds.values()) // 2 for name, kinds in counter.get_flop_counts().items()}


def block_costs(name: str, options: dict[str, object], size: Size) -> tuple[dict[str, int], int]:
    """Multiply-adds of each block, and the most bytes that activations take at one time, for one pair of images.

    A block is a child of the network; what the network computes outside of them is "elsewhere". The memory is that of
    PyTorch without gradients, weights and images left out, RAFT's with the costs of all pairs.
    """
    with countable(name, options, size) as (network, run):
        with PeakMemory() as memory:
            run()
        counts = count_by_module(run)
    root = type(network).__name__
    blocks = {child: counts.get(f"{root}.{child}", 0) for child, _ in network.named_children()}
    blocks = {child: count for child, count in blocks.items() if count}
    return blocks | {"elsewhere": counts.get("Global", 0) - sum(blocks.values())}, memory.peak


def shares_of_modules(network: FlowNetwork, names: Iterable[str]) -> dict[str, float]:
    """The percent of all multiply-adds that each named module of the network computes, counted at a small size."""
    images = torch.zeros(2, 1, 3, *(2 * max(network.stride, 32),) * 2)
    counts = count_by_module(lambda: network(*images, last_only=True))
    everything = max(counts.get("Global", 0), 1)
    root = type(network).__name__
    return {name: 100 * counts.get(f"{root}.{name}", 0) / everything for name in names}


def count_operations(name: str, options: dict[str, object], size: Size) -> int:
    """The tensor operations for one pair, each of which a GPU has to launch. A cost volume is one, and a view none."""
    counter = _Operations()
    with countable(name, options, size) as (network, run):
        for layer in network.modules():
            if isinstance(layer, LocalCorrelation):
                layer.register_forward_pre_hook(counter.begin_one)
                layer.register_forward_hook(counter.end_one)
        with without_kernels(), counter:
            run()
    return counter.count


class _Operations(TorchDispatchMode):
    """Counts the operations that compute or copy; all between `begin_one` and `end_one` count as one."""

    count = before = 0

    def __torch_dispatch__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        is_view = function.is_view or function is torch.ops.aten._unsafe_view.default
        self.count += function.namespace != "prim" and not is_view
        return function(*args, **(kwargs or {}))

    def begin_one(self, *_: object) -> None:
        self.before = self.count

    def end_one(self, *_: object) -> None:
        self.count = self.before + 1


class PeakMemory(TorchDispatchMode):
    """Adds up the tensors that are made and not yet freed; `peak` is the most bytes at one time."""

    def __init__(self) -> None:
        super().__init__()
        self.live = self.peak = 0
        self.known: dict[int, int] = {}

    def __torch_dispatch__(self, function, types, args=(), kwargs=None):
        result = function(*args, **(kwargs or {}))
        for tensor in tree_leaves(result):
            if isinstance(tensor, Tensor):
                self.add(tensor.untyped_storage())
        return result

    def add(self, storage: torch.UntypedStorage) -> None:
        """Count a storage that is new until it is freed."""
        place = storage._cdata
        if place not in self.known:
            self.known[place] = storage.nbytes()
            self.live += storage.nbytes()
            self.peak = max(self.peak, self.live)
            weakref.finalize(storage, self.free, place)

    def free(self, place: int) -> None:
        """A storage is gone."""
        self.live -= self.known.pop(place)


def count_mean(shape: torch.Size, *_: object, **__: object) -> int:
    """Two operations for each value that a mean takes in: its product and its sum."""
    return 2 * torch.Size(shape).numel()
