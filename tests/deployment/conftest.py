"""One check of an exported network in all runtimes, so that a test needs one export."""

import re

import cv2
import numpy as np
import openvino_apart
import pytest
import torch

# Those of our operators that TensorRT 10.15 lists as supported (onnx-tensorrt, docs/operators.md), by their types.
FLOATS = (
    "AveragePool|BatchNormalization|Clip|Conv|ConvTranspose|Exp|Floor|Gemm|GridSample|InstanceNormalization|LeakyRelu|"
    "Log|MatMul|Reciprocal|Resize|Sigmoid|Softmax|Sqrt|Tanh"
)
INTEGERS_TOO = (
    "Abs|Add|Div|Equal|Greater|GreaterOrEqual|Less|Max|Min|Mod|Mul|Neg|Pad|Pow|Range|Reduce(L2|Max|Mean|Sum)|Relu|Sub"
)
BOOLEANS_TOO = (
    "And|Cast|Concat|Constant|ConstantOfShape|Expand|Gather|GatherElements|Identity|Reshape|Shape|Slice|Split|Squeeze|"
    "ScatterND|Transpose|Unsqueeze|Where"
)
ATTRIBUTES = {
    ("Resize", "antialias"): [0],
    ("Resize", "mode"): [b"nearest", b"linear"],
    ("Resize", "coordinate_transformation_mode"): [
        b"half_pixel",
        b"pytorch_half_pixel",
        b"asymmetric",
        b"align_corners",
    ],
    ("Resize", "keep_aspect_ratio_policy"): [b"stretch"],
    ("AveragePool", "dilations"): [[1, 1]],
    ("ScatterND", "reduction"): [b"none"],
}


@pytest.fixture
def runtimes():
    pytest.importorskip("onnxscript")
    return pytest.importorskip("benchmarks.runtimes")


@pytest.fixture
def pan(runtimes):
    """A file's inputs of a size, whose flow is (-step, 0)."""

    def images(height, width, step=3):
        rng, wider = np.random.default_rng(0), (width + step, height)
        cells = [rng.random((height // side + 2, width // side + 2, 3)) for side in (4, 16, 64)]
        scene = (85 * sum(cv2.resize(one, wider) for one in cells)).astype(np.uint8)
        return runtimes.inputs(scene[:, :width], scene[:, step:])

    return images


@pytest.fixture
def check_tensorrt():
    """Assert that a model's operators, types and attributes are on TensorRT's list."""
    onnx = pytest.importorskip("onnx")
    listed = {onnx.TensorProto.INT64: f"{INTEGERS_TOO}|{BOOLEANS_TOO}", onnx.TensorProto.BOOL: BOOLEANS_TOO}

    def check(model):
        graph = onnx.shape_inference.infer_shapes(model).graph
        stored = {one.name: one.data_type for one in graph.initializer}
        types = stored | {one.name: one.type.tensor_type.elem_type for one in graph.value_info}
        for node in graph.node:
            kind = types.get(next(iter(node.input), ""))
            assert re.fullmatch(listed.get(kind, f"{FLOATS}|{INTEGERS_TOO}|{BOOLEANS_TOO}"), node.op_type), node
            if re.match("Reduce|Squeeze|Unsqueeze", node.op_type):
                assert set(node.input[1:]) - {""} <= stored.keys(), node
            for one in node.attribute:
                if allowed := ATTRIBUTES.get((node.op_type, one.name)):
                    assert onnx.helper.get_attribute_value(one) in allowed, node

    return check


@pytest.fixture
def check_runtimes(runtimes, pan, check_tensorrt):
    """Assert that a network's model and its exported program give its flow in each runtime that is installed."""
    ways = runtimes.FLOAT32 | {"converted": runtimes.converted_to_float16, "rounded": runtimes.rounded_to_float16}
    if cv2.getVersionMajor() < 5:
        del ways["cv2.dnn"]
    ways["OpenVINO"] = openvino_apart.by_openvino
    if not openvino_apart.FOLDER.exists():
        del ways["OpenVINO"]

    @torch.no_grad()
    def check(network, model, size):
        images, program = pan(*size), runtimes.exported_program(network, size)
        assert "torch.ops.mdflow" not in program.code
        runs = {name: way(model) for name, way in ways.items()}
        runs["torch.export"] = runtimes.by_pytorch(program, network.stride)
        expected = runtimes.by_pytorch(network, network.stride)(images)
        length = runtimes.distance(expected, 0)
        for name, run in runs.items():
            share = 0.015 if name in ("converted", "rounded") else 2e-4
            assert runtimes.distance(run(images), expected) < share * length, name
        assert np.isfinite(runs["ONNX Runtime"]({name: 0 * one for name, one in images.items()})).all()
        check_tensorrt(model)

    return check
