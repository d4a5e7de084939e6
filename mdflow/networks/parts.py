"""An output behind RAFT's weights for roads that says what each pixel of a drive shows."""

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from mdflow.networks.convolution import Convolution

PARTS = 5  # sky, ground, scenery, vehicle, fixed to the camera: `Part` of the rendered drives
WIDTH = 64


class PartsHead(nn.Module):
    """From RAFT's last hidden state and its context, both (B,128,h,w), to scores (B,PARTS,2h,2w) before a softmax."""

    def __init__(self) -> None:
        super().__init__()
        self.mix = nn.Conv2d(256, WIDTH, 1)
        self.spread = Convolution(WIDTH, WIDTH, 3, padding=1)
        self.scores = nn.Conv2d(WIDTH, 4 * PARTS, 3, padding=1)

    def forward(self, hidden: Tensor, context: Tensor) -> Tensor:
        mixed = self.mix(torch.cat([hidden, context.relu()], 1)).relu()
        return F.pixel_shuffle(self.scores(mixed + self.spread(mixed).relu()), 2)
