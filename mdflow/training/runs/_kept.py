"""What a finished stage has ended with, so that a run that is resumed for longer cannot lose it."""

import copy
from pathlib import Path

from mdflow.errors import InputError
from mdflow.networks.checkpoint import _tensors_of, digest, load_weights, read_network
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.system.storage import write_whole
from mdflow.training.runs.folder import RunFolder


def keep(folder: RunFolder, stage: str, network: FlowNetwork) -> None:
    """Note the weights."""
    folder.save_network(f"checkpoints/kept_{stage}", network)


def kept(folder: RunFolder, stage: str, result: str, network: FlowNetwork) -> FlowNetwork | None:
    """A copy of the network with those weights; None if the stage has never ended. Ask before it goes on.

    Earlier releases noted none. Their file `result` serves, if it has the weights of the stage's checkpoint.
    """
    file, older = folder.path / f"checkpoints/kept_{stage}.safetensors", folder.path / f"{result}.safetensors"
    network = copy.deepcopy(network)
    if folder.writes and older.exists() and not file.exists() and (state := folder.newest(f"last_{stage}")):
        network.load_state_dict(state["average"])
        if holds(older, network):
            keep(folder, stage, network)
    weights = ranks.from_first(read_network(file)[2] if folder.writes and file.exists() else None)
    if weights is not None:
        load_weights(network, weights, file)
    return None if weights is None else network


def set_aside(folder: RunFolder, result: Path, network: FlowNetwork) -> None:
    """Copy a result that a resumed run is about to replace by other weights, and say where to."""
    if folder.writes and result.exists() and not holds(result, network):
        number = 1 + len(list(folder.path.glob(f"checkpoints/earlier*_{result.name}")))
        write_whole(file := folder.path / f"checkpoints/earlier{number}_{result.name}", result.read_bytes())
        print(f"The result from before --resume stays in {file}.")


def holds(file: Path, network: FlowNetwork) -> bool:
    """Whether a file is whole, and has the network's weights."""
    try:
        return digest(read_network(file)[2]) == digest(_tensors_of(network))
    except InputError:
        return False
