"""A network as one ONNX file: two images in, full-resolution flow in pixels out."""

import logging
import threading
import warnings
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, cast

import numpy as np
import torch
from torch import Tensor, nn
from torch.export import Dim, ExportedProgram

from mdflow.data.sample import Sample
from mdflow.deployment import steps
from mdflow.deployment.frame import CORE_INPUTS, CORE_OUTPUT, LONGEST_SIDE, put_in_frame
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.errors import InputError, missing
from mdflow.inference.binned import unwatched
from mdflow.inference.predictor import Predictor, image_tensor
from mdflow.networks.ladderflow import LadderFlow
from mdflow.networks.network import FlowNetwork
from mdflow.networks.quantized import RoundedConvolution
from mdflow.networks.sizes import in_preset, size_of
from mdflow.ops.padding import Size
from mdflow.system.storage import write_whole

if TYPE_CHECKING:
    from onnx import ModelProto

OPSET = 18  # 16 brought GridSample, 18 is the first that torch's exporter writes itself
FOLDED = 256  # values: larger constants that can be computed, as the places of all pixels, are when a file is loaded
_EXPORTING = threading.RLock()  # PyTorch's exporter keeps its state for the whole process


class LastFlow(nn.Module):
    """The network's last flow alone."""

    def __init__(self, network: FlowNetwork) -> None:
        super().__init__()
        self.network = network

    def forward(self, image1: Tensor, image2: Tensor) -> Tensor:
        return self.network(image1, image2, last_only=True)[-1]


class Difference(NamedTuple):
    """How far an exported network's flow is from PyTorch's, in pixels, and the largest flow compared."""

    largest: float
    mean: float
    largest_flow: float


def to_onnx(network: FlowNetwork, size: Size, dynamic: bool = False, kind: str = "uint8"):  # onnx is optional: no type
    """The network as an onnx.ModelProto for images of `size` (height, width), or of any size if `dynamic`.

    The images are (1,3,H,W) RGB, uint8 or, with the kind "float", float32 in [0,1]; the flow (1,2,H,W) in pixels.
    Operators of ONNX alone, opset 18, without the exporter's notes on each node; the model's metadata name the network
    and its options. Raises InputError without the extra
    export, for a network without weights or with quantised ones (mdflow.deployment.integer has those), and when it
    cannot be exported, with the layer that stands in the way.
    """
    try:
        import onnx
        import onnxscript  # noqa: F401
    except ImportError as error:
        raise missing("Exporting needs onnx and onnxscript", "export") from error
    if not any(True for _ in network.parameters()):
        raise InputError(f"'{network.name}' has no weights to export; choose another network.")
    if any(isinstance(layer, RoundedConvolution) for layer in network.modules()):
        raise InputError(f"'{network.name}' with these weights is quantised; export it with --int8.")
    if dynamic and (side := getattr(network, "seen_side", 0)):
        raise InputError(
            f"With these weights '{network.name}' shrinks frames to a shorter side of {side} px, which a file of "
            "--dynamic cannot do. Give your video's --size in place of --dynamic, or add --option seen_side=0 for a "
            "file that sees frames whole, and is less accurate on larger ones."
        )
    longest = longest_side_of(network) if dynamic else None
    if longest and max(size) > longest:
        raise InputError(
            f"With --dynamic '{network.name}' takes sides of up to {longest} px, got {size[0]}x{size[1]}; "
            "leave out --dynamic."
        )
    model = traced(network, size, dynamic)
    del model.graph.value_info[:]  # runtimes find the shapes themselves
    for node in model.graph.node:
        node.ClearField("metadata_props")
        node.ClearField("doc_string")
    onnx.helper.set_model_props(model, network.description() | ({LONGEST_SIDE: str(longest)} if longest else {}))
    return put_in_frame(model, network.stride_for(size), None if dynamic else size, kind)


def longest_side_of(network: FlowNetwork) -> int | None:
    """The limit of its file for any size, in pixels, if it has one."""
    return cast(LadderFlow, network).longest_side() if hasattr(network, "longest_side") else None


