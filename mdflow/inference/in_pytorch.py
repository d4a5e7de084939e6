"""A predictor whose network is a module of PyTorch. Where the core computes the same, arrays still go there."""

import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from functools import cache, partial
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
from mdflow.inference.core.plan import Plan
from mdflow.inference.core.preset import given_model_plan, given_plan, stages_of
from mdflow.inference.exported import require_one_size
from mdflow.inference.host import float32_by_default, in_float32, processor_by_default
from mdflow.inference.images import (
    Image,
    as_array,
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
from mdflow.inference.resolve import name_of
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


class NetworkPredictor:
    """What `Predictor` calls for a module, for tensors, and for all that the core cannot open alone."""

    def __init__(self, setup: Setup, network: Any) -> None:
        preset, precision = setup.preset, setup.device.precision
        fit, size, background = preset.fit or "pad", preset.size, preset.background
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
        self.network: FlowNetwork = network.to(setup.device.name).eval()
        if setup.preset.sets_scale:
            self.network, fit = at_shrink(self.network, SHRINK[fit]), "pad"
        self.network = for_shrunk_frames(self.network, fit in SHRUNK_TO)
        if not setup.preset.camera_step:
            self.network = without_camera_step(self.network)
        if precision == "bfloat16":
            require_bfloat16(self._device())
        if setup.device.compile:
            require_triton(self._device())
        setup = setup.with_binning(_binning_of(network))
        self._setup = setup
        # Who gives a module and a fit has chosen the scale, as training does for the networks that label.
        self._watch = Watch(unused=setup.unused_binning() if setup.weights.file or setup.weights.options else None)
        self._fit = partial(resize if setup.preset.speed else stretch, size=size) if fit == "resize" else FITS[fit]
        self._mixed = partial(torch.autocast, dtype=PRECISIONS[precision], enabled=precision != "float32")
        self._core = Contexts(background)
        self._running: Any = None
        self._warned = False
        self._follow_network()

    def describe(self) -> str:
        """What computes the flow of two arrays, in a line: network, weights, binning, fit, refinement and back end."""
        self._follow_network()
        plan = self._plan()
        return f"{self._setup.describe()}; in {f'PyTorch, since {plan}' if isinstance(plan, str) else 'the C library'}"

    @property
    def _binning(self) -> int:
        return 1 if self._setup.preset.sets_scale else _binning_of(self.network)

    def _plan(self, fit: Fit | None = None) -> Plan | str:
        """`core_plan` for the network as it is now."""
        return core_plan(self._running, self._setup, fit)

    def _follow_network(self) -> None:
        """Take the network as it is now: the program that owns it may cast it at any time."""
        network: Any = in_float32(self.network, self._running)
        if network is not self._running:
            self._running = network
            self._forward = compiled(network.forward) if self._setup.device.compile else network.forward
            self._sketch = (
                compiled(network.sketch) if self._setup.device.compile and self._setup.preset.refiner else None
            )
            self._both_directions = (
                compiled(network.both_directions) if self._setup.device.compile else network.both_directions
            )

    @contextmanager
    def _predicting(self, *images: Image) -> Iterator[None]:
        """Within, all is computed in float32 and without gradients; who seems to expect some is told so, once."""
        if not self._warned and torch.is_grad_enabled() and any(getattr(one, "requires_grad", 0) for one in images):
            self._warned = True
            warnings.warn(
                "An image requires a gradient, but a Predictor gives none. For a loss on the flow call the network "
                "itself, predictor.network(image1, image2)[-1]; else detach the images.",
                stacklevel=5,
            )
        with torch.no_grad(), float32_by_default(), processor_by_default():
            self._follow_network()
            # The program that owns the network may have put it in training mode since.
            with evaluating(self._running) if _is_training(self._running) else nullcontext():
                yield

    def __call__(self, image1: Image, image2: Image) -> Image:
        """As `Predictor.__call__`."""
        if not isinstance(image1, Tensor) and not isinstance(image2, Tensor):  # the core needs none of PyTorch's modes
            self._follow_network()
            (image1, image2), fit = self._prepare(image1, image2)
            if found := self._by_core([image1, image2], fit, ["flow"]):
                return found[0]
        with self._predicting(image1, image2):
            (flow,) = self._as_tensors(*self._prepare(image1, image2), ["flow"])
            return flow.contiguous() if isinstance(image1, Tensor) else as_array(flow)

    def both(self, image1: Image, image2: Image) -> JudgedDirections:
        """As `Predictor.both`."""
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

    def _outputs(self, frames: Sequence[np.ndarray], wanted: Sequence[str]) -> list[np.ndarray]:
        """As `Streaming._outputs`. A preset's stages need no backward flow for the confidence."""
        image1, image2 = frames
        if list(wanted) == ["flow"]:
            return [np.asarray(self(image1, image2))]
        if not self._has_stages():
            return self.both(image1, image2).as_core(wanted)
        with self._predicting():
            return self._by_core(*self._prepare(image1, image2), list(wanted))

    def _has_stages(self) -> bool:
        return bool(self._setup.stages and self._setup.preset.refiner and has_core())

    def _as_tensors(self, pair: list[Image], fit: Fit, wanted: list[str]) -> list[Tensor]:
        """The `wanted` outputs (B,C,H,W) of two prepared images or batches: the forward flow, or both, or more."""
        if self._setup.preset.refiner and has_core():
            frames = [rgb_batch(image) for image in pair]
            pairs = list(zip(*frames, strict=True))
            first = self._first_flows_of(pairs + [two[::-1] for two in pairs] * (len(wanted) > 1))
            found = [self._by_refiner(two, fit, wanted, first if len(pairs) > 1 else None) for two in pairs]
            batches = (np.stack([np.atleast_3d(one) for one in maps]) for maps in zip(*found, strict=True))
            return [torch.from_numpy(batch).permute(0, 3, 1, 2).to(self._device()) for batch in batches]
        with self._mixed(self._device().type):
            run = self._both_directions if len(wanted) > 1 else self._forward
            levels = run(*(self._fitted(image, fit) for image in pair), last_only=True)
        ways = zip((pair, pair[::-1]), levels if len(wanted) > 1 else [levels], strict=False)
        return [self._refined(one, two, fit.undo(flows[-1].float())) for (one, two), flows in ways]

    def first_flow(self, image1: np.ndarray, image2: np.ndarray) -> Grid:
        """The network's flow of two arrays (H,W,3), on the cells from which the refiner starts."""
        return self._grids([(image1, image2)])[0]

    def _grids(self, pairs: Sequence[Sequence[np.ndarray]]) -> list[Grid]:
        """The `first_flow` of pairs of one size, which the network takes as one batch."""
        with self._predicting():
            fit = self._fit_for(size_of(pairs[0][0]))
            with self._mixed(self._device().type):
                images = [torch.cat([self._fitted(one, fit) for one in side]) for side in zip(*pairs, strict=True)]
                flows = (self._sketch or self._running.sketch)(*images)
            return [grid_of(flow, fit) for flow in flows.float().cpu().numpy()]

    def _first_flows_of(self, pairs: Sequence[Sequence[np.ndarray]]) -> FirstFlow:
        """`first_flow`, which computes all of these pairs when it is first asked for one of them."""
        grids = cache(partial(self._grids, pairs))

        def first_flow(*images: np.ndarray) -> Grid:
            places = (place for place, pair in enumerate(pairs) if all(map(np.array_equal, pair, images, strict=True)))
            return self.first_flow(*images) if (place := next(places, None)) is None else grids()[place]

        return first_flow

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
        self, images: Sequence[np.ndarray], fit: Fit, wanted: list[str], first: FirstFlow | None = None
    ) -> list[np.ndarray]:
        """The core's outputs for two arrays. A network that the core cannot compute runs in PyTorch, or by `first`."""
        if not binding.takes(*fit.original):
            raise InputError(
                f"The frames are {fit.original[0]}x{fit.original[1]}, and the refiner takes sides of up to "
                f"{binding.MAX_SIDE} and at most {binding.MAX_PIXELS} pixels; shrink them, or cut them into tiles."
            )
        if isinstance(plan := self._plan(fit), Plan):
            return self._core(plan, images, wanted)
        # Another network, or one that sees whole frames, keeps the scale that was chosen for it.
        takes_pyramid = (self._setup.weights.is_default or name_of(self._running) == "ladderflow") and fit.by_area
        speed, camera_step = str(self._setup.preset.refiner), self._setup.preset.camera_step
        if self._setup.stages:
            stages = stages_of(speed, camera_step, refine=self._setup.preset.refine, fusion=self._setup.fusion)
            plan = given_model_plan(self._running, takes_pyramid, stages)
        else:
            plan = given_plan(takes_pyramid, *plan_of(speed, self.network, camera_step))
        return self._core(plan, images, wanted, first or (self._first_flows() if len(wanted) > 1 else self.first_flow))

    def _by_core(self, pair: list[Any], fit: Fit, wanted: list[str]) -> list[np.ndarray]:
        """The core's outputs for two arrays; none where PyTorch runs."""
        if self._setup.preset.refiner and has_core():
            return self._by_refiner(pair, fit, wanted)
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
        require_one_size(pair[0].shape, pair[1].shape, slice(2, 4) if isinstance(pair[0], Tensor) else slice(2))
        fit = self._fit_for(size_of(pair[0]))
        self._watch(self._binning, fit.inner if self._setup.preset.size else fit.original)
        return pair, fit

    def _fit_for(self, size: Size) -> Fit:
        if not isinstance(self.network, FlowNetwork):
            return self._fit(size, self.network.stride)
        return self._fit(
            size, self.network._least_stride() if self._setup.preset.size else self.network.stride_for(size)
        )

    def _fitted(self, image: Image, fit: Fit) -> Tensor:
        """An image of `_prepare` as the network wants it."""
        if isinstance(image, Tensor):
            return fit.apply(image)
        if fit.by_area:
            small = shrunk_to(image, fit.inner)
            return fit.pad(image_tensor(small).to(self._device()))
        return fit.apply(image_tensor(image).to(self._device()))

    def _refined(self, image1: Image, image2: Image, flows: Tensor) -> Tensor:
        """The flows (B,2,H,W), refined on the processor if that is asked for."""
        if not self._setup.preset.refine:
            return flows
        grays, planes = [gray_batch(image) for image in (image1, image2)], flows.cpu().numpy()
        each = zip(grays[0], grays[1], planes, strict=True)
        found = [refine_planes(gray1, gray2, flow, self._setup.preset.refine) for gray1, gray2, flow in each]
        return torch.from_numpy(np.stack(found)).to(flows.device)

    def _device(self) -> torch.device:
        return _device_of(self.network)


def _device_of(network: torch.nn.Module) -> torch.device:
    return next((parameter.device for parameter in network.parameters()), torch.device("cpu"))


def _binning_of(network: object) -> int:
    """The binning that runs. Within a run on binned video that is 1, whatever the network's file will have."""
    return scale.binning if (scale := getattr(network, "input_scale", None)) else 1


def _is_training(network: torch.nn.Module) -> bool:
    """Whether a network is in training mode, or the module that it wraps or shares its layers with."""
    return isinstance(network, torch.nn.Module) and any(one.training for one in (network, *network.children()))
