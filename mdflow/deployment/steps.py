"""LadderFlow for any size: its step is exported once for each width of features, and copied to where it is called.

With unknown sizes the exporter takes a quarter of a minute for a step, and there are thirteen.
"""

import copy
from typing import TYPE_CHECKING

import torch
from torch import Tensor, nn
from torch.export import Dim, ExportedProgram

from mdflow.networks.ladderflow import LadderFlow

if TYPE_CHECKING:
    from onnx import ModelProto

DOMAIN = "mdflow"
INPUTS, OUTPUTS = ("features1", "features2", "context", "flow", "state"), ("next_flow", "next_state")
WIDTHS = (32, 64)


class Step(nn.Module):
    """LadderFlow.step, with the names that its weights have in the whole file."""

    def __init__(self, network: LadderFlow) -> None:
        super().__init__()
        self.network = network

    def forward(self, one: Tensor, other: Tensor, context: Tensor, flow: Tensor, state: Tensor) -> tuple[Tensor, ...]:
        return self.network.step(one, other, context, flow, state)

    def example(self, width: int) -> tuple[Tensor, ...]:
        """INPUTS for features of so many channels."""
        return tuple(torch.zeros(1, channels, 21, 37) for channels in (width, width, 32, 2, self.network.hidden))


def captured(module: nn.Module, example: tuple[Tensor, ...]) -> ExportedProgram:
    """The module for maps of any height and width, without the proofs about sizes that ONNX would drop anyway."""
    free = {2: Dim.DYNAMIC, 3: Dim.DYNAMIC}
    return torch.export.export(module.eval(), example, dynamic_shapes=(free,) * len(example), strict=False)


def without_steps(network: LadderFlow) -> LadderFlow:
    """A copy that exports each step as one node, such as Step32."""

    def placeholder(*maps: Tensor) -> object:
        name, shapes = f"{DOMAIN}::Step{maps[0].shape[1]}", [one.shape for one in maps[-2:]]
        return torch.onnx.ops.symbolic_multi_out(name, maps, dtypes=[torch.float32] * 2, shapes=shapes, version=1)

    hollow = copy.copy(network)
    vars(hollow)["step"] = placeholder
    return hollow


def with_steps(model: ModelProto, steps: dict[str, ModelProto]) -> ModelProto:
    """The model with each of these exported parts in place of the nodes of that name."""
    from onnx import helper, inliner

    stored = {one.name: one for one in model.graph.initializer}
    for name, step in steps.items():
        own = [one.name for one in step.graph.initializer]
        for one in step.graph.initializer:
            if not one.name.startswith("network."):
                one.name = f"{name.lower()}_{one.name}"
            if stored.setdefault(one.name, one) is one:
                model.graph.initializer.append(one)
        for node in model.graph.node:
            if node.op_type == name:
                node.input.extend(one.name for one in step.graph.initializer)
        inputs, outputs = ([one.name for one in side] for side in (step.graph.input, step.graph.output))
        body = [*inputs, *own], outputs, step.graph.node, step.opset_import
        model.functions.append(helper.make_function(DOMAIN, name, *body))
    model = inliner.inline_local_functions(model)
    model.opset_import.remove(next(one for one in model.opset_import if one.domain == DOMAIN))
    return model