def traced(network: FlowNetwork, size: Size, dynamic: bool):  # onnx is optional: no type
    """The network alone as an onnx.ModelProto, from CORE_INPUTS, padded to its stride, to CORE_OUTPUT."""
    stride = network.stride_for(size)
    rows, columns = (-(-length // stride) for length in size)
    rows, columns = (max(rows, 2), max(columns, 2)) if dynamic else (rows, columns)
    if dynamic and size_of(network).get("shrink", 1) > 1:
        rows, columns = 11, 19  # no odd level then has a side of 1, which the exporter would take for a rule
    # Multiples of the stride by declaration: the sizes of all levels then follow without a case.
    free = {2: stride * Dim("rows", min=2), 3: stride * Dim("columns", min=2)}
    whole = LastFlow(network.cpu()).eval()
    # With free sizes, the entries of the cache of shapes take longer to check than they save.
    caching = torch._dynamo.config.patch(fake_tensor_cache_enabled=not dynamic)
    try:
        with _EXPORTING, torch.no_grad(), without_asides(), caching:
            if dynamic and longest_side_of(network):
                return _by_steps(cast(LadderFlow, network))
            images = _blank(rows * stride, columns * stride)
            shapes = (free, free) if dynamic else None
            if dynamic and size_of(network).get("head"):
                return _with_traced_head(network, args=images, dynamic_shapes=shapes)
            return _exported(whole, CORE_INPUTS, [CORE_OUTPUT], args=images, dynamic_shapes=shapes)
    except Exception as error:  # the exporter wraps whatever its many parts raise
        raise InputError(f"'{network.name}' cannot be exported: {obstacle(error, network)}.") from error


def _blank(height: int, width: int) -> tuple[Tensor, ...]:
    return tuple(torch.zeros(1, 3, height, width) for _ in CORE_INPUTS)


def _by_steps(network: LadderFlow) -> ModelProto:
    """`traced` of LadderFlow for any size."""
    # At this size no level has a side of 1 or equals the next, which the exporter would take for a rule.
    images, step = _blank(72 * network.stride, 136 * network.stride), steps.Step(network)
    model = _exported(steps.captured(LastFlow(steps.without_steps(network)), images), CORE_INPUTS, [CORE_OUTPUT])
    programs = {f"Step{width}": steps.captured(step, step.example(width)) for width in steps.WIDTHS}
    parts = {name: _exported(program, steps.INPUTS, steps.OUTPUTS) for name, program in programs.items()}
    return steps.with_steps(model, parts)


def _with_traced_head(network: FlowNetwork, **options: Any) -> ModelProto:
    """`traced` of a FastFlowNet with a head for any size, with options of torch.onnx.export."""
    from mdflow.deployment.traced_head import traced_head, without_head  # it needs the extra

    calls: list[dict[str, Any]] = []
    model = _exported(LastFlow(without_head(network, calls)).eval(), CORE_INPUTS, [CORE_OUTPUT], **options)
    return steps.with_steps(model, {"Head": traced_head(network, calls[-1], OPSET, FOLDED)}) if calls else model


def _exported(
    module: nn.Module | ExportedProgram, inputs: Sequence[str], outputs: Sequence[str], **options: Any
) -> ModelProto:
    """A module's optimised graph, with further options of torch.onnx.export."""
    from mdflow.deployment.optimizer import TRANSLATIONS, optimize  # it needs the extra

    options |= {"input_names": inputs, "output_names": outputs, "opset_version": OPSET}
    options |= {"custom_translation_table": TRANSLATIONS}
    program = torch.onnx.export(module, dynamo=True, verbose=False, optimize=False, **options)
    assert program is not None
    optimize(program.model, FOLDED)
    return program.model_proto


@contextmanager
def without_asides() -> Iterator[None]:
    """Within, the exporter keeps to itself what is no user's concern: torchvision, its own old calls, axes' names."""
    loggers = [logging.getLogger(name) for name in ("torch.onnx", "torch.utils._sympy.interp", "onnxscript.optimizer")]
    before = [logger.level for logger in loggers]
    for logger in loggers:
        logger.setLevel(logging.CRITICAL)
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", FutureWarning)
            warnings.filterwarnings("ignore", "# The axis name", UserWarning)
            yield
    finally:
        for logger, level in zip(loggers, before, strict=True):
            logger.setLevel(level)


def obstacle(error: BaseException, network: FlowNetwork) -> str:
    """The layer in whose forward the exporter stopped, and why, in one line."""
    names = {id(module): name or "the network itself" for name, module in network.named_modules()}
    found, root = "", error
    while root is not None:
        trace = root.__traceback__
        while trace is not None:
            found = names.get(id(trace.tb_frame.f_locals.get("self")), found)
            trace = trace.tb_next
        error, root = root, root.__cause__
    lines = [line.strip() for line in str(error).splitlines() if line.strip()]
    reason = lines[0].rstrip(".") if lines else "no reason given"
    return f"{found or 'translation'}: {type(error).__name__}: {reason}"


def write_model(model, path: Path) -> None:
    """Write an onnx.ModelProto to one file."""
    write_whole(path, model.SerializeToString())


def compare(network: FlowNetwork, path: Path, samples: Iterable[Sample]) -> Difference:
    """How far the exported file's flow is from the network's on the images of `samples`."""
    return difference_on(network, OnnxPredictor(path), samples)


@unwatched()
def difference_on(network: FlowNetwork, exported: Callable[..., np.ndarray], samples: Iterable[Sample]) -> Difference:
    """How far exported(image1, image2) is from the network's flow in PyTorch."""
    predictor = Predictor(in_preset(network, None))
    distances, largest_flow = [], 0.0
    for sample in samples:
        pair = image_tensor(sample.image1), image_tensor(sample.image2)  # arrays might go to the core
        flow = torch.as_tensor(predictor(*pair))[0].permute(1, 2, 0).cpu().numpy()
        distances.append(np.abs(exported(sample.image1, sample.image2) - flow))
        largest_flow = max(largest_flow, float(np.abs(flow).max()))
    return Difference(
        float(max(one.max() for one in distances)),
        float(np.mean([one.mean() for one in distances])),
        largest_flow,
    )
