"""What a training without labels makes of its video: the split, the order of its pairs, and validation."""

import math
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from mdflow.config import CLASSICAL, DistillConfig, RunConfig
from mdflow.data.frame_sizes import FrameSizes
from mdflow.data.sample import Dataset
from mdflow.data.split import Binning, Division, ForTraining, divide, read_division, sources_of
from mdflow.distillation.binning import Chooser
from mdflow.distillation.turn import Turn
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.distillation.validation.classical import ByClassicalReference
from mdflow.labels.labels import Stage
from mdflow.labels.order import PairOrder
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import on_binned_video, size_of
from mdflow.system import ranks
from mdflow.system.memory import release_pages
from mdflow.training.devices import pick_device
from mdflow.training.runs.folder import begun
from mdflow.training.runs.resuming import DIVISION

VALIDATED = 400_000  # pixels of held-out pairs for each minute of a core, which take about a sixth of it
FEWEST, FEWEST_LARGE = 2, 3  # pairs; of large frames each shows only a window


@dataclass
class Material:
    """A run's video with its split, as `set_up` makes it."""

    config: RunConfig
    video: Dataset  # to learn from
    division: Division
    frames: FrameSizes

    @cached_property
    def order(self) -> PairOrder:
        """The order in which a distillation labels the pairs."""
        assert isinstance(self.config, DistillConfig) and isinstance(self.video, ForTraining)
        return PairOrder(self.video, self.config)

    def validation(self, labellers: Iterable[FlowNetwork] = (), stages: Sequence[Stage] = ()) -> ByReference:
        """On the held-out pairs, with these networks' pseudo-labels as they are now; `stages` complete the flow."""
        kind = ByClassicalReference if getattr(self.config, "reference_flow", True) == CLASSICAL else ByReference
        return kind(self.division.pairs, labellers, getattr(self.config, "refiner", True), stages=stages)

    def binned_for(self, networks: Mapping[str, FlowNetwork], turns: Iterable[Turn]) -> AbstractContextManager[None]:
        """`on_binned_video` of a distillation's networks. On whole frames, one that only labels keeps its binning."""
        roles = networks if self.division.binning > 1 else {turn.role for turn in turns}
        own = [networks[role] for role in roles if size_of(networks[role])]
        return on_binned_video(own, self.division.binning)


def set_up(
    config: RunConfig,
    video: Dataset,
    other: Dataset | None,
    resumed: Path | None,
    binning: int | None = 1,
    travels: bool = False,
) -> Material:
    """With the split that the `resumed` run has stored, or else a new one, for which a `binning` of None is chosen.

    `other` video validates, if there is any. If the camera `travels`, frames are binned until they can be labelled
    whole, and held-out pairs have the frame before.
    """
    found, frames = None, FrameSizes(other if other is not None and is_synthetic(video) else video)
    chooser = Chooser(frames, whole=travels)
    if ranks.number() == 0 and resumed and (resumed / DIVISION).exists():
        found = read_division(resumed / DIVISION, video)
    elif ranks.number() == 0:
        has_begun = resumed is not None and begun(resumed)  # in a release that stored no split
        way: Binning = binning or (1 if has_begun else chooser)
        found = divide(video, config.score_pairs, other, way, travels, getattr(config, "offline", False))
        found = chooser.on_usual_pairs(found) if other is None else found
    release_pages()  # of the whole frames
    division = ranks.from_first(found)
    assert division is not None
    return Material(config, ForTraining(video, division), division, frames)


def is_synthetic(video: Dataset) -> bool:
    """Whether it has only synthetic scenes."""
    return all(source.name == "synthetic" for source, _ in sources_of(video))


def affordable(config: RunConfig, pixels: int, is_large: bool) -> int:
    """How many pairs of so many pixels validate where `score_pairs` is not typed: in minutes of a CPU, only a few."""
    if not (minutes := getattr(config, "minutes", None)) or pick_device(config.device).type != "cpu":
        return config.score_pairs
    fewest = ranks.count() * math.ceil(FEWEST_LARGE / ranks.count()) if is_large else FEWEST
    return min(max(ranks.count() * round(VALIDATED * minutes / pixels), fewest), config.score_pairs)
