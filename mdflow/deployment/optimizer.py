"""ONNX Script's optimiser, and what other programs need of a graph beyond the standard."""

from itertools import accumulate, pairwise
from typing import Any

import numpy as np
import torch
from onnxscript import ir, opset18, rewriter
from onnxscript.optimizer import fold_constants, optimize_ir

KEPT_IN_FLOAT32 = ("Min", "Max", "Range", "CumSum")  # by ONNX Runtime's converter to float16


def lerp(start: Any, end: Any, weight: Any) -> Any:
    """torch.lerp in three operators, where the exporter's own computes two forms and chooses between them."""
    return opset18.Add(start, opset18.Mul(weight, opset18.Sub(end, start)))


TRANSLATIONS = {torch.ops.aten.lerp.Tensor: lerp}


def optimize(model: ir.Model, folded: int) -> None:
    """Simplify the model in place, with constants of up to `folded` values."""
    for node in list(model.graph):
        if node.op_type == "Sigmoid":
            fold_sigmoid(node)
    # Without iterations, optimize_ir only inlines functions and removes constant, equal and unused nodes.
    fold_constants(model, onnx_shape_inference=True, output_size_limit=folded)
    optimize_ir(model, num_iterations=0)
    fold_constants(model, onnx_shape_inference=True, output_size_limit=folded)
    # The one rule that is left out compares each Slice with every other, which took half of an export's time.
    rules = [rule for rule in getattr(rewriter, "_DEFAULT_REWRITE_RULES", ()) if rule.name != "SlicesSplit"]
    rewriter.rewrite(model, rules or None)  # the list is private; without it, all rules apply
    for node in list(model.graph):
        if node.op_type == "Slice":
            merge_slices(node)
        if node.op_type == "Split":
            bypass_concat(node)
    optimize_ir(model, num_iterations=0)
    for node in list(model.graph):
        if node.op_type == "ConstantOfShape" and "value" not in node.attributes:  # OpenCV knows no default
            node.attributes["value"] = ir.AttrTensor("value", ir.tensor(np.zeros(1, np.float32)))
        if node.op_type in KEPT_IN_FLOAT32:
            unshare_inputs(node)


def fold_sigmoid(node: ir.Node) -> None:
    """Compute a Sigmoid of weights in float64. In float32, as the optimiser would, the processor sets its last bit."""
    weights = ir.convenience.get_const_tensor(node.inputs[0]) if node.inputs[0] else None
    if weights is not None:
        values = weights.numpy()
        result = np.asarray(np.exp(-np.logaddexp(0, -values.astype(np.float64))), values.dtype)
        constant = put_before(node, 0, "Constant", [], ir.AttrTensor("value", ir.tensor(result)))
        ir.convenience.replace_all_uses_with(node.outputs[0], constant, replace_graph_outputs=True)


def merge_slices(node: ir.Node) -> None:
    """A Slice of a Slice along other axes takes over its work, which saves a copy of the maps."""
    first = producer(node, "Slice")
    if first is None or len(first.inputs) != len(node.inputs):
        return
    before, own = ([integers(value) for value in one.inputs[1:]] for one in (first, node))
    axes = before[2] + own[2] if len(own) > 2 and all(before + own) else []
    if axes and min(axes) >= 0 and len(set(axes)) == len(axes):
        node.replace_input_with(0, first.inputs[0])
        for place, (one, other) in enumerate(zip(before, own, strict=True), 1):
            joined = ir.AttrTensor("value", ir.tensor(np.array(one + other, np.int64)))
            node.replace_input_with(place, put_before(node, place, "Constant", [], joined))


def bypass_concat(split: ir.Node) -> None:
    """Where a Split of the first axis cuts a Concat only at its seams, each piece is joined from its own parts."""
    whole = producer(split, "Concat")
    if whole is None or split.attributes.get_int("axis") or whole.attributes.get_int("axis"):
        return
    sizes = [[one.shape[0] if one and one.shape else None for one in side] for side in (whole.inputs, split.outputs)]
    if not all(isinstance(size, int) and size for side in sizes for size in side):
        return
    seams, cuts = ([0, *accumulate(side)] for side in sizes)
    if set(cuts) <= set(seams):
        for place, (start, end) in enumerate(pairwise(map(seams.index, cuts))):
            piece, *more = parts = list(whole.inputs[start:end])
            piece = put_before(split, place, "Concat", parts, whole.attributes["axis"]) if more else piece
            for user, index in list(split.outputs[place].uses()):
                user.replace_input_with(index, piece)


def producer(node: ir.Node, kind: str) -> ir.Node | None:
    """The node that computes the first input, if it is of this kind."""
    found = node.inputs[0].producer() if node.inputs[0] else None
    return found if found is not None and found.op_type == kind else None


def integers(value: ir.Value | None) -> list[int]:
    """The numbers of a constant; none of any other value."""
    constant = None if value is None else ir.convenience.get_const_tensor(value)
    return [] if constant is None else constant.numpy().tolist()


def put_before(node: ir.Node, place: int, kind: str, inputs: list[ir.Value | None], *attributes: ir.Attr) -> ir.Value:
    """The result of a new node, which is named after the given one and a place in it."""
    name = f"{node.outputs[0].name}_{kind}{place}"
    node.prepend(new := ir.Node("", kind, inputs, attributes, outputs=[ir.Value(name=name)], name=name))
    return new.outputs[0]


def unshare_inputs(node: ir.Node) -> None:
    """Give a node floats under names of its own: the converter names a Cast by its input, and two of a name fail."""
    for place, value in enumerate(node.inputs):
        if value is not None and value.dtype == ir.DataType.FLOAT and len(value.uses()) > 1:
            node.replace_input_with(place, put_before(node, place, "Identity", [value]))
