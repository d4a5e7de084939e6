"""A recurrent unit between its convolutions, on a CPU without gradients; the kernel is in cpp/gates.cpp.

The sums, sigmoids and products of each half take one pass, which also joins what the next convolution wants joined.
"""

from torch import Tensor

from mdflow.kernels.native import EITHER, are_half, call, channels_last, new_map, require
from mdflow.kernels.operators import operator


def new_gates(gates: Tensor, share: Tensor, hidden: Tensor, inputs: Tensor) -> tuple[Tensor, Tensor]:
    """Room for the results."""
    batch, channels, height, width = hidden.shape
    return new_map(gates, hidden.shape), new_map(gates, (batch, channels + inputs.shape[1], height, width))


@operator(new_gates)
def unit_gates(gates: Tensor, share: Tensor, hidden: Tensor, inputs: Tensor) -> tuple[Tensor, Tensor]:
    """The update, and what the candidate's convolution takes: the hidden state behind the reset, joined with `inputs`.

    gates (B,2C,h,w), update and reset; the context's share of them and of the candidate (B,3C,h,w); hidden (B,C,h,w);
    inputs (B,I,h,w): all float32 or all bfloat16, as are the results; the hidden state is either of them. Computed in
    float32.
    """
    batch, channels, *sides = hidden.shape
    require("a hidden state", hidden, hidden.shape, *EITHER)
    require("gates", gates, (batch, 2 * channels, *sides), *EITHER)
    require("the context's share", share, (batch, 3 * channels, *sides), gates.dtype)
    require("inputs", inputs, (batch, inputs.shape[1], *sides), gates.dtype)
    maps = [channels_last(each) for each in (gates, share, hidden, inputs)]
    results = new_gates(*maps)
    call("unit_gates", [*maps, *results], [*sizes_of(hidden), inputs.shape[1]], *are_half(gates, hidden))
    return results


@operator(lambda candidate, share, update, hidden: new_map(hidden, hidden.shape))
def unit_state(candidate: Tensor, share: Tensor, update: Tensor, hidden: Tensor) -> Tensor:
    """The next hidden state, of the kind of the one before; maps (B,C,h,w), and the share, as for `unit_gates`."""
    batch, channels, *sides = hidden.shape
    require("a hidden state", hidden, hidden.shape, *EITHER)
    require("a candidate", candidate, hidden.shape, *EITHER)
    require("the context's share", share, (batch, 3 * channels, *sides), candidate.dtype)
    require("an update", update, hidden.shape, candidate.dtype)
    maps = [channels_last(each) for each in (candidate, share, update, hidden)]
    result = new_map(hidden, hidden.shape)
    call("unit_state", [*maps, result], sizes_of(hidden), *are_half(candidate, hidden))
    return result


def sizes_of(hidden: Tensor) -> list[int]:
    """What the kernels are told of the hidden state."""
    batch, channels, height, width = hidden.shape
    return [batch * height * width, channels]
