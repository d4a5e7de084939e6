"""A rendered pair, with a weight for each pixel of its flow."""

from dataclasses import dataclass, replace

import cv2
import numpy as np

from mdflow.data.sample import Sample


@dataclass(frozen=True)
class Pair:
    """Two frames (H,W,3), and of the first its flow (H,W,2), each pixel's weight in the loss, and its `Part`."""

    image1: np.ndarray
    image2: np.ndarray
    flow12: np.ndarray
    valid1: np.ndarray
    parts: np.ndarray

    @classmethod
    def of(cls, sample: Sample, weight: np.ndarray | float = 1) -> Pair:
        """A labelled sample that is no drive, with a weight (H,W) of its pixels."""
        assert sample.flow12 is not None  # it is labelled
        weights = np.asarray(weight * sample.known1, np.float32)
        return cls(sample.image1, sample.image2, sample.flow12, weights, np.zeros(weights.shape, np.uint8))

    @classmethod
    def from_planes(cls, pair: tuple[np.ndarray, ...]) -> Pair:
        """The pair of two images, their flow (2,H,W), and the mask of where that is known."""
        image1, image2, flow, known = pair
        return cls.of(Sample("", image1, image2, np.ascontiguousarray(flow.transpose(1, 2, 0), np.float32), known))

    def to_sample(self, name: str = "") -> Sample:
        """The pair as datasets give it. Of the weights only the mask of those above 0 is left."""
        known = self.valid1 > 0
        flow = np.where(known[..., None], self.flow12, 0).astype(np.float32, copy=False)
        return Sample(name, np.ascontiguousarray(self.image1), np.ascontiguousarray(self.image2), flow, known)

    def resized(self, height: int, width: int) -> Pair:
        """The pair at another size."""
        old = np.array(self.parts.shape[::-1])
        kind = cv2.INTER_AREA if width < 0.8 * old[0] else cv2.INTER_LINEAR
        one, two = (cv2.resize(image, (width, height), interpolation=kind) for image in (self.image1, self.image2))
        maps = self.flow12, self.valid1, self.parts
        flow, valid, parts = (cv2.resize(each, (width, height), interpolation=cv2.INTER_NEAREST_EXACT) for each in maps)
        return Pair(one, two, flow * ((width, height) / old).astype(np.float32), valid, parts)

    def mirrored(self) -> Pair:
        """Left and right exchanged."""
        pair = Pair(*(one[:, ::-1] for one in vars(self).values()))
        return replace(pair, flow12=pair.flow12 * np.array([-1, 1], np.float32))

    def transposed(self) -> Pair:
        """Rows and columns exchanged."""
        pair = Pair(*(one.swapaxes(0, 1) for one in vars(self).values()))
        return replace(pair, flow12=pair.flow12[..., ::-1])

    def scaled(self, pixels: tuple[int, int], rng: np.random.Generator) -> Pair:
        """The pair with a number of pixels from that range."""
        scale = (np.exp(rng.uniform(*np.log(pixels))) / self.parts.size) ** 0.5
        stretch = rng.uniform(0.93, 1.07)
        return self.resized(round(len(self.parts) * scale * stretch), round(self.parts.shape[1] * scale / stretch))
