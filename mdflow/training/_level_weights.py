"""`supervised.level_weights` is typed for both networks, but two networks seldom give equally many flows."""

import copy
import logging
from collections.abc import Mapping, Sequence

import torch

from mdflow.config import DistillConfig
from mdflow.networks._modes import fewer_iterations
from mdflow.networks.network import FlowNetwork
from mdflow.system import ranks
from mdflow.training._turn import Turn
from mdflow.training.devices import pick_device

KEY = "supervised.level_weights"


def with_fitting_weights(turns: Sequence[Turn], networks: Mapping[str, FlowNetwork], run: DistillConfig) -> list[Turn]:
    """If the weights fit only one of the networks, the other's turns go without."""

    @torch.no_grad()
    def fits(turn: Turn) -> bool:
        images = torch.zeros(2, 3, *turn.config(run).augment.crop, device=pick_device(run.device))
        with fewer_iterations(network := copy.deepcopy(networks[turn.role]).train(), turn.most_iterations()):
            return len(network(images, images)) == len(turn.values()[KEY])

    having = {turn.role: turn for turn in turns if turn.values().get(KEY)}
    if len(having) < 2 or len(others := [role for role, turn in having.items() if not fits(turn)]) != 1:
        return list(turns)
    if ranks.number() == 0:
        logging.getLogger(__name__).warning("%s does not fit the %s's flows, which keep their gamma.", KEY, *others)
    return [turn.changed({KEY: []}) if turn.role in others else turn for turn in turns]
