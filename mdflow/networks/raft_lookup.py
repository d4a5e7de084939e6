"""RAFT's lookup for an exported network.

No shape depends on the flow, and the places of pixels are integers, as in mdflow.ops.geometry._gathered.
"""

import math

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.networks.raft_correlation import LEVELS, as_queries, halved
from mdflow.ops.geometry import coordinate_grid, is_any_size, lerp, quotient, vector

ALL_PAIRS = 2**14  # pixels of a map up to which all costs are kept: 1.5 GB
GATHERED = 2**12  # beyond, the windows of so many pixels are held at a time: up to 1.7 GB


class PortableLookup:
    """The costs of mdflow.networks.raft_correlation.AllPairs with aligned corners, from the flow itself.

    All levels of features2 (B,C,h,w), each in a frame of zeros, are the rows of one table.
    """

    def __init__(self, features1: Tensor, features2: Tensor, radius: int) -> None:
        _, channels, height, width = features1.shape
        levels = halved(features2.float())
        framed = [F.pad(level, (1, 1, 1, 1)).flatten(2) for level in levels]
        self.queries, table = as_queries(features1.float() / math.sqrt(channels)), torch.cat(framed, dim=2)
        self.costs = self.queries @ table if is_any_size(features1) or height * width <= ALL_PAIRS else None
        self.table = table.transpose(1, 2).contiguous()
        # From here on the axes are: pixel, level, x or y, place in the window.
        grid = coordinate_grid(height, width, table.device, torch.long).expand(features1.shape[0], -1, -1, -1)
        grid = as_queries(grid).reshape(-1, 1, 2, 1)
        factors = grid.new_tensor([2**level for level in range(LEVELS)]).view(1, LEVELS, 1, 1)
        self.pixels, self.scales = quotient(grid, factors), 1 / factors.float()
        self.rest = (grid - self.pixels * factors).float() * self.scales
        self.steps = torch.arange(1 - radius, radius + 3, device=grid.device)  # with 1 for the frame
        sides = vector([level.shape[axis] for level in levels for axis in (3, 2)], grid).view(1, LEVELS, 2, 1)
        self.low = (sides == 1).long()  # as in grid_sample, the only pixel of a side is found everywhere
        self.high, self.columns = sides + 1 - self.low, sides[:, :, :1] + 2
        starts = [sum(one.shape[2] for one in framed[:level]) for level in range(LEVELS)]
        self.starts = vector(starts, grid).view(1, LEVELS, 1, 1)

    def __call__(self, flow: Tensor) -> Tensor:
        """Costs (B, LEVELS·(2·radius+1)², h, w) around where flow (B,2,h,w) points."""
        batch, _, height, width = flow.shape
        offsets = as_queries(flow).reshape(-1, 1, 2, 1) * self.scales + self.rest
        whole = offsets.floor()
        places = (whole.long() + self.pixels + self.steps).maximum(self.low).minimum(self.high)
        index = places[:, :, :1].transpose(2, 3) + (places[:, :, 1:] * self.columns + self.starts)
        costs = self.costs_at(index.reshape(batch, height * width, -1)).reshape(index.shape)
        fraction = offsets - whole
        costs = lerp(costs[:, :, :-1], costs[:, :, 1:], fraction[:, :, :1])
        costs = lerp(costs[..., :-1], costs[..., 1:], fraction[:, :, 1:])
        return costs.reshape(batch, height, width, -1).permute(0, 3, 1, 2)

    def costs_at(self, index: Tensor) -> Tensor:
        """The costs of each pixel with the rows (B,h·w,K) of the table, in that order."""
        if self.costs is not None:
            return self.costs.gather(2, index)
        costs = []
        for table, queries, rows in zip(self.table, self.queries[..., None], index, strict=True):
            parts = zip(rows.split(GATHERED), queries.split(GATHERED), strict=True)
            costs += [F.embedding(some, table) @ query for some, query in parts]
        return torch.cat(costs)
