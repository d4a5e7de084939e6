"""Two ways in which a run works on fewer pixels than a large video has: binning, and a window."""

import zlib
from dataclasses import replace
from typing import Any

import cv2
import numpy as np

from mdflow.data.batches import scaled
from mdflow.data.curation.small_things import detailed
from mdflow.data.overlays import overlay_of
from mdflow.data.sample import Dataset, Sample

WINDOW = 480, 640  # of a large frame, for a network that sees it at half scale
WIDE_WINDOW = 896, 1024  # for one that may see it at quarter scale
WHOLE = 500_000  # pixels up to which a frame is never cut; those of KITTI and Sintel have fewer
CELL = 16  # pixels a side over which a change between two frames is averaged, so that noise counts little
OVERLAY = 10  # odds of all cells of a timecode together: above those of a still scene, in case it is a thing that moves


def binned(pair: Sample, binning: int) -> Sample:
    """The pair with the means of so many pixels a side; rows and columns that are left over are dropped."""
    if binning == 1:
        return pair
    height, width = (max(side // binning, 1) for side in pair.image1.shape[:2])
    return scaled(part_of(pair, 0, 0, binning * height, binning * width), height, width)


class Binned:
    """A dataset whose pairs are `binned`."""

    def __init__(self, dataset: Dataset, binning: int) -> None:
        self.name, self.dataset, self.binning = dataset.name, dataset, binning

    def __len__(self) -> int:
        return len(self.dataset)

    def __getitem__(self, index: int) -> Sample:
        return binned(self.dataset[index], self.binning)


def stays_whole(pixels: float, window: tuple[int, int] = WIDE_WINDOW) -> bool:
    """Whether frames of so many pixels are not cut to a window."""
    return bool(pixels <= max(1.05 * window[0] * window[1], WHOLE))


def windowed(pair: Sample, window: tuple[int, int]) -> Sample:
    """A part of a large pair with the pixels of a `window` (height, width), in that shape if the frames allow.

    The frames decide the place. It is likelier where they differ more, so a fixed camera's window has what moves.
    What changes in place, as a timecode does, counts little.
    """
    sides, pixels = np.array(pair.image1.shape[:2]), window[0] * window[1]
    if stays_whole(sides.prod(), window):
        return pair
    height = min(pixels // min(window[1], sides[1]), sides[0])
    size = np.array([height, min(pixels // height, sides[1])])
    chances, seed = chances_of(pair)
    cell = np.random.default_rng(seed).choice(chances.size, p=chances.ravel())
    corner = (CELL * np.array(divmod(cell, chances.shape[1])) - size // 2).clip(0, sides - size)
    return part_of(pair, *corner, *size)


def chances_of(pair: Sample) -> tuple[np.ndarray, int]:
    """Each cell's chance to be the middle of a pair's window, and a seed that the frames decide."""
    cells = np.maximum(np.array(pair.image1.shape[:2]) // CELL, 1)
    grays = [cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in (pair.image1, pair.image2)]
    change = cv2.resize(cv2.absdiff(*grays), cells[::-1].tolist(), interpolation=cv2.INTER_AREA)
    odds = (change - np.median(change) - 1).clip(0.01).ravel() ** 2
    overlay = overlay_of(*map(detailed, grays)).astype(np.float32)
    covered = cv2.resize(overlay, cells[::-1].tolist(), interpolation=cv2.INTER_AREA).ravel() > 0
    odds[covered] = odds[covered].clip(max=OVERLAY / max(int(covered.sum()), 1))
    return (odds / odds.sum()).reshape(cells), zlib.crc32(change.tobytes())


def part_of(pair: Sample, top: int, left: int, height: int, width: int) -> Sample:
    """A rectangle of all of a pair's maps."""
    maps = {name: one for name, one in vars(replace(pair, fine12=None)).items() if isinstance(one, np.ndarray)}
    parts: dict[str, Any] = {name: np.ascontiguousarray(maps[name][top:, left:][:height, :width]) for name in maps}
    return replace(pair, fine12=None, **parts)
