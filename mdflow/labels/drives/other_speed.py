"""Pairs of a travelling camera whose ground passes faster or slower than it did, so that one speed teaches others."""

from dataclasses import replace

import cv2
import numpy as np

from mdflow.data.sample import CompletedSample, Sample, added_in
from mdflow.ops.arrays import length, pixel_grid

FASTEST = 0.25  # the most that is added, as a share of the distance to the ground at the frame's lower edge
SLOWER, SLOWEST = 0.5, 0.6  # the share of the pairs that lose speed, and the share of it that they lose at most
NEAREST = 0.3  # of its distance that a point keeps; only labels far outside the frame would come nearer


def with_other_speed(pair: Sample, rng: np.random.Generator) -> Sample:
    """A pair with completed labels, with its forward ones alone. One of its frames is warped nearer to the ground.

    The warp is that of a plane below the point that the added labels come from. The labels follow it exactly, and
    those that were added as standing stay in place. A pair without moving added labels is given as it is.
    """
    flow, added = np.asarray(pair.flow12), added_in(pair)
    is_moving, grid = length(flow) > 0, pixel_grid(added.shape)
    points, flows = (one[::8, ::8][(added & is_moving)[::8, ::8]] for one in (grid, flow))
    normals = flows[:, ::-1] * (1, -1)
    focus, _, rank, _ = np.linalg.lstsq(normals, (normals * points).sum(1))
    if rank < 2 or not 0 < focus[1] < len(flow) - 1:
        return pair
    rays = grid - focus.astype(np.float32)
    ground = (rays[..., 1] > 0) & (is_moving | ~added)
    below = np.square(points[:, 1] - focus[1])
    speed = flows[:, 1] @ below / (below @ below)  # a plane's vertical flow is about speed * below
    share, is_slower = rng.random(), rng.random() < SLOWER
    rate = ground * np.float32(share * (SLOWEST * abs(speed) if is_slower else FASTEST / max(rays[-1, 0, 1], 1)))
    sources = rays / (1 + rate * rays[..., 1])[..., None] - rays[0, 0]

    def nearer(array: np.ndarray, interpolation: int = cv2.INTER_NEAREST) -> np.ndarray:
        return cv2.remap(array, sources[..., 0], sources[..., 1], interpolation, borderMode=cv2.BORDER_REPLICATE)

    pair = replace(pair, flow21=None, valid2=None)
    if (speed >= 0) != is_slower:  # the second frame is warped
        ends = rays + flow
        flow = ends / (1 - rate * ends[..., 1].clip(0)).clip(NEAREST)[..., None] - rays
        return replace(pair, image2=nearer(pair.image2, cv2.INTER_LINEAR), flow12=flow)
    valid, added = (nearer(mask.view(np.uint8)) > 0 for mask in (pair.known1, added))
    flow = sources + nearer(flow) - (rays - rays[0, 0])
    return CompletedSample(pair.name, nearer(pair.image1, cv2.INTER_LINEAR), pair.image2, flow, valid, added1=added)
