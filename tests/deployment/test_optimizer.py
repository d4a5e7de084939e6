"""The optimiser removes copies, and keeps what a graph computes."""

from decimal import Decimal

import numpy as np
import pytest

onnx = pytest.importorskip("onnx")
ir = pytest.importorskip("onnxscript").ir

HEAD = """<ir_version: 10, opset_import: ["": 18]> g (float[3, 6] x) => (float[?, ?] y)
<int64[1] zero = {0}, int64[1] one = {1}, int64[1] last = {-1}, int64[2] seams = {6, 3}, int64[2] within = {4, 5}>"""
SLICES = "{ a = Slice (x, one, last, one, one) y = Slice (a, one, last, %s, one) }"
SPLIT = "{ n = Neg (x) a = Concat <axis = 0> (x, n, n) b, c = Split (a, %s) y = Concat <axis = 0> (c, b) }"


@pytest.mark.parametrize(
    ("body", "kind", "left"),
    [
        (SLICES % "zero", "Slice", 1),
        (SLICES % "one", "Slice", 2),
        (SLICES % "last", "Slice", 2),
        (SPLIT % "seams", "Split", 0),
        (SPLIT % "within", "Split", 1),
    ],
)
def test_a_copy_goes_only_where_the_result_stays(runtimes, body, kind, left):
    from mdflow.deployment.optimizer import optimize

    given, inputs = onnx.parser.parse_model(HEAD + body), {"x": np.arange(18, dtype=np.float32).reshape(3, 6)}
    expected, model = runtimes.by_onnx_runtime(given)(inputs), ir.from_proto(given)
    optimize(model, 256)
    assert [node.op_type for node in model.graph].count(kind) == left
    assert np.array_equal(runtimes.by_onnx_runtime(ir.to_proto(model))(inputs), expected)


def test_a_sigmoid_of_weights_does_not_depend_on_the_processor():
    from mdflow.deployment.optimizer import optimize

    weights = np.linspace(-3, 3, 64, dtype=np.float32).tolist()
    text = f"""<ir_version: 10, opset_import: ["": 18]> g (float[64] x) => (float[64] y)
    <float[64] w = {{{", ".join(map(str, weights))}}}> {{ s = Sigmoid (w) y = Mul (x, s) }}"""
    optimize(model := ir.from_proto(onnx.parser.parse_model(text)), 256)
    folded = ir.convenience.get_const_tensor(model.graph[-1].inputs[1]).numpy()
    assert np.array_equal(folded, np.float32([1 / (1 + Decimal(-one).exp()) for one in weights]))
