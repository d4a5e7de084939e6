"""What RAFT's weights for roads see in a drive: the flow of small frames, and which part each pixel shows."""

from functools import cached_property
from typing import NamedTuple

import cv2
import numpy as np
import torch
from safetensors.torch import load_file
from torch import Tensor

from mdflow.config import ROADS
from mdflow.inference.predictor import image_tensor
from mdflow.networks.network import Features
from mdflow.networks.parts import PartsHead
from mdflow.networks.raft import FACTOR, RAFT
from teachers import WEIGHTS, load

PIXELS = 320 * 180  # of the frames that the network sees; it has learned from sizes around this one
ITERATIONS = 6


class View(NamedTuple):
    """A frame on a grid of about PIXELS cells: its gray levels (h,w), and its flow (h,w,2) to another one in cells.

    `parts` (h,w,5) has the probability of each `Part`.
    """

    gray: np.ndarray
    flow: np.ndarray
    parts: np.ndarray


def is_large_enough(image: np.ndarray) -> bool:
    """Whether a frame has half of the pixels that the network sees or more, and is no mere strip."""
    shorter, longer = sorted(image.shape[:2])
    return 2 * shorter * longer >= PIXELS and longer <= 10 * shorter


def on_cells(image: np.ndarray) -> np.ndarray:
    """An image (H,W,...) with about PIXELS pixels, in the same proportions."""
    scale = (PIXELS / (image.shape[0] * image.shape[1])) ** 0.5
    size = [max(round(scale * side), 1) for side in image.shape[1::-1]]
    return cv2.resize(image, size, interpolation=cv2.INTER_AREA)


def gray_cells(image: np.ndarray) -> np.ndarray:
    """The gray levels (h,w) float32 of a frame's cells."""
    return on_cells(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY).astype(np.float32))


def input_size(image: np.ndarray) -> list[int]:
    """The width and height at which RAFT sees a frame: about those of its cells, and multiples of RAFT's stride."""
    return [FACTOR * max(round(side / FACTOR), FACTOR) for side in on_cells(image).shape[1::-1]]


def run_raft(raft: RAFT, features1: Features, features2: Features) -> tuple[Tensor, Tensor, Tensor]:
    """RAFT's last flow and hidden state, and its context, all at 1/8 of the frames that it has encoded."""
    encoded = raft.context(features1[-1])
    *_, (flow, hidden) = raft._refine_with(encoded, None, features1, features2, ITERATIONS)
    return flow, hidden, encoded[:, raft.hidden :]


class RoadNetwork:
    """RAFT with its weights for roads, and the output that tells the parts of a drive apart."""

    def __init__(self, device: torch.device | str = "cpu") -> None:
        self.device = device

    @cached_property
    def modules(self) -> tuple[RAFT, PartsHead]:
        """Opened when the first pair comes, without drawing a random number."""
        with torch.random.fork_rng(devices=[]):
            raft, parts = load("raft", ROADS), PartsHead()
        assert isinstance(raft, RAFT)
        parts.load_state_dict(load_file(WEIGHTS / "raft_roads_parts.safetensors"))
        raft.seen_side = 0
        return raft.to(self.device).eval(), parts.to(self.device).eval()

    @torch.no_grad()
    def __call__(self, image1: np.ndarray, image2: np.ndarray, backward: bool = False) -> list[View]:
        """The view of the first frame (H,W,3), and with `backward` that of the second one too."""
        (raft, parts), grays = self.modules, [gray_cells(image) for image in (image1, image2)]
        cells = np.array(grays[0].shape[::-1])
        size = input_size(image1)
        shrunk = (cv2.resize(image, size, interpolation=cv2.INTER_AREA) for image in (image1, image2))
        features, views = raft.encode_pair(*(image_tensor(image).to(self.device) for image in shrunk)), []
        for gray, (one, two) in zip(grays, [features, features[::-1]][: 1 + backward], strict=False):
            flow, hidden, context = run_raft(raft, one, two)
            maps = raft.upsampling(flow, hidden), parts(hidden, context).softmax(1)
            own, shares = (cv2.resize(found[0].permute(1, 2, 0).cpu().numpy(), cells.tolist()) for found in maps)
            views.append(View(gray, own * (cells / size).astype(np.float32), shares))
        return views
