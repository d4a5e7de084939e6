"""Synthetic scenes that stand for all other video: what a fine-tuned preset has forgotten.

They are wide, and seen by a fast camera, since large motion is forgotten first, and no refiner finds it again.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from statistics import geometric_mean

from mdflow.data.batches import scaled
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Dataset, Sample, spread
from mdflow.evaluation.examine import Examination, errors_of
from mdflow.networks.network import FlowNetwork

OTHER_SCENES = "other_scenes"  # the figure's name
SIZE, MOTION = (160, 512), (8, 48)  # of the scenes at half their size, as the network of `balanced` sees them
SEED = 2**32  # of no training
FLOOR = 0.05  # pixels added to an error, so that a scene which is nearly exact does not decide the mean


def halved_scenes(count: int, seed: int) -> Dataset:
    """Such scenes at half their size."""
    return Synthetic(count, SIZE, MOTION, seed, camera=1, hard=0.6, texture_count=count)


def validation_scenes(count: int) -> list[Sample]:
    """Scenes that no run learns from, enlarged: that is four times as quick as to render them so."""
    return [scaled(scene, 2 * SIZE[0], 2 * SIZE[1]) for scene in spread(halved_scenes(count, SEED), count)]


@dataclass(frozen=True)
class OtherScenes:
    """An examination that also gives the EPE on scenes; the geometric mean, or the hardest one would decide."""

    examine: Callable[[FlowNetwork], Examination]
    scenes: list[Sample]

    def __call__(self, network: FlowNetwork) -> Examination:
        """The examination, with one more figure."""
        scenes = (scene for scene in self.scenes if scene.known1.any())
        errors = [float(error[scene.known1].mean()) + FLOOR for scene, error in errors_of(network, scenes)]
        found = self.examine(network)
        return replace(found, figures=found.figures | {OTHER_SCENES: geometric_mean(errors) - FLOOR})
