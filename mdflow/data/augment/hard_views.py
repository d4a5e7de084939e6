"""Training samples that are harder than the pairs whose pseudo-labels they have."""

from collections.abc import Iterator

import cv2
import numpy as np
import torch

from mdflow.data.augment.affine import source_matrix
from mdflow.data.augment.copy_paste import Collages, halved
from mdflow.data.augment.distractors import waves
from mdflow.data.augment.plain_crops import FLIPS
from mdflow.data.batches import either_way
from mdflow.data.sample import UNKNOWN_FLOW, Dataset, Sample, known_pixels

# Real pairs stay among the samples: with warps of single frames alone, slow scenes get much worse.
EXACT = 0.3  # share of the samples that show one frame twice: their flow is exact, on blank surfaces too
ZOOM = 0.65  # the smallest view, as a share of the largest that fits into a frame
PACES = 0.003, 0.1  # the slowest and the fastest added motion, as shares of the view's width
TURN, BEND = 0.8, 0.35  # turns and zooms, and bending, for each share of the pace


def at_rest(pair: Sample) -> Sample:
    """Frame 1 twice, labelled."""
    return Sample(pair.name, pair.image1, pair.image1, flow12=np.zeros((*pair.image1.shape[:2], 2), np.float32))


class HardViews(Collages):
    """Copy-paste samples whose background has a camera's motion and a smooth warp added, slow to fast.

    No photometric loss reaches large motion or what leaves the frame; here both have labels (Stone et al., CVPR 2021).
    `flips` are the probabilities of a horizontal and of a vertical flip of the background.
    """

    def __init__(
        self,
        dataset: Dataset,
        size: tuple[int, int],
        seed: int,
        colour: float = 0.5,
        asymmetric: float = 0,
        flips: tuple[float, float] = FLIPS,
    ) -> None:
        from mdflow.data.augment.colour import Colour  # a second, which other commands should not pay

        super().__init__(dataset, size, seed)
        self.flips = flips
        self.colour = Colour(colour, asymmetric) if colour else None

    def _recoloured(self, images: list[np.ndarray], rng: np.random.Generator) -> Iterator[np.ndarray]:
        one, two = map(halved, images)
        return iter(self.colour(one, two, int(rng.integers(2**31))) if self.colour else (one, two))

    def sample(self, number: int) -> Sample:
        """The one of that number, in arrays."""
        parts = {name: np.ascontiguousarray(one.permute(1, 2, 0).numpy()) for name, one in self[number].items()}
        return Sample(f"{number:06d}", parts["image1"], parts["image2"], parts["flow12"], parts["valid1"][..., 0])

    def ground(self, rng: np.random.Generator) -> tuple[list[np.ndarray], np.ndarray, np.ndarray]:
        """Two views of a pair, their flow, and 255 where that is known."""
        pair = either_way(self.dataset[int(rng.integers(len(self.dataset)))], rng)
        pair = at_rest(pair) if rng.random() < EXACT else pair
        pace = np.exp(rng.uniform(*np.log(PACES)))
        first, second = self._cameras(np.array(pair.image1.shape[1::-1]), pace, rng)
        source = cv2.transform(self.places + self._bending(pace, rng), first)
        columns, rows = cv2.split(source)
        size, flags = self.sides.tolist(), cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
        images = [
            cv2.remap(pair.image1, columns, rows, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE),
            cv2.warpAffine(pair.image2, second, size, flags=flags, borderMode=cv2.BORDER_REPLICATE),
        ]
        flow, known = flow_at(pair, columns, rows)
        return images, cv2.transform(source + flow, cv2.invertAffineTransform(second)) - self.places, known

    def _cameras(self, whole: np.ndarray, pace: float, rng: np.random.Generator) -> tuple[np.ndarray, np.ndarray]:
        """For each view the affine map (2,3) to its frame of `whole` (width, height)."""
        scales = min(whole / self.sides) * ZOOM ** rng.random() * rng.uniform(0.85, 1, 2)
        middle = (whole - 1) / 2 + (whole - scales * self.sides) * rng.uniform(-0.5, 0.5, 2)
        way = scales * rng.normal(0, pace, 2) * self.sides / 2
        scales = scales * np.where(rng.random(2) < self.flips, -1, 1)
        second = np.array([[0], [TURN * pace]])  # which alone turns, zooms, stretches and shears against the first
        scales = scales * np.exp(second * (rng.normal() + rng.normal(0, 0.4, 2)))
        angles = np.degrees(rng.normal(0, 0.08) + second[:, 0] * rng.normal(0, 0.5))
        parts = np.array([middle - way, middle + way]), scales, angles, 1.0 * self.sides, second * rng.normal(0, 0.4, 2)
        maps = source_matrix(*map(torch.from_numpy, parts)).numpy()
        return maps[0, :2], maps[1, :2]

    def _bending(self, pace: float, rng: np.random.Generator) -> np.ndarray:
        """A smooth displacement (H,W,2) of the first view, along one direction as parallax is."""
        length = self.sides[0] * rng.uniform(0.25, 1)
        way = rng.normal(0, BEND * min(pace, 0.1) * length, 2).astype(np.float32)
        depth = waves(self.places.shape[:2], length, rng)
        return cv2.merge([depth * way[0], depth * way[1]])


def flow_at(pair: Sample, columns: np.ndarray, rows: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """A pair's flow at places (h,w) of frame 1, and 255 where it is known.

    Both are the nearest pixel's, so that no unknown vector bleeds into a known one.
    """
    assert pair.flow12 is not None  # it is labelled
    columns, rows = np.rint(columns), np.rint(rows)
    valid = np.ones(pair.flow12.shape[:2], bool) if pair.valid1 is None else pair.valid1
    known = cv2.remap(valid.view(np.uint8), columns, rows, cv2.INTER_NEAREST)
    # OpenCV copies four channels of 16 bits five times as fast as two of 32.
    bits = np.ascontiguousarray(pair.flow12, np.float32).view(np.uint16)
    flow = cv2.remap(bits, columns, rows, cv2.INTER_NEAREST).view(np.float32)
    if not -UNKNOWN_FLOW <= flow.min() <= flow.max() <= UNKNOWN_FLOW:  # rare, and slow to look for in whole frames
        known[~known_pixels(flow)] = 0
        flow[known == 0] = 0
    return flow, known * 255
