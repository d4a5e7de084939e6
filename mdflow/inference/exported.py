"""What a predictor of an exported file does, be that for ONNX Runtime or for the core. It needs no PyTorch."""

import warnings
from abc import ABC, abstractmethod
from collections.abc import Sequence
from functools import cached_property, partial
from typing import TYPE_CHECKING

import numpy as np

from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.errors import InputError
from mdflow.inference.binned import BY_EXPORT, Watch
from mdflow.inference.refiner.refinement import refine
from mdflow.ops.directions import BothDirections, JudgedDirections, checked

if TYPE_CHECKING:
    from torch import Tensor


class ExportedNetwork(ABC):
    """An exported file, called as mdflow.Predictor is."""

    refine = 0
    _binning = 1

    @cached_property
    def _watch(self) -> Watch:
        return Watch(BY_EXPORT, say=partial(warnings.warn, stacklevel=3))

    @abstractmethod
    def _flow(self, image1: np.ndarray, image2: np.ndarray, before: np.ndarray | None) -> np.ndarray:
        """The file's own flow of two RGB arrays of one size."""

    def __call__(self, image1: np.ndarray, image2: np.ndarray, before: np.ndarray | None = None) -> np.ndarray:
        """Flow (H,W,2) float32 in pixels from image1 to image2, (H,W,3) uint8 RGB.

        Pictures of other kinds are taken as mdflow.data.decoding.arrays has it; InputError for anything else.
        `before`: as for mdflow.Predictor.
        """
        image1, image2 = rgb_arrays(image1, image2)
        if image1.shape != image2.shape:
            raise InputError(f"Both images must have the same size, got {image1.shape[:2]} and {image2.shape[:2]}.")
        self._watch(self._binning, image1.shape[:2])
        flow = self._flow(image1, image2, before)
        return refine(image1, image2, flow, self.refine, before) if self.refine else flow

    def both(self, image1: np.ndarray | Tensor, image2: np.ndarray | Tensor) -> JudgedDirections:
        """As mdflow.Predictor.both, by two calls; of arrays without PyTorch, but for the confidence."""
        if not hasattr(image1, "permute"):  # a tensor's
            frames = rgb_arrays(image1, image2)
            return JudgedDirections.of(checked(self(*frames), self(*frames[::-1])), *frames)
        import torch

        from mdflow.inference.images import image_tensor, rgb_batch

        pair = [image_tensor(image).cpu() for image in (image1, image2)]
        if len(pair[0]) != 1 or len(pair[1]) != 1:
            raise InputError(f"The file takes one pair at a time, so tensors (1,3,H,W); got {tuple(image1.shape)}.")
        found = self.both(*(rgb_batch(image)[0] for image in pair))
        planes = (torch.from_numpy(np.atleast_3d(one)).permute(2, 0, 1)[None].float() for one in found[:4])
        return JudgedDirections.of(BothDirections(*planes), *pair)

    def _with_confidence(self, image1: np.ndarray, image2: np.ndarray) -> Sequence[np.ndarray | Tensor]:
        """The flow of two arrays and its confidence."""
        return (both := self.both(image1, image2)).flow12, both.confidence1
