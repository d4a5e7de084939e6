"""Using a network: flow of images of any size, as arrays or tensors, on any device."""

from __future__ import annotations  # so that `inspect.signature` needs no PyTorch either

import sys
import tempfile
import warnings
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np

from mdflow.errors import InputError
from mdflow.inference.binned import Watch
from mdflow.inference.core.file import CoreFile, in_core
from mdflow.inference.resolve import resolve
from mdflow.inference.setup import Device, Setup
from mdflow.inference.stream import Streaming
from mdflow.kernels.core_library import binding, has_core
from mdflow.ops.directions import JudgedDirections

if TYPE_CHECKING:
    import torch

    from mdflow.inference.images import Image, image_tensor, rgb_batch, shrunk_to
    from mdflow.inference.in_pytorch import NetworkPredictor
    from mdflow.networks.network import FlowNetwork

__all__ = ["Predictor", "image_tensor", "rgb_batch", "shrunk_to"]


class Predictor(Streaming):
    """Optical flow of images of any size, by a preset or by a network.

    Example:
        predict = Predictor()
        flow = predict(image1, image2)  # two (H,W,3) uint8 RGB arrays give (H,W,2) float32, in pixels
        for pair in predict.video(frames):  # pair.flow, pair.confidence, pair.is_cut
            ...
        print(predict.describe())  # the network, weights and refinement that ran

    Args:
        network: ours, or any `nn.Module` of two images (docs/networks.md); it is put in evaluation mode.
        fit: how frames meet the network's stride (mdflow evaluate --help); by default the preset's way, else "pad".
        size: (height, width) for the fit "resize"; by default the nearest multiples of the stride.
        compile: run the network through torch.compile.
        device: where the network is moved to; by default it stays. On a GPU a preset is FastFlowNet and its head alone.
        precision: "float32", or "bfloat16" for the convolutions, which pays only on a GPU or with AMX.
        speed: the preset, "fastest", "fast", "balanced" or "best". It settles what the other arguments leave open.
            Without a network or a checkpoint it is "balanced". A result of `distill` has its own, which only a
            module leaves for a `fit`.
        refine: add a plain variational refinement; 2 does more. In a preset, False or a number replaces the refiner.
        review: add the refiner, or leave it out. A preset has it behind LadderFlow, and behind FastFlowNet its stages.
        checkpoint: a file of weights, such as a result of `distill`, which runs as in `mdflow predict`. A .mdflow
            file takes arrays, and runs as it was exported.
        background: whether the refiner holds a blank background "still", or leaves it "moving" with the things on it.
        camera_step: False leaves out the camera step of presets and heads (docs/predict.md); so does `self.network`.

    A preset runs the default's FastFlowNet or a given one in the C library. With a `fit` that resizes, `compile` or
    bfloat16, that network runs in PyTorch. Weights of the checkpoint that go unused are a warning, and so are frames
    too small for the network's binning. A network that was cast, as by .half(), runs as a copy in float32. Flows have
    no gradient: for that call the network itself. With arrays, a preset, a result of `distill` and a .mdflow file run
    without importing PyTorch.

    Raises InputError for an unknown `speed`, `fit`, `precision` or `background`, for bfloat16 where the device has
    none, a `size` with another fit than "resize", a `checkpoint` beside a network, or a moving `background` for a
    FastFlowNet without a preset's stages.
    """

    _at_first_pair: Callable[..., object] | None = None  # is called once, with both images

    def __init__(
        self,
        network: torch.nn.Module | None = None,
        fit: str | None = None,
        size: tuple[int, int] | None = None,
        compile: bool = False,
        device: torch.device | str | None = None,
        precision: str = "float32",
        speed: str | None = None,
        refine: bool | int | None = None,
        review: bool | None = None,
        checkpoint: Path | str | None = None,
        background: str = "still",
        camera_step: bool = True,
    ) -> None:
        if network is not None and checkpoint is not None:
            raise InputError(
                f"A network has its weights already; give a preset in its place, or leave out '{checkpoint}'."
            )
        own, device = _device_of(network), f"cuda:{device}" if isinstance(device, int) else device  # as in PyTorch
        name = str(device) if device else own if Device(own).is_gpu else None
        setup = resolve(
            speed,
            network,
            checkpoint,
            fit=fit,
            size=size,
            refine=refine,
            review=review,
            background=background,
            camera_step=camera_step,
            device=Device(name, compile, precision),
        )
        for sentence in setup.warnings:
            warnings.warn(sentence, stacklevel=2)
        self._engine = _engine_of(setup, network)

    @classmethod
    def _of(cls, setup: Setup, network: torch.nn.Module | CoreFile) -> Predictor:
        """The predictor of a setup whose network is open, as a module or in the core."""
        predictor = cls.__new__(cls)
        predictor._engine = network if isinstance(network, CoreFile) else _engine_of(setup, network)
        return predictor

    def describe(self) -> str:
        """What computes the flow of two arrays, in a line: network, weights, binning, fit, refinement and back end."""
        return str(self._engine_for().describe())

    def __call__(self, image1: Image, image2: Image, before: object = None) -> Any:
        """Flow from image1 to image2 in pixels, of the images' size.

        Two (H,W,3) uint8 RGB arrays, or pictures of another kind (mdflow.data.decoding.arrays), give an (H,W,2) float32
        array; two (B,3,H,W) tensors, uint8 or float in [0,1], give a (B,2,H,W) tensor on the network's device. Raises
        InputError for anything else, and for NaN.

        The flow depends on the two images alone; `before` is not read.
        """
        return self._engine_for(image1, image2)(image1, image2)

    def both(self, image1: Image, image2: Image) -> JudgedDirections:
        """Flows in both directions, the visibility by their forward-backward check, and how likely they are right."""
        found: JudgedDirections = self._engine_for(image1, image2).both(image1, image2)
        return found

    @property
    def network(self) -> FlowNetwork:
        """The module that runs; a .mdflow file has none. The flow follows each change of its weights."""
        return self._in_pytorch().network

    @property
    def review(self) -> str | None:
        """The preset whose stages or refiner follow the network, if any."""
        return self._setup.preset.refiner

    @property
    def refine(self) -> int:
        """How thorough the plain variational refinement is."""
        return self._setup.preset.refine

    @property
    def _setup(self) -> Setup:
        return self._engine._setup

    @property
    def _watch(self) -> Watch:
        return self._engine._watch

    @property
    def _binning(self) -> int:
        return self._engine._binning

    def _outputs(self, frames: Sequence[np.ndarray], wanted: Sequence[str]) -> list[np.ndarray]:
        return list(self._engine_for(*frames)._outputs(frames, wanted))

    def _engine_for(self, *given: object) -> Any:
        """The core alone, until it is switched off or meets what it does not take."""
        if given and (hook := self._at_first_pair):
            self._at_first_pair = None
            hook(*given)
        if not isinstance(self._engine, CoreFile) or self._setup.is_core_file:
            return self._engine
        return self._engine if has_core() and not any(map(_needs_pytorch, given)) else self._in_pytorch()

    def _in_pytorch(self) -> NetworkPredictor:
        """The engine that has the network as a module. Once it is open it takes every call."""
        if not isinstance(file := self._engine, CoreFile):
            return file
        if file._setup.is_core_file:
            raise AttributeError(
                f"'{file._setup.weights.file}' runs in the C library alone, and has no network in PyTorch."
            )
        engine = _opened(file._setup, None, file.source)
        self._engine, engine._watch = engine, file._watch
        return engine


