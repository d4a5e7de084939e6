"""How well a flow explains a pair of frames."""

import cv2
import numpy as np

import mdflow


def residual(pair, flow):
    """Gray levels (H,W) between frame 1 and the warped frame 2; blurred, since interpolation alone lowers noise."""
    difference = pair.image1 - mdflow.warp(pair.image2.astype(np.float32), flow)
    return abs(cv2.GaussianBlur(difference.mean(2), (5, 5), 1))
