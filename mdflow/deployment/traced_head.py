"""FastFlowNet's head for frames of any size, by TorchScript's exporter.

torch.export proves facts about the unknown sizes at each operation, which for the head alone takes many minutes. A
trace only records how each size is computed. That is enough, since no branch of the head depends on a size.
"""

import copy
import io
import warnings
from typing import Any

import onnx
import torch
from onnxscript import ir
from onnxscript.optimizer import fold_constants
from torch import Tensor, nn
from torch.overrides import TorchFunctionMode

from mdflow.deployment.optimizer import optimize
from mdflow.deployment.steps import DOMAIN
from mdflow.networks.head import HEAD, STEPS
from mdflow.networks.network import FlowNetwork

INPUTS = ["head_image1", "head_image2", "head_flow", "head_trend"]
EXAMPLE = 96, 160  # pixels


def without_head(network: FlowNetwork, calls: list[dict[str, Any]]) -> FlowNetwork:
    """A copy that exports its head as the one node Head, and appends that call's other arguments to `calls`."""

    def placeholder(*arguments: Any, **options: Any) -> list[Tensor]:
        *maps, cell = arguments
        times = cell // STEPS[-1].cell
        if not times:  # the flow is finer than every step
            return []
        calls.append({"cell": cell, **options})
        shape = 1, 2, *(times * side for side in maps[-1].shape[2:])
        return [torch.onnx.ops.symbolic(f"{DOMAIN}::Head", maps, dtype=torch.float32, shape=shape, version=1)]

    hollow, head = copy.copy(network), copy.copy(network.get_submodule(HEAD))
    vars(head)["forward"] = placeholder
    hollow._modules = {**network._modules, HEAD: head}
    return hollow


class LastStep(nn.Module):
    """The head's last flow alone."""

    def __init__(self, head: nn.Module, options: dict[str, Any]) -> None:
        super().__init__()
        self.head, self.options = head, options

    def forward(self, *maps: Tensor) -> Tensor:
        with WithoutUnflatten():
            return self.head(*maps, **self.options)[-1]


class WithoutUnflatten(TorchFunctionMode):
    """Within, this thread reshapes instead: after `unflatten` the exporter takes the example's sizes for constants."""

    def __torch_function__(self, function: Any, types: Any, arguments: Any = (), named: Any = None) -> Any:
        if function is Tensor.unflatten:
            maps, axis, sizes = arguments
            return maps.reshape(*maps.shape[:axis], *sizes, *maps.shape[axis + 1 :])
        return function(*arguments, **named or {})


def traced_head(network: FlowNetwork, options: dict[str, Any], opset: int, folded: int) -> onnx.ModelProto:
    """The network's head with the arguments of a call, from INPUTS to its last flow."""
    cells = [side // options["cell"] for side in EXAMPLE]
    example = (*torch.zeros(2, 1, 3, *EXAMPLE), *torch.zeros(2, 1, 2, *cells))
    free = {name: {2: f"{name}_rows", 3: f"{name}_columns"} for name in INPUTS}
    head = LastStep(network.get_submodule(HEAD), options).eval()
    file: Any = io.BytesIO()
    with warnings.catch_warnings(action="ignore"):
        torch.onnx.export(head, example, file, dynamo=False, input_names=INPUTS, dynamic_axes=free, opset_version=opset)
    model = ir.from_proto(onnx.load_from_string(file.getvalue()))
    # The margins of each Pad come from a ConstantOfShape, which the optimiser would keep.
    fold_constants(model, should_fold=lambda node: node.op_type == "ConstantOfShape" or None, output_size_limit=folded)
    optimize(model, folded)
    return ir.to_proto(model)
