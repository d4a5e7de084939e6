"""Whether a network can be exported and quantised, said before any training."""

from torch import nn

from mdflow.deployment.export import to_onnx
from mdflow.deployment.profile import shares_of_modules
from mdflow.errors import InputError
from mdflow.networks.network import FlowNetwork
from mdflow.networks.quantized import convolutions


def check_deployable(network: FlowNetwork) -> str:
    """Try to export the network at a small size, and say what `mdflow quantize` could turn into integers."""
    try:
        to_onnx(network.eval(), (2 * max(network.stride, 32),) * 2)
        lines = ["it can be exported."]
    except InputError as error:
        lines = [str(error)]
    if layers := convolutions(network):
        share = sum(shares_of_modules(network, layers).values())
        lines.append(f"{len(layers)} convolutions, {share:.1f} % of the multiply-adds, can be quantised.")
    else:
        lines.append("It has no convolution that can be quantised.")
    kinds = (nn.ConvTranspose2d, nn.Linear, nn.MultiheadAttention)
    floats = [f"{name} ({type(one).__name__})" for name, one in network.named_modules() if isinstance(one, kinds)]
    if floats:
        lines.append(
            f"Kept in float: {', '.join(floats)}, and all layers without weights except the local correlation."
        )
    return "\n  ".join(lines)
