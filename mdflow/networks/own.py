"""A user's own `nn.Module` under the contract of our networks."""

import threading
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import Any

import torch
from torch import Tensor, nn

from mdflow.errors import InputError
from mdflow.networks.modes import evaluating, note_frozen, small_batches
from mdflow.networks.network import Features, FlowNetwork

STRIDE = 64  # of a module that states none: enough for a pyramid of six levels
OWN = "own network"  # what a name of code in a file of weights is read as, so that nothing can import it

# Validation calls a network from several threads, and a module may keep state in a call, as torchvision's RAFT does.
one_at_a_time = threading.RLock()


class OwnNetwork(FlowNetwork):
    """Wraps `module(image1, image2)`, which gives a flow (B,2,H,W) in pixels, or a list that ends with one.

    Earlier flows may be coarser, each in pixels of its own grid. The module may have the attributes `stride`, of which
    height and width must be multiples, and `input_range`, the values of black and white, (0, 1) by default.
    It is called within `scope()`, for what it imports only then.
    """

    stepwise = True  # the module may detach its coarse flows

    def __init__(
        self,
        module: nn.Module,
        name: str,
        options: dict[str, object],
        scope: Callable[[], AbstractContextManager[None]] = nullcontext,
    ) -> None:
        super().__init__()
        note_frozen(module)
        for buffer in module.buffers():
            if not nn.parameter.is_lazy(buffer) and not buffer.is_sparse and 0 in buffer.stride():
                buffer.data = buffer.contiguous()  # nothing can be loaded into what `expand` or `meshgrid` gives
        self.scope = scope
        self.module, self.name, self.options, self.training = module, name, options, module.training
        self.stride = getattr(module, "stride", STRIDE)
        if not isinstance(self.stride, int) or self.stride < 1:
            raise InputError(f"The stride of '{name}' is {self.stride!r}; expected a positive integer such as 8.")
        levels = getattr(module, "input_range", (0, 1))
        try:
            self.black, self.white = map(float, levels)
        except (TypeError, ValueError) as error:
            raise InputError(
                f"The input_range of '{name}' is {levels!r}; expected black and white, such as (-1, 1) or (0, 255)."
            ) from error

    def encode_pair(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """In the usual memory layout, which `Tensor.view` needs; the module may take more sizes than STRIDE allows."""
        return self.encode(image1.contiguous(), image2.contiguous())

    def encode(self, image1: Tensor, image2: Tensor) -> tuple[Features, Features]:
        """Copies of the images in the module's range: it may change them in place."""
        span = self.white - self.black
        return [image1 * span + self.black], [image2 * span + self.black]

    def call(self, image1: Tensor, image2: Tensor) -> object:
        """What the module returns."""
        return self.module(image1, image2)

    def estimate(self, features1: Features, features2: Features) -> list[Tensor]:
        """The module's flows; InputError if it gives something else."""
        batch, _, height, width = features1[0].shape
        if torch.compiler.is_compiling():
            result = self.call(features1[0], features2[0])
        else:
            with one_at_a_time, self.scope(), small_batches(self.module):
                result = self.call(features1[0], features2[0])
        flows: list[Any] = list(result) if isinstance(result, list | tuple) else [result]
        are_flows = all(isinstance(one, Tensor) and one.dim() == 4 and one.shape[:2] == (batch, 2) for one in flows)
        if not (flows and are_flows and flows[-1].shape[2:] == (height, width)):
            raise InputError(
                f"For two images {(batch, 3, height, width)} the network '{self.name}' gave {described(result)}; "
                f"expected a flow {(batch, 2, height, width)} in pixels, or a list of flows that ends with it."
            )
        return flows


def as_flow_network(module: nn.Module) -> FlowNetwork:
    """One of our networks as it is; another module in a wrapper that shares its weights."""
    if isinstance(module, FlowNetwork):
        note_frozen(module)
        return module
    if not isinstance(module, nn.Module):
        raise InputError(f"Expected a network, an instance of torch.nn.Module; got {module!r:.80}.")
    return OwnNetwork(module, f"{type(module).__module__}:{type(module).__qualname__}", {})


def holder_of_weights(network: FlowNetwork) -> nn.Module:
    """The module whose state dict a file holds: the user's own, so that it loads without mdflow too."""
    return network.module if isinstance(network, OwnNetwork) else network


def refuse_own(name: str) -> None:
    """InputError for the name that weights of the user's code are read with."""
    if name == OWN:
        raise InputError(
            "These weights are of a network outside mdflow, and code is never imported because a file names it; "
            "name it yourself, as in --network FILE.py:CALLABLE=WEIGHTS or --network ptlflow:NAME=WEIGHTS."
        )


def is_code(name: str) -> bool:
    """Whether a network's name points to code outside mdflow, as `file.py:Net` and `ptlflow:raft` do."""
    return ":" in name


def require_named(name: str, typed: Sequence[object]) -> None:
    """InputError for a name of code that is not among the values that the user typed: files must not run code."""
    if is_code(name) and name not in typed:
        raise InputError(
            f"The stored settings name the network {name!r}, and code is never imported because a file names it; "
            "if you trust it, give that name again by --network, --teacher or --student."
        )


def check_crop(network: FlowNetwork, crop: tuple[int, int]) -> None:
    """InputError unless the network gives flows for images of this height and width."""
    height, width = crop
    stride = getattr(network.module, "stride", 1) if isinstance(network, OwnNetwork) else network._least_stride()
    if height % stride or width % stride:
        raise InputError(
            f"The crop {height}x{width} does not fit '{network.name}'; give a --size of multiples of {stride}."
        )
    if not isinstance(network, OwnNetwork):
        return
    images = torch.rand(2, 1, 3, height, width, generator=torch.Generator().manual_seed(0), device="cpu")
    try:
        with torch.no_grad(), evaluating(network):
            network(*images.to(next(network.parameters(), images).device))
    except InputError:
        raise
    except Exception as error:  # the user's code may raise anything
        raise InputError(
            f"The network '{network.name}' fails on two images {(1, 3, height, width)}: {reason(error)}; expected "
            "forward(image1, image2) to take them. If it needs another size, give it a `stride`, or give --size."
        ) from error


def described(result: object) -> str:
    """The shapes in what a module returned, for a message."""
    if isinstance(result, list | tuple):
        return f"[{', '.join(map(described, result))}]"
    return str(tuple(result.shape)) if isinstance(result, Tensor) else f"a {type(result).__name__}"


def reason(error: BaseException) -> str:
    """An error of the user's code in one line."""
    return f"{type(error).__name__}: {' '.join(str(error).split()).rstrip('.')}"
