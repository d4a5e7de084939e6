"""The options of weights that do not say them: those under which the network sees motion."""

import logging
from pathlib import Path

import torch
import torch.nn.functional as F

from mdflow.migrations.weights import all_options
from mdflow.networks import create
from mdflow.networks.checkpoint import load_weights
from mdflow.networks.network import FlowNetwork
from teachers.release import RELEASES
from teachers.state_dicts import State

MOTION = 4  # pixels, to the right
SIZE = (128, 192)
CLEARLY = 0.5  # times the error of the published options is what others must stay below

log = logging.getLogger(__name__)


def recognised(name: str, state: State, candidates: list[dict[str, object]], path: Path) -> FlowNetwork:
    """The network of these weights with the first candidate's options, or the last's: those of the shipped weights.

    A published FastFlowNet and one trained here have the same names and shapes, but with the options of the other their
    flow is tens of pixels off. Where both fit, the first are taken unless the others see motion far better.
    """
    networks = [create(name, **one) for place, one in enumerate(candidates) if one not in candidates[:place]]
    misfits = [len(_shapes(one.state_dict()) ^ _shapes(state)) for one in networks]
    fitting = [one for one, count in zip(networks, misfits, strict=True) if count == min(misfits)]
    for network in fitting:
        load_weights(network, state, path)
    chosen = fitting[-1]
    if len(fitting) == 2 and not error_of(chosen) < CLEARLY * error_of(fitting[0]):
        chosen = fitting[0]
    if chosen is networks[-1] or chosen.options == all_options(name, {}):
        log.warning(
            "'%s' does not say the options of its network; its weights go with those of mdflow's own %s: %s",
            path,
            name,
            ", ".join(f"{key}={value}" for key, value in chosen.options.items()),
        )
    return chosen


def network_of(state: State) -> str | None:
    """The first network whose parameters are all in the state, under its release's keys or under ours."""
    for release in RELEASES.values():
        needed = _shapes(dict(create(release.network, **release.options).named_parameters()))
        if needed <= _shapes(state) or needed <= _shapes(release.convert(state)):
            return release.network
    return None


def _shapes(state: State) -> set[tuple[str, torch.Size]]:
    return {(key, tensor.shape) for key, tensor in state.items()}


@torch.no_grad()
def error_of(network: FlowNetwork) -> float:
    """Mean distance, in pixels, of the flow from that of a smooth pattern which moves to the right."""
    height, width = SIZE
    coarse = torch.rand(1, 3, height // 8, width // 8 + 1, generator=torch.Generator().manual_seed(0))
    wide = F.interpolate(coarse, (height, width + 8), mode="bicubic").clamp(0, 1)
    images = wide[..., MOTION : MOTION + width], wide[..., :width]
    network.eval()
    flow = network(*images, last_only=True)[-1]
    return float((flow - torch.tensor([MOTION, 0.0]).view(1, 2, 1, 1)).norm(dim=1).mean())
