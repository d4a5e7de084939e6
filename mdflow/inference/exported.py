"""What a predictor of an exported file does, be that for ONNX Runtime or for the core. It needs no PyTorch."""

from abc import abstractmethod
from collections.abc import Sequence
from functools import cached_property
from typing import TYPE_CHECKING

import numpy as np

from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.errors import InputError
from mdflow.inference.binned import BY_EXPORT, Watch
from mdflow.inference.refiner.refinement import refine
from mdflow.inference.stream import Streaming
from mdflow.ops.directions import BOTH_WAYS, CONFIDENCES, BothDirections, JudgedDirections, checked

if TYPE_CHECKING:
    from torch import Tensor


class ExportedNetwork(Streaming):
    """An exported file, called as mdflow.Predictor is."""

    refine = 0
    _binning = 1
    _has_confidence = False  # whether it computes that itself

    @cached_property
    def _watch(self) -> Watch:
        return Watch(BY_EXPORT)

    @abstractmethod
    def _flow(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        """The file's own flow of two RGB arrays of one size."""

    def __call__(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        """Flow (H,W,2) float32 in pixels from image1 to image2, (H,W,3) uint8 RGB.

        Pictures of other kinds are taken as mdflow.data.decoding.arrays has it; InputError for anything else.
        """
        image1, image2 = self._checked((image1, image2))
        flow = self._flow(image1, image2)
        return refine(image1, image2, flow, self.refine) if self.refine else flow

    def _checked(self, frames: Sequence[np.ndarray]) -> list[np.ndarray]:
        """Both frames as (H,W,3) uint8 RGB."""
        image1, image2 = pair = rgb_arrays(*frames)
        require_one_size(image1.shape, image2.shape)
        self._watch(self._binning, image1.shape[:2])
        return pair

    def _outputs(self, frames: Sequence[np.ndarray], wanted: Sequence[str]) -> list[np.ndarray]:
        image1, image2 = rgb_arrays(*frames)
        flow = self(image1, image2)
        if list(wanted) == ["flow"]:
            return [flow]
        return JudgedDirections.of(checked(flow, self(image2, image1)), image1, image2).as_core(wanted)

    def both(self, image1: np.ndarray | Tensor, image2: np.ndarray | Tensor) -> JudgedDirections:
        """As mdflow.Predictor.both; of arrays without PyTorch, but for the confidence of an ONNX file."""
        if not hasattr(image1, "permute"):  # a tensor's
            frames = rgb_arrays(image1, image2)
            wanted = BOTH_WAYS + CONFIDENCES if self._has_confidence and not self.refine else BOTH_WAYS
            return JudgedDirections.of_core(self._outputs(frames, wanted), *frames)
        import torch

        from mdflow.inference.images import image_tensor, rgb_batch

        pair = [image_tensor(image).cpu() for image in (image1, image2)]
        if len(pair[0]) != 1 or len(pair[1]) != 1:
            raise InputError(f"The file takes one pair at a time, so tensors (1,3,H,W); got {tuple(image1.shape)}.")
        found = self.both(*(rgb_batch(image)[0] for image in pair))
        planes = (torch.from_numpy(np.atleast_3d(one)).permute(2, 0, 1)[None].float() for one in found[:4])
        return JudgedDirections.of(BothDirections(*planes), *pair)


def require_one_size(shape1: Sequence[int], shape2: Sequence[int], sides: slice = slice(2)) -> None:
    """Raise InputError unless two images have the same shape, whose `sides` are their height and width."""
    if shape1 != shape2:
        sizes = " and ".join("x".join(map(str, shape[sides])) for shape in (shape1, shape2))
        raise InputError(f"Both images must have the same size, got {sizes}; crop or resize one of them.")
