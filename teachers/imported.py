"""Networks from the user's code: `file.py:callable` and `package.module:callable`."""

import ast
import hashlib
import importlib
import importlib.util
import inspect
import logging
import sys
from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import partial
from itertools import takewhile
from pathlib import Path
from types import ModuleType
from typing import Any

from torch import nn

from mdflow.errors import InputError
from mdflow.networks.checkpoint import load_weights, read_file, read_network
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import OwnNetwork, as_flow_network, holder_of_weights, reason
from mdflow.system.pickled import read_states
from teachers.import_scope import home_of, import_scope
from teachers.state_dicts import State

log = logging.getLogger(__name__)


def untrained(name: str, options: dict[str, object]) -> FlowNetwork:
    """The network as its callable makes it, with `options` as keywords; InputError if it makes none."""
    make, scope = callable_of(name), scope_of(name)
    try:
        with scope():
            module = make(**options)
    except Exception as error:  # the user's code may raise anything
        raise InputError(f"Calling '{name}' with the options {options} failed: {reason(error)}.") from error
    if not isinstance(module, nn.Module):
        raise InputError(f"'{name}' gave a {type(module).__name__}; expected a torch.nn.Module.")
    if isinstance(module, FlowNetwork):
        module.name, module.options = name, options
        return as_flow_network(module)
    return OwnNetwork(module, name, options, scope)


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
        description, state = read_file(path)
        if "network" in description:
            _, recorded, state = read_network(path)
            options = recorded | options
    else:
        state = read_states(path)[0]
    network = make(name, options)
    load_weights(network, unwrapped(state, holder_of_weights(network)), path)
    return network


def unwrapped(state: State, module: nn.Module) -> State:
    """The state without what wrappers put before all keys, as DataParallel, torch.compile and Lightning do."""
    inner = state
    while inner.keys().isdisjoint(module.state_dict()):
        if len({key.partition(".")[0] for key in inner}) != 1 or not all("." in key for key in inner):
            return state
        inner = {key.partition(".")[2]: value for key, value in inner.items()}
    return inner


def options_of(name: str) -> list[str]:
    """The keywords of the callable."""
    return list(inspect.signature(callable_of(name)).parameters)


def callable_of(name: str) -> Callable[..., object]:
    """Import what a name points to; InputError if that fails."""
    place, _, attribute = name.rpartition(":")
    file = file_of(name)
    if file and not file.is_file():
        raise InputError(f"The file '{place}' of the network '{name}' does not exist; expected FILE.py:CALLABLE.")
    try:
        with scope_of(name)():
            module = module_in(file) if file else importlib.import_module(place)
    except Exception as error:
        raise InputError(
            f"Cannot import '{place}' for the network '{name}': {reason(error)}; expected FILE.py:CALLABLE, "
            "PACKAGE.MODULE:CALLABLE, torchvision:NAME or ptlflow:NAME."
        ) from error
    found: Any = module
    for part in attribute.split("."):
        found = getattr(found, part, None)
    if not callable(found):
        own = [
            key
            for key, one in vars(module).items()
            if callable(one) and getattr(one, "__module__", None) == module.__name__
        ]
        raise InputError(f"'{place}' has no class or function '{attribute}'; it has {', '.join(own) or 'none'}.")
    if isinstance(found, nn.Module):
        raise InputError(f"'{name}' is an instance; name its class, or a function that makes it.")
    return found


def file_of(name: str) -> Path | None:
    """The file in a name, unless that names a module."""
    place = name.rpartition(":")[0]
    return Path(place).expanduser().resolve() if place.endswith(".py") else None


def scope_of(name: str) -> Callable[[], AbstractContextManager[None]]:
    """Where the code's imports are looked for: beside its file, and beside the package that the file is in."""
    folders = []
    if file := file_of(name):
        folders = [file.parent]
        if package := package_of(file):
            folders.insert(0 if relative_levels(file) else 1, package.parent)
    return partial(import_scope, tuple(folders), Path.cwd())


def relative_levels(file: Path) -> int:
    """The most dots in a relative import of the file."""
    nodes = ast.walk(ast.parse(file.read_bytes(), file))
    return max((node.level for node in nodes if isinstance(node, ast.ImportFrom)), default=0)


def package_of(file: Path) -> Path | None:
    """The outermost package around a file, by the __init__.py files and by how far its relative imports reach."""
    marked = list(takewhile(lambda folder: (folder / "__init__.py").is_file(), file.parents))
    packages = file.parents[: max(len(marked), relative_levels(file))]
    return packages[-1] if packages else None


def module_in(file: Path) -> ModuleType:
    """The module of a file; with relative imports as a part of its package."""
    package = package_of(file)
    if not package or not relative_levels(file):
        return run_once(file)
    has_its_name = package.name.isidentifier() and home_of(importlib.util.find_spec(package.name)) == package.parent
    top = package.name if has_its_name else run_once(package / "__init__.py").__name__
    below = file.relative_to(package).with_suffix("").parts
    return importlib.import_module(".".join([top, *below]).removesuffix(".__init__"))


def run_once(file: Path) -> ModuleType:
    """The module of a file, under a name that no other `model.py` has; an __init__.py need not exist."""
    key = f"_network_{hashlib.sha256(bytes(file)).hexdigest()[:12]}"
    if key not in sys.modules:
        spec = importlib.util.spec_from_file_location(key, file)
        assert spec and spec.loader  # of every .py file
        sys.modules[key] = importlib.util.module_from_spec(spec)
        try:
            if file.exists():
                spec.loader.exec_module(sys.modules[key])
        except BaseException:
            del sys.modules[key]
            raise
    return sys.modules[key]
