"""A network in each runtime: its time on one thread as a multiple of DIS's, and its distance from PyTorch's flow.

python -m benchmarks.runtimes [--network NAME[=FILE]] [--option KEY=VALUE] [--size 480x640 ...] [--runs 9] [--all]

The runtimes take turns with DIS (medium) and the preset balanced, on a synthetic scene of seed 0. Times are the
processor's. It needs the extra export, OpenVINO and OpenCV 5.
"""

import argparse
import io
import sys
from collections.abc import Callable, Iterator
from functools import partial

import cv2
import numpy as np
import onnx
import onnxruntime
import torch
from onnxruntime.transformers.float16 import convert_float_to_float16

from benchmarks.timing import machine, take_measured_turns
from mdflow import Predictor
from mdflow.commands.flags import parse_size
from mdflow.commands.predictor import name_and_checkpoint, open_weights
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.deployment.export import to_onnx
from mdflow.inference.core.choice import exported_plan
from mdflow.inference.core.plan import packed
from mdflow.kernels.core_library import open_context
from mdflow.networks.network import FlowNetwork
from mdflow.ops.padding import Size, pad
from mdflow.reports.tables import text_table
from mdflow.system.memory import keep_objects

DIS, PRESET = "DIS", "the preset balanced"
Images = dict[str, np.ndarray]  # a file's two inputs, in bytes
Run = Callable[[Images], np.ndarray]


def by_onnx_runtime(model: onnx.ModelProto, optimize: bool = True) -> Run:
    """On the CPU."""
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads, options.log_severity_level = 1, 3
    if not optimize:
        options.graph_optimization_level = onnxruntime.GraphOptimizationLevel.ORT_DISABLE_ALL
    session = onnxruntime.InferenceSession(model.SerializeToString(), options, ["CPUExecutionProvider"])
    return lambda images: session.run(None, images)[0]


def converted_to_float16(model: onnx.ModelProto) -> Run:
    """On a CPU, ONNX Runtime still computes most of such a file in float32."""
    return by_onnx_runtime(convert_float_to_float16(model, keep_io_types=True))


def rounded_to_float16(model: onnx.ModelProto) -> Run:
    """Every weight and every node's result is rounded, as on a GPU that keeps nothing in float32."""
    model = onnx.shape_inference.infer_shapes(model)
    graph, single, half = model.graph, onnx.TensorProto.FLOAT, onnx.TensorProto.FLOAT16
    floats = {one.name for one in graph.value_info if one.type.tensor_type.elem_type == single}
    floats |= {one.name for one in graph.initializer if one.data_type == single}
    nodes, rounded = [], set()
    for node in graph.node:
        for name in sorted(floats.intersection(node.input) - rounded):
            nodes.append(onnx.helper.make_node("Cast", [name], [f"{name}/16"], to=half))
            nodes.append(onnx.helper.make_node("Cast", [f"{name}/16"], [f"{name}/32"], to=single))
            rounded.add(name)
        node.input[:] = [f"{name}/32" if name in floats else name for name in node.input]
        nodes.append(node)
    del graph.node[:]
    graph.node.extend(nodes)
    return by_onnx_runtime(model, optimize=False)


def by_opencv(model: onnx.ModelProto) -> Run:
    """By cv2.dnn."""
    net = cv2.dnn.readNetFromONNX(np.frombuffer(model.SerializeToString(), np.uint8))

    def run(images: Images) -> np.ndarray:
        for name, image in images.items():
            net.setInput(image, name)
        return net.forward()

    return run


def by_openvino(model: onnx.ModelProto, precision: str = "f32") -> Run:
    """With AVX-512 but no bfloat16 of its own, a processor emulates it; without AVX-512 it takes float32."""
    sys.modules.setdefault("openvino_telemetry", None)  # type: ignore[arg-type]  # no usage reports are sent
    import openvino

    core, settings = openvino.Core(), {"INFERENCE_PRECISION_HINT": precision, "INFERENCE_NUM_THREADS": 1}
    compiled = core.compile_model(core.read_model(model.SerializeToString()), "CPU", settings)
    return lambda images: compiled(images)[0]


def by_pytorch(module: torch.nn.Module, stride: int) -> Run:
    """A network or its exported program, on images that are padded as an ONNX file pads them."""

    @torch.no_grad()
    def run(images: Images) -> np.ndarray:
        fit = pad(images["image1"].shape[2:], stride)
        return fit.undo(module(*(fit.apply(torch.from_numpy(one) / 255) for one in images.values()))[-1]).numpy()

    return run


