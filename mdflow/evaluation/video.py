"""What a pair's estimated flow tells of a video: its noise, and whether its camera is fixed. Bars do not count."""

from collections.abc import Sequence

import cv2
import numpy as np

from mdflow.data.picture import picture_of
from mdflow.data.sample import Sample
from mdflow.inference.predictor import Predictor
from mdflow.networks.dis import SMALLEST, DISFlow
from mdflow.ops.arrays import sampled, stays_inside
from mdflow.ops.motion_weights import is_mostly_still

WINDOW = 15, 15  # pixels, within which a change of light is taken off and the rest is averaged


def with_dis_flow(pairs: Sequence[Sample]) -> list[Sample]:
    """Those pairs that are large enough for DIS, with its flow."""
    flow_of, large = Predictor(DISFlow()), (one for one in pairs if min(one.image1.shape[:2]) >= SMALLEST)
    return [Sample(one.name, one.image1, one.image2, np.asarray(flow_of(one.image1, one.image2))) for one in large]


def is_fixed_camera(pairs: Sequence[Sample], flows: Sequence[np.ndarray]) -> bool:
    """Whether most of the picture stands still in most pairs, by their flows (H,W,2)."""
    inner = [flow[picture_of(pair)] for pair, flow in zip(pairs, flows, strict=True)]
    return 2 * sum(is_mostly_still(flow, stays_inside(flow)) for flow in inner) > len(pairs)


def noise_of(pair: Sample) -> float:
    """The median difference between a labelled pair's frames along its flow, as a share of the first one's contrast.

    The median passes over occlusions and lost objects. The contrast is the standard deviation of the gray levels.
    """
    flow = np.asarray(pair.flow12)[part := picture_of(pair)]
    if not (inside := stays_inside(flow)).any():
        return 0
    one, two = (cv2.cvtColor(rgb[part], cv2.COLOR_RGB2GRAY).astype(np.float32) for rgb in (pair.image1, pair.image2))
    change = one - sampled(two, flow)
    left = cv2.blur(np.abs(change - cv2.blur(change, WINDOW)), WINDOW)
    return float(np.median(left[inside]) / max(float(one.std()), 1))
