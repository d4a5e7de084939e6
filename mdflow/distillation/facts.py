"""What a run knows of its video. It is measured once, before the first step, and stored in plan.yaml.

A new fact is a field of `Facts` that `measure` sets. `decide` turns it into a value of a turn, and `facts_lines` prints
it with the setting that overrides it. What differs by kind of video is a row under `videos` in the recipe.
"""

from typing import Any

import numpy as np

from mdflow.data.picture import picture_of
from mdflow.distillation.training_data import Material
from mdflow.distillation.turn import Camera
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.evaluation.video import is_fixed_camera, noise_of, with_dis_flow
from mdflow.labels.drives.travel import Travel
from mdflow.system import ranks
from mdflow.system.settings import Settings


class Facts(Settings):
    """A stored plan that lacks a fact means its default. A run without a reference flow knows only DIS's flow."""

    frame: tuple[int, int]
    """Height and width of most frames."""
    picture: tuple[int, int, int, int] | None = None
    """Top, left, height and width of the part of a frame between black bars; none: it has no bars."""
    noise: float | None = None
    """The part of the contrast that the reference flow does not explain, in the median over the held-out pairs."""
    camera: Camera | None = None
    """Whether the camera is fixed or travels over the ground; any other one turns."""
    travel: Travel | None = None
    """Of a camera that travels, a focus of expansion. It is looked for only with `complete_labels`."""
    binning: int = 1
    """The binning at which the run works."""


def measure(material: Material, validation: ByReference | None, travel: Travel | None = None) -> Facts:
    """Look at the video; all ranks do so together."""
    found: dict[str, Any] = {"frame": material.frames.usual.shape, "travel": travel}
    found["binning"] = material.division.binning
    if pair := next(material.frames.with_motion(), None):
        rows, columns = part = picture_of(pair)
        if (shape := pair.image1[part].shape) != pair.image1.shape:
            found["picture"] = rows.start, columns.start, *shape[:2]
    if validation:
        found["noise"] = float(np.median([noise_of(one) for one in validation.references]))
    if travel:
        found["camera"] = "travels"
    elif pairs := validation.references if validation else with_dis_flow(material.division.pairs):
        found["camera"] = "fixed" if is_fixed_camera(pairs, [np.asarray(one.flow12) for one in pairs]) else "turns"
    return ranks.from_first(Facts(**found))
