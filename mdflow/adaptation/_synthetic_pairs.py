"""Pairs with exact flow that have a video's own content, motion and noise.

After RealFlow (Han et al. 2022) and Noise2Noise (Lehtinen et al. 2018). A frame that is warped together with its noise
teaches that noise can be matched. So the two are separated first, and each image gets the noise of another frame.
"""

from collections.abc import Sequence
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.data.augment.distractors import waves
from mdflow.data.sample import Sample
from mdflow.evaluation._five_frames import FlowOf, flows_from_middle
from mdflow.ops._arrays import inverted, length, pixel_grid, sampled, stays_inside

SLOWEST = 0.5  # pixels: the motion that is added to a still scene, or all flow would be learned to be zero
JITTER = 8  # pixels by which a residual is moved: in its place it would bring back the errors of the alignment
SCALES = 0.7, 2.1  # of a scene's flow: mostly up, since flow that is estimated in noise and averaged is too smooth
STRAIN, WAVELENGTHS = 0.12, (20, 120)  # of a synthetic warp: its largest slope, and its range of pixels
RADII = 15, 80  # of pasted shapes, in pixels
SHAPES = 3  # the most of a pair


class Scene(NamedTuple):
    """A frame (H,W,3) without its noise, what five frames differ from it by (5,H,W,3), both int16, and its flow."""

    clean: np.ndarray
    residuals: np.ndarray
    flow: np.ndarray


class Layer(NamedTuple):
    """Two images (H,W,3) uint8 and the flows between them."""

    image1: np.ndarray
    image2: np.ndarray
    flow12: np.ndarray
    flow21: np.ndarray


def scene_of(flow_of: FlowOf, frames: np.ndarray) -> Scene:
    """Align five frames with the third: their mean is the scene, and the rest is noise, speckle or rain."""
    flows = flows_from_middle(flow_of, frames)
    aligned = np.array([sampled(*each, cv2.INTER_CUBIC) for each in zip(frames, flows, strict=True)], np.int16)
    clean = np.rint(aligned.mean(0)).astype(np.int16)
    half = cv2.resize((flows[4] - flows[1]) / 3, None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA)
    even = cv2.merge([cv2.medianBlur(plane, 5) for plane in cv2.split(half)])
    residuals = aligned - clean
    # Speckle that fades, and errors of the alignment, grow over five frames; a pair is to differ as neighbours do.
    gain = (np.abs(np.diff(aligned[1:4], axis=0)).mean() + 1e-3) / (2**0.5 * np.abs(residuals).mean() + 1e-3)
    return Scene(clean, np.rint(residuals * np.float32(gain)).astype(np.int16), cv2.resize(even, None, fx=2, fy=2))


def synthetic_pair(scenes: Sequence[Scene], rng: np.random.Generator) -> Sample:
    """One of the scenes in motion, behind shapes cut from others: estimated flow has no sharp edges to learn."""
    image1, image2, flow, _ = layer_of(scenes[int(rng.integers(len(scenes)))], rng.uniform(0, 0.5), rng)
    for _ in range(rng.integers(SHAPES + 1)):
        front = layer_of(scenes[int(rng.integers(len(scenes)))], 1, rng)
        cover1 = shape_in(flow.shape[:2], rng)
        cover2 = sampled(cover1, front.flow21)
        image1 = cv2.blendLinear(front.image1, image1, cover1, 1 - cover1)
        image2 = cv2.blendLinear(front.image2, image2, cover2, 1 - cover2)
        flow = np.where(cover1[..., None] > 0.5, front.flow12, flow)
    return Sample("synthetic", image1, image2, flow, stays_inside(flow))


def layer_of(scene: Scene, shift: float, rng: np.random.Generator) -> Layer:
    """A scene before and after a motion like its own, each time with other noise."""
    flow12 = motion_like(scene.flow, shift, rng)
    flow21 = inverted(flow12)
    first, second = rng.choice(len(scene.residuals), 2, replace=False)
    jitter, gain = rng.integers(-JITTER, JITTER + 1, (2, 2)).astype(np.float32), rng.uniform(0.7, 1.3)
    # Interpolated noise would be weaker at half pixels, and so betray the flow.
    noise1 = sampled(scene.residuals[first], jitter[0], cv2.INTER_NEAREST)
    noise2 = sampled(scene.residuals[second], flow21 + jitter[1], cv2.INTER_NEAREST)
    image1 = cv2.addWeighted(scene.clean, 1, noise1, gain, 0, dtype=cv2.CV_8U)
    image2 = cv2.addWeighted(sampled(scene.clean, flow21, cv2.INTER_CUBIC), 1, noise2, gain, 0, dtype=cv2.CV_8U)
    return Layer(image1, image2, flow12, flow21)


def motion_like(flow: np.ndarray, shift: float, rng: np.random.Generator) -> np.ndarray:
    """A flow scaled by chance, and shifted by about `shift` times its mean length.

    Every other one gets a synthetic warp too, since what the preset has smoothed away is not in its flow.
    """
    speed = max(float(length(flow[::8, ::8]).mean()), SLOWEST)
    flow = flow * float(rng.choice([-1, 1]) * rng.uniform(*SCALES)) + shift * speed * rng.standard_normal(2, np.float32)
    if rng.random() < 0.5:
        wavelength = float(np.exp(rng.uniform(*np.log(WAVELENGTHS))))
        height = min(wavelength * rng.uniform(0, STRAIN), 2 * speed)
        flow += height * np.dstack([waves(flow.shape[:2], wavelength, rng) for _ in range(2)])
    return flow


def shape_in(size: tuple[int, ...], rng: np.random.Generator) -> np.ndarray:
    """How much of each pixel an ellipse with a wavy outline covers."""
    centre, radii = np.array([rng.uniform(0, size[::-1]), rng.uniform(*RADII, 2)], np.float32)
    inside = 1 + 0.2 * waves(size, 30, rng) - length((pixel_grid(size) - centre) / radii)
    return (inside * radii.mean()).clip(0, 1)
