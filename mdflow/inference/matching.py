"""The refiner behind LadderFlow: a preset's flow from matching alone, without what the presets have learned of scenes.

Training measures against it. On a drive its road stands still, which shows where the ground plane must give the flow,
and it shares no weights with the network that is trained.
"""

from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import shipped_network
from mdflow.inference.resolve import has_core


def behind_ladderflow(speed: str) -> Predictor:
    """A preset's refiner behind the LadderFlow behind which it was trained; without the core, the preset's fallback."""
    return Predictor(shipped_network(speed, "ladderflow") if has_core() else None, speed=speed)
