"""The size that a run gives a FastFlowNet, once the binning of its video is settled."""

from collections.abc import Mapping
from dataclasses import dataclass

import numpy as np

from mdflow.data._frame_sizes import FrameSizes
from mdflow.evaluation._binning import Choice
from mdflow.evaluation._by_reference import ByReference
from mdflow.evaluation._classical import ByClassicalReference
from mdflow.evaluation._reference import geometric_mean
from mdflow.networks._sizes import WITH_HEAD, Size, best_trade, candidate_sizes, first_near_best, size_of, work_at
from mdflow.networks.fastflownet import LARGE
from mdflow.networks.network import FlowNetwork


@dataclass
class Sizing:
    """What is known of a video's size. `choice`: what its binning was chosen with, if this run has chosen one."""

    frames: FrameSizes
    binning: int = 1
    choice: Choice | None = None
    accurate: Size | None = None  # with its binning; known once `best` has chosen for frames of 720p or more

    def best(self, validation: ByReference, network: FlowNetwork, typed: Mapping[str, object], head: bool) -> Size:
        """The size to take; `head`: it may add one. `typed` options stay as they are.

        The input scale that was chosen with the binning holds for a network with a head. Others are measured here.
        """
        if not size_of(network) or self.frames.pixels < LARGE:
            return validation.best_size(network, typed, head)
        if self.choice and (head or size_of(network)["head"]) and not isinstance(validation, ByClassicalReference):
            size = {**WITH_HEAD[0], "shrink": self.choice.taken.shrink}
            if size in candidate_sizes(network, [size], typed):
                self.accurate = self.choice.accurate._asdict()
                return size
        if len(sizes := validation.candidates(network, typed, head)) == 1:
            return sizes[0]
        by_pair = validation.by_size(network, sizes)
        errors = self.binning * np.array([geometric_mean(one) for one in by_pair])
        if self.choice and self.choice.accurate.binning != self.binning:
            self.accurate = self.choice.accurate._asdict()
        else:
            self.accurate = {"binning": self.binning, **sizes[errors.argmin()]}
        if validation.is_fixed_camera():  # a tenth of a pixel in the frame's mean could be all of the small things
            return sizes[first_near_best(by_pair)]
        return sizes[best_trade(errors, [work_at(size, self.binning) for size in sizes])]
