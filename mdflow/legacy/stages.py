"""`mdflow.adapt` of release 0.1: pretraining, then rounds of mutual distillation.

That name is a function's today, so calling this module calls mdflow.adaptation.adapt.
"""

import sys
from types import ModuleType
from typing import Any

from mdflow import adaptation
from mdflow.config import DistillConfig, PretrainConfig
from mdflow.evaluation.examine import Examiner
from mdflow.legacy._fine_tuning._selection import (  # noqa: F401 (imported from here too)
    TINY,
    TOGETHER,
    TRADED,
    WORSE,
    Candidate,
    Shrunk,
    Stage,
    StageConfig,
    TrainingSplit,
    best,
    between,
    harmed,
    judged,
)
from mdflow.networks.checkpoint import load_network
from mdflow.networks.network import FlowNetwork
from mdflow.training import distill, pretrain
from mdflow.training.loop import Examine
from mdflow.training.runs.folder import RunFolder

Footage = TrainingSplit


def adapt(
    pretraining: Stage[PretrainConfig],
    rounds: Stage[DistillConfig] | None,
    network: FlowNetwork,
    student: FlowNetwork | None,
    data: TrainingSplit,
) -> list[Candidate]:
    """Pretrain `network` on the footage, then let it and `student` teach each other; the candidates, start first.

    After the first stage the network goes on from the best candidate, which may be the start. Without `rounds` there
    is no second stage. Both networks are trained in place. A stage whose checkpoint is in its folder is resumed.
    """
    examine = Examiner(data.held_out, pretraining.config.score_pairs)
    found = [judged("start", network, examine)]
    pretrain.run(pretraining.config, network, data.training, data.held_out, pretraining.folder)
    found += kept(pretraining.folder, "pretrain", "pretrained on the video", examine)
    if rounds is None or student is None:
        return found
    network.load_state_dict(best(found).network.state_dict())
    distill.run(rounds.config, network, student, data.training, data.held_out, rounds.folder)
    for number in range(1, rounds.config.rounds + 1):
        found += kept(rounds.folder, f"round{number}_teacher", f"distilled from the student, round {number}", examine)
    return found


def kept(folder: RunFolder, stage: str, name: str, examine: Examine) -> list[Candidate]:
    """The checkpoint that a stage kept as its best; none if no step of it gave finite flow."""
    path = folder.path / "checkpoints" / f"best_{stage}.safetensors"
    return [judged(name, load_network(path), examine)] if path.exists() else []


class _AlsoTheFunction(ModuleType):
    """`from mdflow import adapt` has to serve both `adapt.best(...)` and `adapt("clip.mp4", "run")`."""

    __wrapped__ = staticmethod(adaptation.adapt)  # for inspect.signature

    def __call__(self, *arguments: Any, **named: Any) -> adaptation.Adaptation:
        return adaptation.adapt(*arguments, **named)


sys.modules[__name__].__class__ = _AlsoTheFunction
