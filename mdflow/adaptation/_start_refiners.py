"""The refiners that a run began with: its checkpoints fit their plans, whatever is shipped when it is resumed."""

import copy

import numpy as np

from mdflow.evaluation.at_speed import AtSpeed
from mdflow.inference.refiner._stored import released, with_plan
from mdflow.inference.refiner.pipeline import _plan_of
from mdflow.networks.checkpoint import load_network
from mdflow.training.runs.folder import RunFolder


def as_begun(start: AtSpeed, folder: RunFolder) -> AtSpeed:
    """A preset with the refiner that was shipped when the run began; a new run records today's."""
    speed, name = start.speed, f"checkpoints/start_refiner_{start.speed}"
    if speed in start.network._refiners:  # which is kept with its network
        return start
    begun, shipped = copy.deepcopy(start), with_plan(*_plan_of(speed))
    if (file := folder.path / f"{name}.safetensors").exists():
        begun.network._refiners = load_network(file)._refiners
    elif any(file.parent.glob("*turn*")):  # begun by a version that recorded none
        begun.network._refiners = {speed: released(speed)}
    else:
        begun.network._refiners = {speed: shipped}
        folder.save_network(name, begun.network)
    weights = _plan_of(speed, begun.network)[1]
    return start if all(np.array_equal(one, shipped.get(place, ())) for place, one in weights.items()) else begun
