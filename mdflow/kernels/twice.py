"""Gradients that can be differentiated again, as a gradient penalty needs.

Autograd cannot follow a kernel's backward pass. Where that pass is to be recorded (`create_graph=True`, which turns
gradients on within it), the operation is repeated in PyTorch's own operations, and those are differentiated.
"""

from collections.abc import Callable, Sequence
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor


def recorded_gradients(
    plain: Callable[..., Any], inputs: Sequence[Any], gradients: Tensor | Sequence[Tensor]
) -> tuple[Any, ...]:
    """The gradient of each of the inputs from those of plain(*inputs); None for what asks for none."""
    # By views, or an input that was made of another would add its gradient to that one's.
    own = [one.view_as(one) if isinstance(one, Tensor) else one for one in inputs]
    asking = {place: one for place, one in enumerate(own) if isinstance(one, Tensor) and one.requires_grad}
    with torch.autocast(own[0].device.type, enabled=False):
        found = torch.autograd.grad(plain(*own), list(asking.values()), gradients, create_graph=True, allow_unused=True)
    return tuple(map(dict(zip(asking, found, strict=True)).get, range(len(own))))


def sampled(maps: Tensor, x: Tensor, y: Tensor) -> Tensor:
    """Bilinear values (B,C,h,w) of maps (B,C,H,W) at the pixels x and y (B,h,w); zero outside."""
    (height, width), (x, y) = maps.shape[2:], torch.broadcast_tensors(x, y)
    left, top, padded = x.detach().floor(), y.detach().floor(), F.pad(maps, (1,) * 4).flatten(2)

    def at(right: int, down: int) -> Tensor:
        column, row = (left + right).nan_to_num().clamp(-1, width), (top + down).nan_to_num().clamp(-1, height)
        places = ((row.long() + 1) * (width + 2) + column.long() + 1).flatten(1)
        return padded.gather(2, places[:, None].expand(-1, maps.shape[1], -1)).unflatten(2, x.shape[1:])

    above, under = (at(0, down) + (x - left)[:, None] * (at(1, down) - at(0, down)) for down in (0, 1))
    return above + (y - top)[:, None] * (under - above)
