"""A network in one .safetensors file: its weights and their checksum, its name and all options of its constructor."""

import base64
import json
from contextlib import suppress
from pathlib import Path
from typing import cast

import numpy as np
import torch
from safetensors import SafetensorError
from safetensors.torch import load, save
from torch import Tensor

from mdflow.errors import InputError
from mdflow.migrations.weights import all_options, with_limits
from mdflow.networks import create
from mdflow.networks.head import HEAD, Head, empty_head
from mdflow.networks.network import NOTE, FlowNetwork
from mdflow.networks.own import OWN, holder_of_weights, is_code, refuse_own
from mdflow.networks.quantized import quantized_like
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.stored.weights import REFINER, checksum, metadata_of, opened
from mdflow.system.storage import write_whole

_FINE_TUNED = {"training": "fine-tuned"}


def save_network(path: Path, network: FlowNetwork, half: bool = False) -> None:
    """Write a network that mdflow.networks.create made to `path`; if interrupted, the old file stays.

    `half` stores the weights in half precision, as shipped ones are; they load as float32 all the same.
    """
    state = tensors_of(network, half)
    metadata = network.description() | (_FINE_TUNED if getattr(network, "_fine_tuned", False) else {})
    if trained_for := getattr(network, "_trained_for", None):
        metadata |= trained_for.metadata()
    # A head lies in the metadata, so that the file's tensors are those of the published architecture.
    if head := {key: state.pop(key) for key in _head_keys(network, state)}:
        metadata |= {"head": base64.b64encode(save(head)).decode(), "head_sha256": digest(head)}
    write_whole(path, save(state, metadata=metadata | {"sha256": digest(state)}))


def _head_keys(network: FlowNetwork, state: dict[str, Tensor]) -> list[str]:
    """The keys of a FastFlowNet's refinement head."""
    return [key for key in state if key.startswith(f"{HEAD}.")] if hasattr(network, "_set_head") else []


def _head_in(metadata: dict[str, str], path: Path) -> dict[str, Tensor]:
    """The weights of the refinement head in a file's metadata, if it has one."""
    if "head" not in metadata:
        return {}
    with suppress(ValueError, SafetensorError):
        if digest(head := load(base64.b64decode(metadata["head"]))) == metadata.get("head_sha256"):
            return head
    raise InputError(f"The weights '{path}' are damaged: their head does not fit its checksum; get the file again.")


def tensors_of(network: FlowNetwork, half: bool = False) -> dict[str, Tensor]:
    """What its file holds."""
    weights = holder_of_weights(network).state_dict()
    # Copies: safetensors refuses a tensor that two layers share.
    state = {key: value.detach().cpu().contiguous().clone() for key, value in weights.items()}
    if isinstance(head := getattr(network, HEAD, None), Head) and head.limits() is None:
        state.pop(f"{HEAD}.still_limits", None)
    if half:
        state = {key: value.half() if value.is_floating_point() else value for key, value in state.items()}
    for speed, steps in getattr(network, "_refiners", {}).items():
        state |= {f"refiner/{speed}/{place}": torch.tensor(packed) for place, packed in steps.items()}
    return state


def says_fine_tuned(path: Path) -> bool:
    """Whether a file that could be loaded was written of a network that is `_fine_tuned`."""
    return _FINE_TUNED.items() <= metadata_of(path).items()


def load_network(path: Path, **options: object) -> FlowNetwork:
    """The network that save_network wrote to `path`; `options` replace recorded ones, and new parts start as new.

    Raises InputError if the file is not such a file or its weights do not fit the network it names.
    """
    return restore(*read_network(path), options, path)


def restore(
    name: str, recorded: dict[str, object], state: dict[str, Tensor], options: dict[str, object], path: Path
) -> FlowNetwork:
    """The network of what read_network gave; `options` replace recorded ones.

    Raises InputError if the weights do not fit, or if there is no such network: it blames the file where that is so
    with the recorded options alone.
    """
    refuse_own(name)
    chosen = {**recorded, **options}
    try:
        network = _created_for(state, name, chosen)
    except (TypeError, ValueError) as error:
        reason = str(error).rstrip(".")
        if chosen == recorded:
            raise InputError(f"'{path}' names options with which there is no '{name}': {reason}.") from error
        restore(name, recorded, state, {}, path)
        given = ", ".join(f"{key}={value}" for key, value in options.items())
        raise InputError(f"There is no '{name}' with {given}: {reason}.") from error
    try:
        load_weights(network, state if chosen == recorded else network.grown(state), path)
    except InputError as error:
        if chosen == recorded:
            raise
        own = ", ".join(f"{key}={recorded.get(key)}" for key in options if options[key] != recorded.get(key))
        raise InputError(f"{error} They were trained with {own}; keep that, or start from 'untrained'.") from error
    return network


def _created_for(state: dict[str, Tensor], name: str, options: dict[str, object]) -> FlowNetwork:
    """A network to load `state` into. If that has a head of its own, the shipped head is not opened."""
    if options.get("head") is not True or not has_head(state):
        return create(name, **options)
    network = cast(ScaledFastFlowNet, create(name, **options | {"head": False}))
    network._set_head(True, empty_head())
    network.options["head"] = True
    return network


def has_head(state: dict[str, Tensor]) -> bool:
    """Whether a FastFlowNet's state dict has the weights of a refinement head."""
    return any(key.startswith(f"{HEAD}.steps.") for key in state)


