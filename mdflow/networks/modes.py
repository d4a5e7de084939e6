"""How a network runs while it trains: which layers stay in evaluation mode, and how often it iterates."""

import logging
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import cache, partial

from torch import Tensor, nn
from torch.nn.modules.batchnorm import _BatchNorm, _NormBase

FROZEN = "_mdflow_frozen"  # an attribute of the layer itself, so that copies and later trainings have it too
MEANT = "_mdflow_trains"  # an attribute of a network, until its mode is set again: see `for_training`
FEWEST = 3  # values of a channel: PyTorch refuses to normalise one, and two always become −1 and 1


log = logging.getLogger(__name__)


def note_frozen(network: nn.Module) -> None:
    """Remember the layers that the user put in evaluation mode; a network that is all in that mode says nothing."""
    if network.training:
        for layer in network.modules():
            vars(layer)[FROZEN] = not layer.training


def for_training[Network: nn.Module](network: Network, mode: bool = True) -> Network:
    """network.train(mode) for mdflow's own training, where the mode holds for a frozen network too."""
    network.train(mode)
    setattr(network, MEANT, mode)
    return network


def start_training(network: nn.Module) -> None:
    """network.train(), but for the layers of `note_frozen` and normalisations whose weights are all frozen."""
    for_training(network)
    for layer in network.modules():
        learns = [weight.requires_grad for weight in layer.parameters()] if isinstance(layer, _NormBase) else []
        if vars(layer).get(FROZEN) or (learns and not any(learns)):
            layer.training = False


@contextmanager
def evaluating(network: nn.Module) -> Iterator[None]:
    """Within, the network is in evaluation mode; afterwards each layer has the mode that it had."""
    modes, meant = [(layer, layer.training) for layer in network.modules()], getattr(network, MEANT, False)
    network.eval()
    try:
        yield
    finally:
        network.train(modes[0][1])  # the user's method may switch more than modes
        setattr(network, MEANT, meant)
        for layer, mode in modes:
            layer.training = mode


@contextmanager
def fewer_iterations(network: nn.Module, most: int | None) -> Iterator[None]:
    """Within, a recurrent network takes at most so many iterations."""
    with ExitStack() as undo:
        if most and (usual := getattr(network, "iterations", 0)) > most:
            undo.callback(setattr, network, "iterations", usual)
            vars(network)["iterations"] = most
        yield


@contextmanager
def frozen_update(network: nn.Module, wanted: bool = True) -> Iterator[None]:
    """Within, the weights of a RAFT's update block do not learn; gradients still pass through it to the encoders."""
    block = (one for name, one in network.named_parameters() if wanted and name.startswith("update."))
    resting = nn.ParameterList(one for one in block if one.requires_grad).requires_grad_(False)
    try:
        yield
    finally:
        resting.requires_grad_(True)


@contextmanager
def small_batches(network: nn.Module) -> Iterator[None]:
    """Within, a BatchNorm that gets too few values, as after global pooling, changes to its running statistics."""
    with ExitStack() as hooks:
        for name, layer in network.named_modules() if network.training else ():
            if isinstance(layer, _BatchNorm) and layer.training:
                hooks.enter_context(layer.register_forward_pre_hook(partial(freeze_if_few, name)))
        yield


def freeze_if_few(name: str, layer: nn.Module, inputs: tuple[Tensor, ...]) -> None:
    """The hook of `small_batches`."""
    if inputs and inputs[0][:, 0].numel() < FEWEST:
        layer.training = False
        say_frozen(name)


@cache
def say_frozen(name: str) -> None:
    """Once for a layer."""
    log.warning(
        "The BatchNorm '%s' gets too few values for a batch's statistics, so it keeps its running ones; to update "
        "them, give a --batch-size of %d or more for each process.",
        name,
        FEWEST,
    )
