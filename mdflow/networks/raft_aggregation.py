"""GMA's global motion aggregation (Jiang et al., ICCV 2021): motion shared between pixels that look alike."""

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.networks.convolution import Convolution
from mdflow.ops.geometry import is_exporting

_KEPT = 2**28  # weights, or 1 GB, up to which they are computed once for all iterations; a pair of 1080p has 4.2 GB
_ROWS = 2048  # pixels whose weights are computed at once beyond that

Attention = Tensor | tuple[Tensor, Tensor]


class MotionAggregation(nn.Module):
    """Attention of every pixel to every pixel, from the context; it carries motion into occluded regions.

    O((H·W)²) time. Of large frames the weights are computed anew in each iteration, so that the memory is O(H·W).
    """

    def __init__(self, context: int, motion: int) -> None:
        super().__init__()
        self.query_key = Convolution(context, 2 * context, 1, bias=False)
        self.value = Convolution(motion, motion, 1, bias=False)
        self.gain = nn.Parameter(torch.zeros(1))

    def attention(self, context: Tensor) -> Attention:
        """Weights (B,N,N) of all pixels for each pixel, or of large frames the queries and keys (B,1,N,C) for them.

        They are the same for all iterations.
        """
        query, key = self.query_key(context).flatten(2).chunk(2, dim=1)
        if is_exporting() or len(context) * (context.shape[2] * context.shape[3]) ** 2 <= _KEPT:
            return (query.transpose(1, 2) @ key * query.shape[1] ** -0.5).softmax(dim=2)
        return _as_rows(query), _as_rows(key)

    def forward(self, motion: Tensor, attention: Attention) -> Tensor:
        """Motion features (B,C,h,w) plus what the attended pixels move like."""
        values = self.value(motion).flatten(2)
        if isinstance(attention, Tensor):
            gathered = values @ attention.transpose(1, 2)
        else:
            (query, key), values = attention, _as_rows(values)
            parts = [F.scaled_dot_product_attention(rows, key, values) for rows in query.split(_ROWS, dim=2)]
            gathered = torch.cat(parts, dim=2)[:, 0].transpose(1, 2)
        return motion + self.gain * gathered.unflatten(2, motion.shape[-2:])


def _as_rows(maps: Tensor) -> Tensor:
    """(B,C,N) as PyTorch's fused attention takes it, (B,1,N,C)."""
    return maps.transpose(1, 2).contiguous()[:, None]
