"""Using a network: flow of images of any size, as arrays or tensors, on any device."""

import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor

from mdflow.data.decoding.arrays import rgb_arrays
from mdflow.errors import InputError
from mdflow.inference.binned import Watch
from mdflow.inference.compiled import compiled, require_triton
from mdflow.inference.core.choice import core_plan
from mdflow.inference.core.contexts import Contexts, FirstFlow
from mdflow.inference.core.file import CoreFile, is_core_file
from mdflow.inference.core.plan import Plan
from mdflow.inference.core.preset import given_model_plan, given_plan, stages_of
from mdflow.inference.host import float32_by_default, in_float32, processor_by_default
from mdflow.inference.images import (
    Image,
    as_array,
    flows_before,
    gray_batch,
    image_tensor,
    rgb_batch,
    shrunk_to,
    size_of,
    stretch,
)
from mdflow.inference.presets import SHRINK
from mdflow.inference.refiner.cells import Grid, grid_of
from mdflow.inference.refiner.refinement import refine_planes
from mdflow.inference.refiner.stored import plan_of
from mdflow.inference.resolve import name_of, resolve
from mdflow.inference.setup import SHRUNK_TO, Setup
from mdflow.kernels.core_library import binding, has_core
from mdflow.networks.head import without_camera_step
from mdflow.networks.modes import evaluating
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import as_flow_network
from mdflow.networks.raft import RAFT
from mdflow.networks.sizes import at_shrink, for_shrunk_frames
from mdflow.ops.directions import BOTH_WAYS, CONFIDENCES, BothDirections, JudgedDirections
from mdflow.ops.occlusion import forward_backward
from mdflow.ops.padding import FITS, Fit, Size, resize
from mdflow.system.processor import require_bfloat16

PRECISIONS = {"float32": torch.float32, "bfloat16": torch.bfloat16}


