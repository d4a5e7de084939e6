"""What a finished stage has ended with, so that a run that is resumed for longer cannot lose it."""

import copy
from itertools import count
from pathlib import Path

from mdflow.errors import InputError
from mdflow.networks.checkpoint import digest, load_weights, read_network, tensors_of
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.storage import write_whole
from mdflow.training.runs.folder import RunFolder


def keep(folder: RunFolder, stage: str, network: FlowNetwork) -> None:
    """Note the weights."""
    folder.save_network(f"checkpoints/kept_{stage}", network)


def kept(folder: RunFolder, stage: str, network: FlowNetwork) -> FlowNetwork | None:
    """A copy of the network with those weights; None if the stage has never ended. Ask before it goes on."""
    file = folder.path / f"checkpoints/kept_{stage}.safetensors"
    weights = ranks.from_first(read_network(file)[2] if folder.writes and file.exists() else None)
    if weights is None:
        return None
    load_weights(earlier := copy.deepcopy(network), weights, file)
    return earlier


def was_refused(folder: RunFolder, stage: str, network: FlowNetwork) -> bool:
    """Whether validation has already refused these weights as the result of a stage."""
    return holds(folder.path / f"checkpoints/refused_{stage}.safetensors", network)


def set_aside(folder: RunFolder, result: Path, network: FlowNetwork) -> None:
    """Copy a result that a resumed run is about to replace by other weights, and say where to."""
    if folder.writes and result.exists() and not holds(result, network):
        files = (folder.path / f"checkpoints/earlier{number}_{result.name}" for number in count(1))
        write_whole(file := next(one for one in files if not one.exists()), result.read_bytes())
        print(f"The result from before --resume stays in {file}.")


def holds(file: Path, network: FlowNetwork) -> bool:
    """Whether a file is whole, and has the network's weights."""
    try:
        return file.exists() and digest(read_network(file)[2]) == digest(tensors_of(network))
    except InputError:
        return False
