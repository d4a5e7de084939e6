"""The loss of the recipe `offline`, whose pseudo-labels are made once for a pair."""

from torch import Tensor

from mdflow.config import DistillConfig
from mdflow.data.batches import Batch
from mdflow.distillation.matching import matching_loss
from mdflow.distillation.samples import FOR_HEAD
from mdflow.distillation.turn import Turn
from mdflow.networks.head import HEAD
from mdflow.networks.modes import fewer_iterations
from mdflow.networks.network import FlowNetwork
from mdflow.training.head import head_loss
from mdflow.training.pseudo_labels.uncertainty import judged_flow
from mdflow.training.runs.history import KEPT_SHARE
from mdflow.training.supervise import freeze_batch_norm
from mdflow.training.unsupervised import add_terms, forward_terms


def label_terms(
    turn: Turn, config: DistillConfig, network: FlowNetwork, batch: Batch, _: float = 0
) -> dict[str, Tensor]:
    """The loss of a step: the distance from masked pseudo-labels, the teacher's terms on plain crops, the head's."""
    if turn.frozen_norm:
        freeze_batch_norm(network)
    image1, image2, valid, weight = (batch[name] for name in ("image1", "image2", "valid1", "weight"))
    features = network.encode_pair(image1, image2) if turn.matching and network._matches_all_pairs else None
    with fewer_iterations(network, turn.most_iterations()):
        distance, flow = judged_flow(network, image1, image2, batch["flow12"], weight, config.supervised, features)
    terms = {"supervised": config.labels * distance if turn.photometric else distance}
    if features:
        terms["matching"] = turn.matching * matching_loss(features[0][0], features[1][0], batch["flow12"], valid)
    if turn.photometric and config.unsupervised and (plain := len(batch["own1"])):
        # Where labels were completed, the frames mislead.
        own = forward_terms(image1[:plain], image2[:plain], flow[:plain], batch["own1"], config.loss)
        add_terms(terms, own, config.unsupervised * plain / len(flow))
    if crops := {key.removeprefix(FOR_HEAD): one for key, one in batch.items() if key.startswith(FOR_HEAD)}:
        terms["head"] = head_loss(network.get_submodule(HEAD), crops)
    return terms | {KEPT_SHARE: valid.mean()}