def read_file(path: Path) -> tuple[dict[str, str], dict[str, Tensor]]:
    """The metadata and tensors of any .safetensors file."""
    with opened(path, "pt") as file:
        return file.metadata() or {}, {key: file.get_tensor(key) for key in file.keys()}  # noqa: SIM118


def read_network(path: Path) -> tuple[str, dict[str, object], dict[str, Tensor]]:
    """(network name, all constructor options, state dict) of a file written by save_network."""
    description, state = read_file(path)
    if not {"network", "options"} <= description.keys():
        raise InputError(f"'{path}' does not say which network it holds; expected a file written by mdflow.")
    if description.get("sha256", known := digest(state)) != known:  # files of earlier versions have none
        raise InputError(f"The weights '{path}' are damaged: they do not fit their checksum; get the file again.")
    return *read_description(description, path), state | _head_in(description, path)


def read_description(description: dict[str, str], path: Path) -> tuple[str, dict[str, object]]:
    """(network name, all constructor options) of what FlowNetwork.description gave, now or in an earlier version."""
    try:
        name, options = str(description["network"]), json.loads(description["options"])
    except (ValueError, TypeError, KeyError) as error:
        raise InputError(f"'{path}' has options that cannot be read; expected a file written by mdflow.") from error
    if not isinstance(options, dict):
        raise InputError(f"'{path}' has options that cannot be read; expected a file written by mdflow.")
    return OWN if is_code(name) else name, all_options(name, options)


def described_in(state: dict[str, Tensor], path: Path) -> list[tuple[str, dict[str, object], dict[str, Tensor]]]:
    """What read_network gives, of each network in a state dict whose metadata describes it.

    A wrapper such as DataParallel or a LightningModule puts a prefix before the keys; it is taken off.
    """
    found = []
    for place, about in getattr(state, "_metadata", {}).items():
        if isinstance(about, dict) and NOTE in about:
            prefix = f"{place}." if place else ""
            own = {key.removeprefix(prefix): value for key, value in state.items() if key.startswith(prefix)}
            found.append((*read_description(about[NOTE], path), own))
    return found


def digest(state: dict[str, Tensor]) -> str:
    """The `checksum` of tensors of any type."""
    return checksum({name: one.contiguous().flatten().view(torch.uint8).numpy() for name, one in state.items()})


def load_weights(network: FlowNetwork, state: dict[str, Tensor], path: Path) -> None:
    """Load `state` into `network`; raise InputError with the keys and shapes that do not fit.

    Convolutions that are quantised in the state become so in the network (mdflow.networks.quantized).
    """
    holder = holder_of_weights(network)
    state, refiners = without_refiners(state)
    quantized_like(cast(FlowNetwork, holder), state)
    if isinstance(getattr(holder, HEAD, None), Head) and has_head(state):
        state = with_limits(state, f"{HEAD}.")
        getattr(holder, HEAD).fit_to(state, f"{HEAD}.")
    expected = holder.state_dict(keep_vars=True)
    given, own = _head_keys(network, state), _head_keys(network, expected)
    if not (given and own):  # the option `head` was changed: an added head keeps the shipped weights
        state = {key: state[key] for key in state if key not in given} | {key: expected[key] for key in own}
    state = _completed(state, expected)
    problems = {
        "missing": [key for key in expected if key not in state],
        "unexpected": [key for key in state if key not in expected],
        "of another shape": [
            f"{key} {tuple(state[key].shape)} instead of {tuple(expected[key].shape)}"
            for key in expected
            if key in state
            and not torch.nn.parameter.is_lazy(expected[key])
            and state[key].shape != expected[key].shape
        ],
    }
    found = [f"{kind}: {_first_of(keys)}" for kind, keys in problems.items() if keys]
    if found:
        architecture = type(holder).__name__.removeprefix("Scaled")  # users know only "FastFlowNet"
        raise InputError(f"The weights in '{path}' do not fit {architecture}; {'; '.join(found)}.")
    holder.load_state_dict(state)
    network._refiners = refiners


def _first_of(keys: list[str], count: int = 3) -> str:
    return ", ".join(keys[:count]) + (f" and {len(keys) - count} more" if len(keys) > count else "")


def _completed(state: dict[str, Tensor], expected: dict[str, Tensor]) -> dict[str, Tensor]:
    """The state with what a file may leave out: further names of tied weights, and BatchNorm's count of batches."""
    missing = expected.keys() - state.keys()
    if not missing:
        return state
    places = {
        key: id(one) if torch.nn.parameter.is_lazy(one) else (one.data_ptr(), one.shape, one.stride())
        for key, one in expected.items()
    }
    stored = {place: state[key] for key, place in places.items() if key in state}
    counts = {key: expected[key] for key in missing if key.endswith(".num_batches_tracked")}
    return state | counts | {key: stored[places[key]] for key in missing if places[key] in stored}


def without_refiners(state: dict[str, Tensor]) -> tuple[dict[str, Tensor], dict[str, dict[str, np.ndarray]]]:
    """The network's own tensors of a file, and FlowNetwork._refiners."""
    refiners: dict[str, dict[str, np.ndarray]] = {}
    for key, packed in state.items():
        if found := REFINER.fullmatch(key):
            kind = torch.uint8 if found[2] == "plan" else torch.float32
            refiners.setdefault(found[1], {})[found[2]] = packed.to(kind).numpy().copy()
    return {key: state[key] for key in state if not REFINER.fullmatch(key)} if refiners else state, refiners
