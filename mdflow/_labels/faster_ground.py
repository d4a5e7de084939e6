"""Pairs of a travelling camera whose ground passes faster than it did, so that a slow drive also teaches a fast one."""

from dataclasses import dataclass, replace

import cv2
import numpy as np

from mdflow._labels.ego_motion import coordinates_of
from mdflow._labels.travel import Travel
from mdflow.data.sample import Sample, _added_in, _Completed

FASTEST = 0.25  # the most that is added, as a share of the distance to the ground at the frame's lower edge
NEAREST = 0.3  # of its distance that a point keeps; only labels far outside the frame would come nearer


@dataclass(frozen=True)
class FasterGround:
    """The augmentation `with_faster_ground`, for a `share` of the pairs of a travelling camera."""

    travel: Travel
    share: float

    def __call__(self, pair: Sample, rng: np.random.Generator) -> Sample:
        is_drawn = self.travel.fits(pair.image1.shape) and rng.random() < self.share
        return with_faster_ground(pair, self.travel, rng) if is_drawn else pair


def with_faster_ground(pair: Sample, travel: Travel, rng: np.random.Generator) -> Sample:
    """A labelled pair with its forward labels alone. The frame that is nearer to the ground is warped nearer still.

    The warp is that of a plane below the horizon. The labels follow it exactly, and the bonnet stays in place.
    """
    flow, shape = np.asarray(pair.flow12), pair.image1.shape[:2]
    rays = (coordinates_of(shape) - np.array(travel.heading, np.float32)) * shape[1]
    ground = (rays[..., 1] > 0) & ~travel.on_bonnet(shape)
    rate = ground * np.float32(rng.uniform(0, FASTEST) / max(rays[-1, 0, 1], 1))
    sources = rays / (1 + rate * rays[..., 1])[..., None] - rays[0, 0]

    def nearer(array: np.ndarray, interpolation: int = cv2.INTER_NEAREST) -> np.ndarray:
        return cv2.remap(array, sources[..., 0], sources[..., 1], interpolation, borderMode=cv2.BORDER_REPLICATE)

    pair = replace(pair, flow21=None, valid2=None)
    if flow[::8, ::8, 1][(ground & pair.known1)[::8, ::8]].sum() >= 0:  # the ground comes nearer
        ends = rays + flow
        flow = ends / (1 - rate * ends[..., 1].clip(0)).clip(NEAREST)[..., None] - rays
        return replace(pair, image2=nearer(pair.image2, cv2.INTER_LINEAR), flow12=flow)
    valid, added = (nearer(mask.view(np.uint8)) > 0 for mask in (pair.known1, _added_in(pair)))
    flow = sources + nearer(flow) - (rays - rays[0, 0])
    return _Completed(pair.name, nearer(pair.image1, cv2.INTER_LINEAR), pair.image2, flow, valid, added1=added)
