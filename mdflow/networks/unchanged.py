"""Whether a network still is what its constructor made. Only then may the core compute it from its weights alone.

It is compared with a new network in everything but the values of its weights, so no kind of change has to be foreseen.
"""

import inspect
from functools import cache
from typing import Any, NamedTuple

import torch
from torch import nn
from torch.nn.modules import module

from mdflow.networks.head import HEAD, LAST, Head
from mdflow.networks.last_step import LastStep
from mdflow.networks.modes import MEANT

# Attributes that no layer computes with.
NOTES = {"_refiners", "_trained_on", "_fine_tuned", "_trained_for", "stride", MEANT}
CLASSES: dict[type, dict[str, Any]] = {}  # as they were defined


class Blueprint(NamedTuple):
    """What a new module is like."""

    kind: type[nn.Module]
    attributes: dict[str, Any]  # such as a padding, a slope, and its empty tables of hooks
    inherited: frozenset[str]  # the names of its class's methods and constants, which it does not replace
    shapes: dict[str, torch.Size | None]  # of its weights
    children: dict[str, Blueprint]


def remember_classes(kind: type[nn.Module] = nn.Module) -> None:
    """Note mdflow's own modules before a program can patch them."""
    for one in kind.__subclasses__():
        if one.__module__.startswith("mdflow."):
            CLASSES[one] = members_of(one)
        remember_classes(one)


def members_of(kind: type) -> dict[str, Any]:
    """A class's own methods and constants, without Python's notes in it."""
    return {name: one for name, one in vars(kind).items() if name[:2] != "__" or name == "__call__"}


def changed_part(network: Any) -> str | None:
    """The first part that differs from a new network's, in words; None if only weights and options do."""
    if type(network) not in CLASSES or module._global_forward_hooks or module._global_forward_pre_hooks:
        return "the network itself"
    head = network._modules.get(HEAD)
    blueprint, classes = as_new(network.__class__, head is not None, LAST in getattr(head, "_modules", ()))
    if patched := next((one for one in classes if members_of(one) != CLASSES[one]), None):
        return f"the class {patched.__name__}"
    if (path := path_to_change(network, blueprint)) is None:
        return None
    return f"the layer '{'.'.join(path)}'" if path else "the network itself"


@cache
def as_new(kind: type[nn.Module], has_head: bool, has_last_step: bool) -> tuple[Blueprint, set[type]]:
    """The blueprint of a new network, and those of our classes that it is made of."""
    with torch.random.fork_rng(devices=[]), torch.device("cpu"):
        network = kind()
        if has_head:
            network.add_module(HEAD, Head())
        if has_last_step:
            network.get_submodule(HEAD).add_module(LAST, LastStep())
    classes = {base for part in network.modules() for base in type(part).__mro__} & CLASSES.keys()
    return blueprint_of(network, NOTES | inspect.signature(kind).parameters.keys()), classes


def blueprint_of(part: Any, free: set[str]) -> Blueprint:
    """The blueprint of a module, but for its `free` attributes."""
    unread = free | vars(nn.Module()).keys() - {"_forward_hooks", "_forward_pre_hooks"}
    attributes = {name: one for name, one in vars(part).items() if name not in unread}
    children = {
        name: blueprint_of(child, {"inplace", "_seen_limits", "_camera_step"}) for name, child in part._modules.items()
    }
    inherited = frozenset(dir(type(part))) - unread - attributes.keys()
    return Blueprint(type(part), attributes, inherited, shapes_of(part), children)


def shapes_of(part: nn.Module) -> dict[str, torch.Size | None]:
    """The shapes of a module's own weights."""
    return {name: None if one is None else one.shape for name, one in part._parameters.items()}


def path_to_change(part: Any, new: Blueprint) -> list[str] | None:
    """The names that lead to the first module which differs from its blueprint."""
    if type(part) is not new.kind or list(part._modules) != list(new.children) or shapes_of(part) != new.shapes:
        return []
    if not (new.attributes.items() <= vars(part).items() and new.inherited.isdisjoint(vars(part))):
        return []
    for name, child in new.children.items():
        if (path := path_to_change(part._modules[name], child)) is not None:
            return [name, *path]
    return None
