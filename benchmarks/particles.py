"""Flow of laboratory images: particles, cells and warm air of known motion, as a 16-bit TIFF stack.

    python -m benchmarks.particles --speed balanced --network dis [--keep FOLDER]

prints the error of each speed and network in pixels, with OpenPIV's beside it where that is installed (pip install
openpiv). All are compared at the centres of windows of 32 pixels, half of them shared, which is where OpenPIV has
vectors.
"""

import argparse
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import cv2
import numpy as np

from mdflow.commands.predictor import name_and_checkpoint, open_network
from mdflow.data.reading.footage import open_footage
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import PRESETS
from mdflow.reports.tables import text_table

SIZE, WINDOW = 256, 32
Flow = Callable[[np.ndarray, np.ndarray], np.ndarray]


@dataclass(frozen=True)
class Scene:
    """Spots of light that move: how many a pixel, how wide in pixels, how many counts each over how much background."""

    density: float
    widths: tuple[float, float]
    counts: float
    background: float
    noise: float


SCENES = {
    "particles": Scene(0.03, (0.9, 1.4), 3000, 200, 20),
    "cells": Scene(0.004, (2, 7), 400, 100, 8),
    "warm air": Scene(0.02, (3, 12), 60, 29000, 4),
}


def motion(points: np.ndarray) -> np.ndarray:
    """The displacement (N,2) of points (N,2): a vortex of up to 6 pixels in a stream that is faster at the top."""
    x, y = ((points - SIZE / 2) / SIZE).T
    swirl = 40 * np.exp(-12 * (x**2 + y**2))
    return np.stack([-swirl * y + 2 - 3 * y, swirl * x], axis=1)


def picture(points: np.ndarray, widths: np.ndarray, scene: Scene, rng: np.random.Generator) -> np.ndarray:
    """A camera's frame (SIZE,SIZE) uint16 of the spots."""
    light = np.full((SIZE, SIZE), scene.background, np.float64)
    for (x, y), width in zip(points, widths, strict=True):
        reach = int(4 * width) + 1
        columns = np.arange(max(int(x) - reach, 0), min(int(x) + reach + 1, SIZE))
        rows = np.arange(max(int(y) - reach, 0), min(int(y) + reach + 1, SIZE))
        if len(rows) and len(columns):
            spot = np.exp(-((rows[:, None] - y) ** 2 + (columns - x) ** 2) / (2 * width**2))
            light[rows[0] : rows[-1] + 1, columns[0] : columns[-1] + 1] += scene.counts * spot
    return (light + rng.normal(0, scene.noise, light.shape)).clip(0, 65535).astype(np.uint16)


def film(scene: Scene, seed: int = 0) -> list[np.ndarray]:
    """Two frames of a scene."""
    rng = np.random.default_rng(seed)
    points = rng.uniform(-20, SIZE + 20, (int(scene.density * (SIZE + 40) ** 2), 2))
    widths = rng.uniform(*scene.widths, len(points))
    return [picture(place, widths, scene, rng) for place in (points, points + motion(points))]


def centres() -> np.ndarray:
    """Where the windows' centres are, (N,2)."""
    first = np.arange(WINDOW / 2 - 0.5, SIZE - WINDOW / 2, WINDOW / 2)
    return np.stack(np.meshgrid(first, first), axis=-1).reshape(-1, 2)


def error(vectors: np.ndarray) -> float:
    """The mean distance in pixels of vectors (N,2) at the centres from the true ones."""
    return float(np.linalg.norm(vectors - motion(centres()), axis=1).mean())


def at_centres(flow: np.ndarray) -> np.ndarray:
    """A dense flow (H,W,2) at the centres."""
    x, y = centres().astype(np.float32).T[:, None]
    return cv2.remap(flow, x, y, cv2.INTER_LINEAR)[0]


def openpiv(frames: list[np.ndarray]) -> np.ndarray | None:
    """OpenPIV's vectors at the centres; None where it is not installed."""
    try:
        from openpiv.pyprocess import extended_search_area_piv
    except ImportError:
        return None
    pair = [frame.astype(np.int32) for frame in frames]
    x, y, _ = extended_search_area_piv(*pair, window_size=WINDOW, overlap=WINDOW // 2, search_area_size=WINDOW)
    return np.nan_to_num(np.stack([x, y], axis=-1).reshape(-1, 2))


def measure(frames: list[np.ndarray], path: Path, flows: dict[str, Flow]) -> dict[str, float]:
    """The error of each way on two frames, which are read from a TIFF stack."""
    cv2.imwritemulti(str(path), frames)
    ((_, image1, image2),) = open_footage([path]).pairs()
    found = {name: error(at_centres(flow(image1, image2))) for name, flow in flows.items()}
    vectors = openpiv(frames)
    return found if vectors is None else found | {"OpenPIV": error(vectors)}


def main() -> None:
    """Measure all on every scene."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--speed", action="append", choices=PRESETS, default=[], help="as of predict; may be repeated")
    parser.add_argument("--network", action="append", default=[], help="NAME[=FILE], not refined (fastflownet, dis)")
    parser.add_argument("--keep", type=Path, help="where the stacks go, to look at")
    arguments = parser.parse_args()
    flows: dict[str, Flow] = {speed: Predictor(speed=speed) for speed in arguments.speed}
    names = arguments.network or ([] if flows else ["fastflownet", "dis"])
    flows |= {name: Predictor(open_network(*name_and_checkpoint(name, None), [])) for name in names}
    with tempfile.TemporaryDirectory() as scratch:
        folder = arguments.keep or Path(scratch)
        folder.mkdir(parents=True, exist_ok=True)
        found = {name: measure(film(scene), folder / f"{name}.tif", flows) for name, scene in SCENES.items()}
    still = error(np.zeros_like(centres()))
    columns = list(next(iter(found.values())))
    rows = [[scene, f"{still:.2f}", *(f"{errors[name]:.2f}" for name in columns)] for scene, errors in found.items()]
    print(text_table(["error in pixels", "no motion", *columns], rows))


if __name__ == "__main__":
    main()