def exported_program(network: FlowNetwork, size: Size) -> torch.nn.Module:
    """The network as torch.export records it on noise, saved and loaded again."""
    example, file = tuple(pad(size, network.stride).apply(torch.rand(1, 3, *size)) for _ in range(2)), io.BytesIO()
    torch.export.save(torch.export.export(network, example), file)
    return torch.export.load(io.BytesIO(file.getvalue())).module()


FLOAT32: dict[str, Callable[..., Run]] = {
    "ONNX Runtime": by_onnx_runtime,
    "cv2.dnn": by_opencv,
    "OpenVINO": by_openvino,
}
HALF: dict[str, Callable[..., Run]] = {
    "ONNX Runtime, converted to float16": converted_to_float16,
    "every value rounded to float16": rounded_to_float16,
    "OpenVINO, bfloat16": partial(by_openvino, precision="bf16"),
}


def inputs(*frames: np.ndarray) -> Images:
    """Two frames (H,W,3) as a file takes them."""
    return {f"image{number}": one.transpose(2, 0, 1)[None].copy() for number, one in enumerate(frames, 1)}


def distance(flow: np.ndarray, other: np.ndarray | float) -> float:
    """The mean end-point distance of flows (1,2,H,W)."""
    return float(np.linalg.norm(flow - other, axis=1).mean())


def on_frames(network: FlowNetwork) -> dict[str, Callable[[np.ndarray, np.ndarray], np.ndarray]]:
    """What takes two frames (H,W,3) and gives a flow (H,W,2): the two yardsticks, then the network."""
    search = cv2.DISOpticalFlow_create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM)
    ways = {
        DIS: lambda *pair: search.calc(*(cv2.cvtColor(one, cv2.COLOR_RGB2GRAY) for one in pair), None),
        PRESET: Predictor(speed="balanced"),
    }
    if not isinstance(plan := exported_plan(network), str):
        context = open_context(packed({"fastflownet": plan}))  # the bytes that mdflow export writes
        ways["C"] = lambda *pair: context.compute(pair, False)[0]
    return ways | {"Predictor": Predictor(network)}


@torch.no_grad()
def rows(network: FlowNetwork, size: Size, runs: int, everything: bool = False) -> Iterator[list[str]]:
    """Runtime, times and distance. The forms in 16 bits are not timed, because most processors only emulate them."""
    scene = Synthetic(length=1, size=size, seed=0, texture_count=4)[0]
    images, own = inputs(scene.image1, scene.image2), by_pytorch(network, network.stride)
    expected, model = own(images), to_onnx(network, size)
    ways = {name: partial(way, scene.image1, scene.image2) for name, way in on_frames(network).items()}
    ways |= {name: partial(way(model), images) for name, way in FLOAT32.items()}
    if everything:
        ways["torch.export"] = partial(by_pytorch(exported_program(network, size), network.stride), images)
    print(f"The flow is {distance(expected, 0):.1f} px long, and the ONNX file has {len(model.graph.node)} nodes.")
    times = {name: np.array([one.processor for one in its]) for name, its in take_measured_turns(ways, runs).items()}
    for name, way in ways.items():
        ratios, flow = times[name] / times[DIS], way()
        off = distance(flow if flow.ndim == 4 else flow.transpose(2, 0, 1)[None], expected)
        spread = f"{np.median(ratios):.2f} ({ratios.min():.2f} to {ratios.max():.2f})"
        yield [name, spread, f"{np.median(times[name]):.0f}", "" if name in (DIS, PRESET) else f"{off:.2g}"]
    for name, way in HALF.items() if everything else ():
        yield [name, "", "", f"{distance(way(model)(images), expected):.2g}"]


def main() -> None:
    """Print a table for each size."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--network", default="fastflownet")
    parser.add_argument("--option", action="append", default=[])
    parser.add_argument("--size", type=parse_size, nargs="+", default=[(480, 640)])
    parser.add_argument("--runs", type=int, default=9)
    parser.add_argument("--all", action="store_true", help="also torch.export, and the distances in 16 bits")
    arguments = parser.parse_args()
    keep_objects()
    torch.set_num_threads(1)
    cv2.setNumThreads(1)
    network = open_weights(*name_and_checkpoint(arguments.network, None), arguments.option)
    print(machine())
    for height, width in arguments.size:
        found = list(rows(network, (height, width), arguments.runs, arguments.all))
        print(text_table([f"{height}x{width}", "time, DIS = 1", "ms", "px off"], found, left=1), flush=True)


if __name__ == "__main__":
    main()
