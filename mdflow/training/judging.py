"""The true error during a training, on the sets of `--judge`. It is logged, and nothing is decided by it."""

from collections.abc import Mapping

from mdflow.data.sample import Dataset
from mdflow.evaluation.evaluate import evaluate
from mdflow.inference.binned import unwatched
from mdflow.inference.predictor import Predictor
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import at_size, binning_of
from mdflow.training.runs.history import TRUE_ERROR


def judged(network: FlowNetwork, judges: Mapping[str, Dataset]) -> dict[str, float]:
    """The EPE on each set. A network that learns from binned video sees their whole frames, as its file will."""
    if not judges:
        return {}
    predictor = Predictor(at_size(network, {"binning": binning_of(network)}))
    with unwatched():
        return {f"{TRUE_ERROR}{root}": evaluate(predictor, one)["epe"] for root, one in judges.items()}