class Predictor:
    """Optical flow of images of any size, by a preset or by a network.

    Example:
        predict = Predictor()
        flow = predict(image1, image2)  # two (H,W,3) uint8 RGB arrays give (H,W,2) float32, in pixels
        print(predict.describe())  # the network, weights and refinement that ran

    Args:
        network: ours, or any `nn.Module` of two images (docs/networks.md); it is put in evaluation mode.
        fit: how frames meet the network's stride (mdflow evaluate --help); by default the preset's way, else "pad".
        size: (height, width) for the fit "resize"; by default the nearest multiples of the stride.
        compile: run the network through torch.compile.
        device: where the network is moved to; by default it stays. On a GPU a preset is FastFlowNet and its head alone.
        precision: "float32", or "bfloat16" for the convolutions, which pays only on a GPU or with AMX.
        speed: the preset, "fastest", "fast", "balanced" or "best". It settles what the other arguments leave open.
            Without a network or a checkpoint it is "balanced". A result of `distill` has its own.
        refine: add a plain variational refinement; 2 does more. In a preset, False or a number replaces the refiner.
        review: add the refiner, or leave it out. A preset has it behind LadderFlow, and behind FastFlowNet its stages.
        checkpoint: a file of weights, such as a result of `distill`; with a preset also a folder of `mdflow adapt`. A
            .mdflow file takes arrays, and runs as it was exported.
        background: whether the refiner holds a blank background "still", or leaves it "moving" with the things on it.
        camera_step: False leaves out the camera step of presets and heads (docs/predict.md); so does `self.network`.

    A preset runs the default's FastFlowNet or a given one in the C library. With a `fit` that resizes, `compile` or
    bfloat16, that network runs in PyTorch. Weights of the checkpoint that go unused are a warning, and so are frames
    too small for the network's binning. A network that was cast, as by .half(), runs as a copy in float32. Flows have
    no gradient: for that call the network itself.

    Raises InputError for an unknown `speed`, `fit`, `precision` or `background`, for bfloat16 where the device has
    none, a `size` with another fit than "resize", or a `checkpoint` beside a network.
    """

    _file: CoreFile | None = None  # of a checkpoint that is a .mdflow file

    @float32_by_default()
    def __init__(
        self,
        network: torch.nn.Module | None = None,
        fit: str | None = None,
        size: Size | None = None,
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
        if is_core_file(checkpoint):
            if fit not in (None, "pad") or size or compile or review or precision != "float32" or _is_gpu(device):
                raise InputError(
                    f"'{checkpoint}' runs as it was exported, on the processor; leave out fit, size, compile, review, "
                    "precision and device."
                )
            self._file = CoreFile(Path(str(checkpoint)), speed, background, camera_step)
            self._file.refine = int(refine or 0)
            return
        setup = resolve(
            speed,
            network,
            checkpoint,
            fit=fit,
            size=size,
            refine=refine,
            review=review,
            compile=compile,
            precision=precision,
            background=background,
            camera_step=camera_step,
            on_gpu=_is_gpu(device or (isinstance(network, torch.nn.Module) and _device_of(network)) or None),
        )
        for sentence in setup.warnings:
            warnings.warn(sentence, stacklevel=3)
        self._start(setup, setup.load() if network is None else network, device)

    @classmethod
    def _of(cls, setup: Setup, network: torch.nn.Module, device: torch.device | str | None = None) -> Predictor:
        """The predictor of a setup whose network is open."""
        predictor = cls.__new__(cls)
        predictor._start(setup, network, device)
        return predictor

    def _start(self, setup: Setup, network: torch.nn.Module, device: torch.device | str | None) -> None:
        fit, size, precision, background = setup.fit or "pad", setup.size, setup.precision, setup.background
        if background not in binding.BACKGROUNDS:
            raise InputError(f"Unknown background '{background}'; choose from {', '.join(binding.BACKGROUNDS)}.")
        if fit not in FITS:
            raise InputError(f"Unknown fit '{fit}'; choose from {', '.join(FITS)}.")
        if precision not in PRECISIONS:
            raise InputError(f"Unknown precision '{precision}'; choose from {', '.join(PRECISIONS)}.")
        if size is not None and fit != "resize":
            raise InputError(f"A size goes with the fit 'resize', not with '{fit}'.")
        if isinstance(network, torch.nn.Module) and not hasattr(network, "both_directions"):
            network = as_flow_network(network)
        self.network: FlowNetwork = network.to(device).eval()
        if setup.preset_scale:
            self.network, fit = at_shrink(self.network, SHRINK[fit]), "pad"
        self.network = for_shrunk_frames(self.network, fit in SHRUNK_TO)
        if not setup.camera_step:
            self.network = without_camera_step(self.network)
        if precision == "bfloat16":
            require_bfloat16(self._device())
        if setup.compile:
            require_triton(self._device())
        setup = replace(setup, binning=_binning_of(network))
        self._setup, self.refine, self.review = setup, setup.refine, setup.refiner
        # Who gives a module and a fit has chosen the scale, as training does for the networks that label.
        self._watch = Watch(unused=setup.unused_binning() if setup.weights or setup.options else None)
        self._fit = partial(resize if setup.speed else stretch, size=size) if fit == "resize" else FITS[fit]
        self._mixed = partial(torch.autocast, dtype=PRECISIONS[precision], enabled=precision != "float32")
        self._core = Contexts(background)
        self._compile, self._running, self._warned = setup.compile, None, False
        self._follow_network()

    def describe(self) -> str:
        """What computes the flow of two arrays, in a line: network, weights, binning, fit, refinement and back end."""
        if self._file:
            return f"the exported {self._file.context.preset}; in the C library"
        self._follow_network()
        plan = self._plan()
        return f"{self._setup.describe()}; in {f'PyTorch, since {plan}' if isinstance(plan, str) else 'the C library'}"

    @property
    def _binning(self) -> int:
        return 1 if self._file or self._setup.preset_scale else _binning_of(self.network)

    def _plan(self, fit: Fit | None = None) -> Plan | str:
        """`core_plan` for the network and the attributes as they are now."""
        return core_plan(self._running, replace(self._setup, refiner=self.review, refine=self.refine), fit)

    def _follow_network(self) -> None:
        """Take the network as it is now: the program that owns it may cast it at any time."""
        network = in_float32(self.network, self._running)
        if network is not self._running:
            self._running = network
            self._forward = compiled(network.forward) if self._compile else network.forward
            self._sketch = compiled(network.sketch) if self._compile and self.review else None
            self._both_directions = compiled(network.both_directions) if self._compile else network.both_directions

    @contextmanager
    def _predicting(self, *images: Image) -> Iterator[None]:
        """Within, all is computed in float32 and without gradients; who seems to expect some is told so, once."""
        if not self._warned and torch.is_grad_enabled() and any(getattr(one, "requires_grad", 0) for one in images):
            self._warned = True
            warnings.warn(
                "An image requires a gradient, but a Predictor gives none. For a loss on the flow call the network "
                "itself, predictor.network(image1, image2)[-1]; else detach the images.",
                stacklevel=4,
            )
        with torch.no_grad(), float32_by_default(), processor_by_default():
            self._follow_network()
            # The program that owns the network may have put it in training mode since.
            with evaluating(self._running) if _is_training(self._running) else nullcontext():
                yield

    def __call__(self, image1: Image, image2: Image, before: Image | None = None) -> Image:
        """Flow from image1 to image2 in pixels, of the images' size.

        Two (H,W,3) uint8 RGB arrays, or pictures of another kind (mdflow.data.decoding.arrays), give an (H,W,2) float32
        array; two (B,3,H,W) tensors, uint8 or float in [0,1], give a (B,2,H,W) tensor on the network's device. Raises
        InputError for anything else, and for NaN.

        `before`: in a video, the flow of the pair before. The refiner and the plain refinement start from it where it
        fits, which is nearer to the truth and steadier (mdflow.inference.refiner.carrying).
        """
        if self._file:
            return self._file(image1, image2, before)
        if not isinstance(image1, Tensor) and not isinstance(image2, Tensor):  # the core needs none of PyTorch's modes
            self._follow_network()
            (image1, image2), fit = self._prepare(image1, image2)
            if found := self._by_core([image1, image2], fit, ["flow"], before):
                return found[0]
        with self._predicting(image1, image2):
            (flow,) = self._as_tensors(*self._prepare(image1, image2), ["flow"], before)
            return flow.contiguous() if isinstance(image1, Tensor) else as_array(flow)

    def both(self, image1: Image, image2: Image) -> JudgedDirections:
        """Flows in both directions, the visibility by their forward-backward check, and how likely they are right."""
        if self._file:
            return self._file.both(image1, image2)
        with self._predicting(image1, image2):
            pair, fit = self._prepare(image1, image2)
            learned = CONFIDENCES if self._has_stages() else []
            if not isinstance(pair[0], Tensor) and (found := self._by_core(pair, fit, BOTH_WAYS + learned)):
                return JudgedDirections.of_core(found, *pair)
            flow12, flow21, *sure = self._as_tensors(pair, fit, BOTH_WAYS[:2] + learned)
            both = flow12, flow21, forward_backward(flow12, flow21), forward_backward(flow21, flow12)
            if isinstance(image1, Tensor):
                return JudgedDirections.of(BothDirections(*(tensor.contiguous() for tensor in both)), *pair, *sure)
            arrays = [as_array(tensor) for tensor in both]
            return JudgedDirections.of(BothDirections(*arrays[:2], *(one[..., 0] > 0.5 for one in arrays[2:])), *pair)

    def _with_confidence(self, image1: Image, image2: Image) -> Sequence[Image]:
        """The flow of two arrays and its confidence, for which a preset's stages need no backward flow."""
        if self._file or not self._has_stages():
            return (both := self.both(image1, image2)).flow12, both.confidence1
        with self._predicting():
            return self._by_core(*self._prepare(image1, image2), ["flow", "confidence"])

    def _has_stages(self) -> bool:
        return bool(self._setup.stages and self.review and has_core())

    def _as_tensors(self, pair: list[Image], fit: Fit, wanted: list[str], before: Image | None = None) -> list[Tensor]:
        """The `wanted` outputs (B,C,H,W) of two prepared images or batches: the forward flow, or both, or more."""
        if self.review and has_core():
            frames = [rgb_batch(image) for image in pair]
            earlier = flows_before(before, (len(frames[0]), 2, *fit.original))
            found = [self._by_refiner(two, fit, wanted, one) for *two, one in zip(*frames, earlier, strict=True)]
            batches = (np.stack([np.atleast_3d(one) for one in maps]) for maps in zip(*found, strict=True))
            return [torch.from_numpy(batch).permute(0, 3, 1, 2).to(self._device()) for batch in batches]
        with self._mixed(self._device().type):
            run = self._both_directions if len(wanted) > 1 else self._forward
            levels = run(*(self._fitted(image, fit) for image in pair), last_only=True)
        ways = zip((pair, pair[::-1]), levels if len(wanted) > 1 else [levels], strict=False)
        return [self._refined(*images, fit.undo(flows[-1].float()), before) for images, flows in ways]

    def first_flow(self, image1: np.ndarray, image2: np.ndarray) -> Grid:
        """The network's flow of two arrays (H,W,3), on the cells from which the refiner starts."""
        with self._predicting():
            fit = self._fit_for(size_of(image1))
            with self._mixed(self._device().type):
                images = self._fitted(image1, fit), self._fitted(image2, fit)
                flow = (self._sketch or self._running.sketch)(*images)
            return grid_of(flow[0].float().cpu().numpy(), fit)

    def _first_flows(self) -> FirstFlow:
        """`first_flow` for a pair and then for its reverse; a RAFT encodes the frames once for both."""
        network, encoded = self._running, list[Any]()
        if type(network) is not RAFT or vars(network).keys() & {"forward", "sketch"} or self._sketch:
            return self.first_flow

        def first_flow(image1: np.ndarray, image2: np.ndarray) -> Grid:
            fit = self._fit_for(size_of(image1))
            with self._predicting(), self._mixed(self._device().type):
                if encoded and all(map(np.array_equal, encoded[0], (image2, image1), strict=True)):
                    features = encoded[1][::-1]
                else:
                    features = network.encode_pair(self._fitted(image1, fit), self._fitted(image2, fit))
                    encoded[:] = (image1, image2), features
                return grid_of(network.estimate_last(*features)[-1][0].float().cpu().numpy(), fit)

        return first_flow

    def _by_refiner(
        self, images: Sequence[np.ndarray], fit: Fit, wanted: list[str], before: np.ndarray | None = None
    ) -> list[np.ndarray]:
        """The core's outputs for two arrays. A network that the core cannot compute runs in PyTorch."""
        if not binding.takes(*fit.original):
            raise InputError(
                f"The frames are {fit.original[0]}x{fit.original[1]}, and the refiner takes sides of up to "
                f"{binding.MAX_SIDE} and at most {binding.MAX_PIXELS} pixels; shrink them, or cut them into tiles."
            )
        if isinstance(plan := self._plan(fit), Plan):
            return self._core(plan, images, wanted, before)
        # Another network, or one that sees whole frames, keeps the scale that was chosen for it.
        takes_pyramid = (self._setup.own_network or name_of(self._running) == "ladderflow") and fit.by_area
        speed, camera_step = self.review, self._setup.camera_step
        if self._setup.stages:
            stages = stages_of(speed, camera_step, refine=self.refine, fusion=self._setup.fusion)
            plan = given_model_plan(self._running, takes_pyramid, stages)
        else:
            plan = given_plan(takes_pyramid, *plan_of(speed, self.network, camera_step))
        return self._core(plan, images, wanted, before, self._first_flows() if len(wanted) > 1 else self.first_flow)

    def _by_core(self, pair: list[Image], fit: Fit, wanted: list[str], before: Image | None = None) -> list[np.ndarray]:
        """The core's outputs for two arrays; none where PyTorch runs."""
        if self.review and has_core():
            return self._by_refiner(pair, fit, wanted, *flows_before(before, (1, 2, *fit.original)))
        if isinstance(plan := self._plan(fit), Plan):
            with suppress(InputError):  # the core refuses weights that are no numbers, which PyTorch runs
                return self._core(plan, pair, wanted)
        return []

    def _prepare(self, image1: Image, image2: Image) -> tuple[list[Image], Fit]:
        """Both images as (H,W,3) uint8, or (B,3,H,W) in [0,1] on the network's device, and how they meet its stride."""
        if isinstance(image1, Tensor) or isinstance(image2, Tensor):
            pair: list[Image] = [image_tensor(image).to(self._device()) for image in (image1, image2)]
        else:
            pair = list(rgb_arrays(image1, image2))
        if pair[0].shape != pair[1].shape:
            sizes = " and ".join("x".join(map(str, size_of(image))) for image in pair)
            raise InputError(f"Both images must have the same size, got {sizes}; crop or resize one of them.")
        fit = self._fit_for(size_of(pair[0]))
        self._watch(self._binning, fit.inner if self._setup.size else fit.original)
        return pair, fit

    def _fit_for(self, size: Size) -> Fit:
        if not isinstance(self.network, FlowNetwork):
            return self._fit(size, self.network.stride)
        return self._fit(size, self.network._least_stride() if self._setup.size else self.network.stride_for(size))

    def _fitted(self, image: Image, fit: Fit) -> Tensor:
        """An image of `_prepare` as the network wants it."""
        if isinstance(image, Tensor):
            return fit.apply(image)
        if fit.by_area:
            small = shrunk_to(image, fit.inner)
            return fit.pad(image_tensor(small).to(self._device()))
        return fit.apply(image_tensor(image).to(self._device()))

    def _refined(self, image1: Image, image2: Image, flows: Tensor, before: Image | None = None) -> Tensor:
        """The flows (B,2,H,W), refined on the processor if that is asked for."""
        if not self.refine:
            return flows
        grays, planes = [gray_batch(image) for image in (image1, image2)], flows.cpu().numpy()
        earlier = flows_before(before, planes.shape)
        found = [refine_planes(*each, self.refine, guess) for *each, guess in zip(*grays, planes, earlier, strict=True)]
        return torch.from_numpy(np.stack(found)).to(flows.device)

    def _device(self) -> torch.device:
        return _device_of(self.network)


def _device_of(network: torch.nn.Module) -> torch.device:
    return next((parameter.device for parameter in network.parameters()), torch.device("cpu"))


def _is_gpu(device: torch.device | str | None) -> bool:
    return device is not None and torch.device(device).type != "cpu"


def _binning_of(network: object) -> int:
    """The binning that runs. Within a run on binned video that is 1, whatever the network's file will have."""
    return scale.binning if (scale := getattr(network, "input_scale", None)) else 1


def _is_training(network: torch.nn.Module) -> bool:
    """Whether a network is in training mode, or the module that it wraps or shares its layers with."""
    return isinstance(network, torch.nn.Module) and any(one.training for one in (network, *network.children()))
