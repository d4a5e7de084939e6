"""The refiner without the last step: flow from matching alone, without what the presets have learned of scenes.

Training makes its pseudo-labels and its reference so. On a drive that road stands still, which shows where the ground
plane must give the flow.
"""

from dataclasses import replace

from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import shipped_network
from mdflow.inference.resolve import has_core, resolve
from mdflow.networks.network import FlowNetwork


def by_matching(network: FlowNetwork, fit: str) -> Predictor:
    """The refiner of `balanced` behind a network."""
    return Predictor._of(replace(resolve("balanced", network, fit=fit, review=True), last_step=False), network)


def behind_ladderflow(speed: str) -> Predictor:
    """A preset's refiner behind LadderFlow, which shares no weights with a FastFlowNet in training.

    Without the core it is the preset's own network with the plain variational step.
    """
    return Predictor(shipped_network(speed, "ladderflow") if has_core() else None, speed=speed)
