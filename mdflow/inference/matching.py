"""The refiner without the last step: flow from matching alone, without what the presets have learned of scenes.

Training makes its pseudo-labels and its reference so. On a drive that road stands still, which shows where the ground
plane must give the flow.
"""

from dataclasses import replace

from mdflow.inference.predictor import Predictor
from mdflow.inference.resolve import resolve
from mdflow.kernels.core_library import has_core
from mdflow.networks.network import FlowNetwork


def shipped_network(speed: str, network: str = "fastflownet") -> FlowNetwork:
    """A light network with its shipped weights, and the options with which a preset runs it."""
    return resolve(speed, network, review=False).load()


def by_matching(network: FlowNetwork, fit: str, refiner: str = "balanced") -> Predictor:
    """A preset's refiner behind a network, also behind a FastFlowNet, which in that preset has its stages.

    With the fit "pad" a FastFlowNet has the preset's input scale.
    """
    setup = resolve(refiner, network, fit=fit, review=True)
    return Predictor._of(replace(setup, preset=replace(setup.preset, speed=None)), network)


def behind_ladderflow(speed: str) -> Predictor:
    """A preset's refiner behind LadderFlow, which shares no weights with a FastFlowNet in training.

    Without the core it is the default's network with its head.
    """
    return Predictor(shipped_network(speed, "ladderflow") if has_core() else None, speed=speed)
