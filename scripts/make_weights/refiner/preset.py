"""A whole preset step by step: FastFlowNet, the refiner and the last step. It is the reference of the core."""

from collections.abc import Sequence

import cv2
import numpy as np
import torch

from mdflow.inference.core.preset import last_step_weights, refiner_of, shipped
from mdflow.inference.images import image_tensor
from mdflow.inference.presets import PRESETS, SHRINK
from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.plans import Pyramid
from mdflow.inference.setup import PRESET_NETWORK
from mdflow.networks.fastflownet import FastFlowNet
from mdflow.networks.head import HEAD, on_cells, trend_of
from mdflow.networks.network import FlowNetwork
from scripts.make_weights.refiner.last_step import after_last_step
from scripts.make_weights.refiner.lighting import evenly_lit
from scripts.make_weights.refiner.pipeline import Review, count_halvings, halved, pyramid_flow

CELL, STRIDE = 8, 32  # pixels of the images that a FastFlowNet with shrink=2 is given


def shrunk_flow(network: FlowNetwork, speed: str, image1: np.ndarray, image2: np.ndarray) -> Grid:
    """The flow that a preset starts from, by a FastFlowNet with shrink=2."""
    shrink, least_side, images = SHRINK[PRESETS[speed].fit], PRESETS[speed].least_side, [image1, image2]
    while shrink > 1 and min(image1.shape[:2]) < least_side * shrink:
        shrink //= 2
    images = [cv2.resize(image, None, fx=2, fy=2) for image in images] if shrink == 1 else images
    for _ in range(shrink.bit_length() - 2):
        images = list(map(halved, images))
    size = np.array(images[0].shape[:2])
    (top, left), (rows, columns) = (before := -size % STRIDE // 2 // CELL), -(-size // CELL)
    margins = [*zip(CELL * before, -size % STRIDE - CELL * before, strict=True), (0, 0)]
    with torch.no_grad():
        flow = network.sketch(*(image_tensor(np.pad(image, margins, "edge")) for image in images))[0].numpy()
    return Grid(np.ascontiguousarray(flow[:, top : top + rows, left : left + columns]), CELL * shrink // 2)


def before_last_step(network: FlowNetwork, speed: str, images: Sequence[np.ndarray]) -> tuple[Review, Grid]:
    """A preset's review of two images up to its last step, and the network's flow on that step's cells."""
    (plan, weights), lit, seen = refiner_of(speed, last=False), evenly_lit(*images), []

    def first_flow(image1: np.ndarray, image2: np.ndarray) -> Grid:
        seen.append(shrunk_flow(network, speed, image1, image2))
        return seen[0]

    size = lit[0].shape[:2]
    halvings = count_halvings(plan, size)
    review = Review(*lit, pyramid_flow(lit, first_flow, plan, weights) if halvings else first_flow(*lit))
    review.follow(plan[:-1], weights)
    cell = max(PRESETS[speed].last_cell, CELL << count_halvings([Pyramid()], size))
    return review, Grid(review.on(cell, Grid(seen[0].flows, seen[0].cell << halvings)), cell)


def behind_head(network: FastFlowNet, images: Sequence[np.ndarray]) -> tuple[Review, Grid]:
    """As `before_last_step`, of a FastFlowNet whose head has no last step."""
    margins = *((0, -side % network.stride) for side in images[0].shape[:2]), (0, 0)
    padded = [image_tensor(np.pad(image, margins, "edge")) for image in images]
    with torch.no_grad():
        (*_, first), cell = network._decoded(*network.encode_pair(*padded))
        refined = network.get_submodule(HEAD)(*padded, first, trend_of(first, cell), cell, whole=True)[-1]

    def grid(flow: torch.Tensor, cell: int) -> Grid:
        rows, columns = (-(-side // cell) for side in images[0].shape[:2])
        return Grid(np.ascontiguousarray(flow[0, :, :rows, :columns].numpy()), cell)

    return Review(images[0], images[1], grid(refined, 2)), grid(on_cells(first, cell, CELL), CELL)


def preset_flow(speed: str, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
    """The flow (2,H,W) of a preset with the shipped weights."""
    review, first = before_last_step(shipped(PRESET_NETWORK), speed, (image1, image2))
    review.flow = after_last_step(review, first, last_step_weights(speed))
    review.take(refiner_of(speed)[0][-1])
    return review.result(given=(image1, image2))
