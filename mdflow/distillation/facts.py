"""What a run knows of its video. It is measured once, before the first step, and stored in plan.yaml.

A new fact is a field of `Facts` that `measure` sets. `decide` turns it into a value of a turn, and `facts_lines` prints
it with the setting that overrides it. What differs by kind of video is a row under `videos` in the recipe.
"""

from collections.abc import Mapping
from typing import Any

import numpy as np
from pydantic import Field

from mdflow.config import DistillConfig
from mdflow.data.picture import picture_of
from mdflow.distillation.drives.travel import Travel
from mdflow.distillation.training_data import Material
from mdflow.distillation.turn import Camera, Size
from mdflow.evaluation.binning import work_with_head
from mdflow.evaluation.by_reference import ByReference
from mdflow.evaluation.classical import ByClassicalReference
from mdflow.evaluation.video import is_fixed_camera, noise_of, with_dis_flow
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import WITH_HEAD, candidate_sizes, size_of, work_at
from mdflow.system import ranks
from mdflow.system.settings import Settings


class Candidate(Settings):
    """A size of FastFlowNet, with its error in the video's pixels and its `work_at`; 0 if there is no other size."""

    size: Size
    error: float = 0
    work: float = 0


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
    binnings: tuple[Candidate, ...] = ()
    """The sizes at which the shipped network was tried, to choose the binning of a large video before its split."""
    sizes: dict[str, tuple[Candidate, ...]] = Field(default_factory=dict)
    """For each role whose size is open, its network's sizes at that binning, the preferred one first."""


def measure(
    material: Material,
    validation: ByReference | None,
    open_sizes: Mapping[str, FlowNetwork],
    travel: Travel | None = None,
) -> Facts:
    """Look at the video; all ranks do so together. `open_sizes`: the networks whose size is to be chosen, by role."""
    found: dict[str, Any] = {"frame": material.frames.usual.shape, "binnings": binnings(material)}
    found |= {"travel": travel, "binning": material.division.binning}
    found["sizes"] = {role: candidates(material, validation, role, network) for role, network in open_sizes.items()}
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


def binnings(material: Material) -> list[Candidate]:
    """The sizes by whose errors the video's binning was chosen."""
    return [
        Candidate(size=Size.model_validate(WITH_HEAD[0] | one._asdict()), error=error, work=work_with_head(one))
        for one, error in material.tried.items()
    ]


def candidates(material: Material, validation: ByReference | None, role: str, network: FlowNetwork) -> list[Candidate]:
    """The sizes that a role's network may take; typed options stay as they are.

    What was tried with the binning holds for a network with a head. Other sizes are measured on the held-out pairs.
    """
    config, binning = material.config, material.division.binning
    typed, rebinned = getattr(config, role).options, {"binning": binning} if material.is_rebinned else {}
    if not (validation and size_of(network)):
        return [Candidate(size=Size.model_validate(rebinned))]
    adds_head = isinstance(config, DistillConfig) and config._may_add_head
    is_shipped_head = (adds_head or size_of(network)["head"]) and not isinstance(validation, ByClassicalReference)
    if material.tried and is_shipped_head and WITH_HEAD[0] in candidate_sizes(network, WITH_HEAD[:1], typed):
        return [one for one in binnings(material) if one.size.binning == binning]
    sizes = candidate_sizes(network, validation.sizes(network, adds_head and "head" not in typed), typed)
    errors = validation.by_size(network, sizes) if len(sizes) > 1 else [0.0]
    return [
        Candidate(size=Size.model_validate({**size, **rebinned}), error=binning * error, work=work_at(size, binning))
        for size, error in zip(sizes, errors, strict=True)
    ]
