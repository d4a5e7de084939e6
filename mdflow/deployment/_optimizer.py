"""ONNX Script's optimiser, and what other programs need of a graph beyond the standard."""

import numpy as np
from onnxscript import ir
from onnxscript.optimizer import fold_constants, optimize_ir

KEPT_IN_FLOAT32 = ("Min", "Max", "Range", "CumSum")  # by ONNX Runtime's converter to float16


def optimize(model: ir.Model, folded: int) -> None:
    """Simplify the model in place, with constants of up to `folded` values."""
    # The optimiser's time grows with the square of the nodes, so the many that are constants go first.
    fold_constants(model, onnx_shape_inference=True, output_size_limit=folded)
    optimize_ir(model, num_iterations=0)
    optimize_ir(model, num_iterations=1, output_size_limit=folded)
    for node in list(model.graph):
        if node.op_type == "ConstantOfShape" and "value" not in node.attributes:  # OpenCV knows no default
            node.attributes["value"] = ir.AttrTensor("value", ir.tensor(np.zeros(1, np.float32)))
        if node.op_type in KEPT_IN_FLOAT32:
            unshare_inputs(node)


def unshare_inputs(node: ir.Node) -> None:
    """Give a node floats under names of its own: the converter names a Cast by its input, and two of a name fail."""
    for place, value in enumerate(node.inputs):
        if value is not None and value.dtype == ir.DataType.FLOAT and len(value.uses()) > 1:
            name = f"{node.outputs[0].name}_input{place}"
            own = ir.Node("", "Identity", [value], outputs=[ir.Value(name=name)], name=name)
            node.prepend(own)
            node.replace_input_with(place, own.outputs[0])
