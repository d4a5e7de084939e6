"""Noisy video with exact flow."""

import cv2
import numpy as np

from mdflow.data.io import write_image


def panning(count=5, step=2, noise=0.0, seed=0, size=(64, 128)):
    """Frames of a smooth texture that moves `step` pixels to the left, each with its own noise."""
    rng = np.random.default_rng(seed)
    wide = cv2.GaussianBlur(rng.normal(0, 1, (size[0], size[1] + count * step, 3)), (0, 0), 2) * 200 + 128
    frames = np.array([wide[:, number * step :][:, : size[1]] for number in range(count)])
    return (frames + rng.normal(0, noise, frames.shape)).round().clip(0, 255).astype(np.uint8)


def swirling(seed, count=10, size=128):
    """Frames of bright dots in steady eddies, and the flow between any two in a row."""
    rng = np.random.default_rng(seed)
    phase, dots, frames = rng.uniform(0, 6, 2), rng.uniform(-20, size + 20, (450, 2)), []
    for _ in range(count):
        across, down = np.exp(-((dots.T[..., None] - np.arange(size)) ** 2) / 1.5)
        frames.append(200 * down.T @ across + rng.normal(20, 8, (size, size)))
        dots = dots + 2 * np.sin(dots[:, ::-1] / 9 + phase)
    flow = 2 * np.sin(np.dstack(np.indices((size, size))) / 9 + phase)
    return np.clip(frames, 0, 255).astype(np.uint8)[..., None].repeat(3, 3), flow


def banded(seed, count):
    """A faint texture that moves left by two pixels, behind noise of whole rows and columns as thermal sensors have."""
    rng, frames = np.random.default_rng(seed), panning(count, 2, 4, seed, (128, 128)) / 2 + 64
    frames = frames + rng.normal(0, 12, (count, 128, 1, 1)) + rng.normal(0, 12, (count, 1, 128, 1))
    return frames.clip(0, 255).astype(np.uint8)


def written(folder, frames):
    """A new folder of these frames."""
    folder.mkdir(parents=True)
    for number, frame in enumerate(frames):
        write_image(folder / f"{number:04d}.png", frame)
    return folder
