"""Networks from the user's code: `file.py:callable` and `package.module:callable`."""

import hashlib
import importlib
import importlib.util
import inspect
import logging
import sys
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

from torch import nn

from mdflow.errors import InputError
from mdflow.networks._own import OwnNetwork, holder_of_weights, reason
from mdflow.networks.checkpoint import _read_file, load_weights, read_network
from mdflow.networks.network import FlowNetwork
from teachers.release import State, read_states

WRAPPERS = ("module.", "_orig_mod.", "model.")  # before the keys: of DataParallel, torch.compile and Lightning

log = logging.getLogger(__name__)


def untrained(name: str, options: dict[str, object]) -> FlowNetwork:
    """The network as its callable makes it, with `options` as keywords; InputError if it makes none."""
    make = callable_of(name)
    try:
        module = make(**options)
    except Exception as error:  # the user's code may raise anything
        raise InputError(f"Calling '{name}' with the options {options} failed: {reason(error)}.") from error
    if not isinstance(module, nn.Module):
        raise InputError(f"'{name}' gave a {type(module).__name__}; expected a torch.nn.Module.")
    if isinstance(module, FlowNetwork):
        module.name, module.options = name, options
        return module
    return OwnNetwork(module, name, options)


def load(name: str, checkpoint: Path | None, options: dict[str, object]) -> FlowNetwork:
    """The same with the weights of a file, if one is given."""
    if checkpoint is not None:
        return from_file(untrained, name, checkpoint, options)
    network = untrained(name, options)
    log.warning("No file of weights was given, so '%s' has those that its code gives it.", name)
    return network


def from_file(
    make: Callable[[str, dict[str, object]], FlowNetwork], name: str, path: Path, options: dict[str, object]
) -> FlowNetwork:
    """A network with the weights and options of one of our files, or with a state dict that any program saved."""
    if path.suffix == ".safetensors":
        description, state = _read_file(path)
        if "network" in description:
            _, recorded, state = read_network(path)
            options = recorded | options
    else:
        state = read_states(path)[0]
    network = make(name, options)
    load_weights(network, unwrapped(state, holder_of_weights(network)), path)
    return network


def unwrapped(state: State, module: nn.Module) -> State:
    """The state without the prefixes of wrappers that the module does not have."""
    for prefix in WRAPPERS:
        if state.keys().isdisjoint(module.state_dict()):
            state = {key.removeprefix(prefix): value for key, value in state.items()}
    return state


def options_of(name: str) -> list[str]:
    """The keywords of the callable."""
    return list(inspect.signature(callable_of(name)).parameters)


def callable_of(name: str) -> Callable[..., object]:
    """Import what a name points to; InputError if that fails."""
    place, _, attribute = name.rpartition(":")
    file = Path(place).expanduser() if place.endswith(".py") else None
    if file and not file.is_file():
        raise InputError(f"The file '{place}' of the network '{name}' does not exist; expected FILE.py:CALLABLE.")
    # Where Python would look if it ran that file or module, but last: nothing there may hide an installed package.
    folder = str(file.resolve().parent if file else Path.cwd())
    if folder not in sys.path:
        sys.path.append(folder)
    try:
        module = module_in(file.resolve()) if file else importlib.import_module(place)
    except Exception as error:
        raise InputError(
            f"Cannot import '{place}' for the network '{name}': {reason(error)}; expected FILE.py:CALLABLE, "
            "PACKAGE.MODULE:CALLABLE, torchvision:NAME or ptlflow:NAME."
        ) from error
    found: Any = module
    for part in attribute.split("."):
        found = getattr(found, part, None)
    if not callable(found):
        own = [key for key, one in vars(module).items() if callable(one) and inspect.getmodule(one) is module]
        raise InputError(f"'{place}' has no class or function '{attribute}'; it has {', '.join(own) or 'none'}.")
    if isinstance(found, nn.Module):
        raise InputError(f"'{name}' is an instance; name its class, or a function that makes it.")
    return found


def module_in(file: Path) -> ModuleType:
    """The module of a file, run once, under a name that no other `model.py` has."""
    key = f"_network_{hashlib.sha256(bytes(file)).hexdigest()[:12]}"
    if key not in sys.modules:
        spec = importlib.util.spec_from_file_location(key, file)
        assert spec and spec.loader  # of every .py file
        sys.modules[key] = importlib.util.module_from_spec(spec)
        try:
            spec.loader.exec_module(sys.modules[key])
        except BaseException:
            del sys.modules[key]
            raise
    return sys.modules[key]