def _engine_of(setup: Setup, network: Any) -> CoreFile | NetworkPredictor:
    return (network is None and not setup.device.is_gpu and in_core(setup)) or _opened(setup, network)


def _opened(setup: Setup, network: Any, source: bytes | None = None) -> NetworkPredictor:
    """The engine with PyTorch. `source`: what the file of weights held when the core opened it."""
    import torch

    from mdflow.inference.host import float32_by_default
    from mdflow.inference.in_pytorch import NetworkPredictor

    # The first call may come in inference mode, whose weights could never be changed.
    with float32_by_default(), torch.inference_mode(False) if network is None else nullcontext():
        if source is not None:
            with tempfile.TemporaryDirectory() as folder:
                (file := Path(folder, "weights.safetensors")).write_bytes(source)
                network = setup.load(file)
        return NetworkPredictor(setup, setup.load() if network is None else network)


def _needs_pytorch(given: object) -> bool:
    """Whether it is a tensor, or an image that is too large for the core."""
    if isinstance(given, np.ndarray):
        return given.ndim > 1 and given.size > 0 and not binding.takes(*given.shape[:2])
    return "torch" in sys.modules and isinstance(given, sys.modules["torch"].Tensor)


def _device_of(network: Any) -> str | None:
    return next((str(one.device) for one in network.parameters()), None) if hasattr(network, "parameters") else None


def __getattr__(name: str) -> Any:
    if name in __all__:  # the helpers for images, with which PyTorch is imported
        return getattr(import_module("mdflow.inference.images"), name)
    raise AttributeError(f"module '{__name__}' has no attribute '{name}'")
