"""A whole preset step by step: FastFlowNet and the preset's stages. It is the reference of the core."""

from collections.abc import Sequence

import cv2
import numpy as np
import torch

from mdflow.inference.core.preset import shipped, shipped_stage_weights, with_weights
from mdflow.inference.images import image_tensor
from mdflow.inference.presets import PRESETS, SHRINK, shrink_for
from mdflow.inference.refiner.carrying import gradients_of, misfit
from mdflow.inference.refiner.cells import Grid
from mdflow.inference.refiner.plans import Backward, CameraStep, LastStep, Meet, Pyramid, Step
from mdflow.inference.refiner.stored import Weights
from mdflow.inference.stages import LAST, STAGES
from mdflow.networks.head import HEAD, on_cells, trend_of
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from mdflow.networks.sizes import at_size
from mdflow.stored.shipped import PRESET_NETWORK
from scripts.make_weights.refiner.last_step import after_last_step
from scripts.make_weights.refiner.lighting import evenly_lit
from scripts.make_weights.refiner.pipeline import Review, count_halvings, halved, pyramid_flow

CELL, STRIDE = 8, 32  # pixels of the images that a FastFlowNet with shrink=2 is given
REACH, LEAST_SIDE = 20, 64  # pixels as the network sees them; as in core/src/pipeline/fastflownet_flow.h
AS_WELL = 1.1  # times the misfit of the flow at the usual size, below which that at half the size is taken


def on_frames_of(size: Sequence[int], speed: str, step: Step) -> Step:
    """A preset's step with smaller cells, where frames are so small that the network shrinks them less."""

    if isinstance(step, CameraStep | Pyramid | Backward | Meet):
        return step
    cell = step.cell * max(shrink_for(speed, size), 2) // SHRINK[PRESETS[speed].fit]
    return step._replace(cell=max(cell, min(step.cell, CELL if isinstance(step, LastStep) else 2)))


def shrunk_flow(network: ScaledFastFlowNet, speed: str, image1: np.ndarray, image2: np.ndarray) -> Grid:
    """The flow that a preset starts from. If most of it is beyond REACH, the network runs again at half the size."""
    shrink = shrink_for(speed, image1.shape[:2])
    flows, cell = flow = flow_at_shrink(network, shrink, [image1, image2])
    if min(image1.shape[:2]) < 2 * shrink * LEAST_SIDE or (cell * np.hypot(*flows) > REACH * shrink).mean() <= 0.5:
        return flow
    coarser = flow_at_shrink(network, 2 * shrink, [image1, image2]).flows
    enlarged = np.stack([2 * cv2.resize(plane, None, fx=2, fy=2) for plane in coarser])
    coarser = np.ascontiguousarray(enlarged[:, : flows.shape[1], : flows.shape[2]])
    gray1, gray2 = Review(image1, image2, flow).grays(cell)
    own, other = (misfit(gradients_of(gray1), gray2, one).mean() for one in (flows, coarser))
    return Grid(coarser, cell) if other < AS_WELL * own else flow


def flow_at_shrink(network: ScaledFastFlowNet, shrink: int, images: Sequence[np.ndarray]) -> Grid:
    """The network's flow where it sees two images at 1/shrink of their size."""
    images = [cv2.resize(image, None, fx=2, fy=2) for image in images] if shrink == 1 else images
    for _ in range(shrink.bit_length() - 2):
        images = list(map(halved, images))
    size = np.array(images[0].shape[:2])
    (top, left), (rows, columns) = (before := -size % STRIDE // 2 // CELL), -(-size // CELL)
    margins = [*zip(CELL * before, -size % STRIDE - CELL * before, strict=True), (0, 0)]
    alone = at_size(network, {"shrink": 2, "head": False, "coarse_passes": 0})
    with torch.no_grad():
        flow = alone.sketch(*(image_tensor(np.pad(image, margins, "edge")) for image in images))[0].numpy()
    return Grid(np.ascontiguousarray(flow[:, top : top + rows, left : left + columns]), CELL * shrink // 2)


class PresetRun:
    """A preset on two images. Its `review` has the network's flow at first, and takes the stages as it is told to."""

    def __init__(self, network: ScaledFastFlowNet, speed: str, images: Sequence[np.ndarray], weights: Weights) -> None:
        lit, size = evenly_lit(*images), images[0].shape[:2]
        self.stages = [stage._replace(step=on_frames_of(size, speed, stage.step)) for stage in STAGES[speed]]
        self.done, (plan, by_place), seen = 0, with_weights(self.stages, weights), []
        halvings = count_halvings(plan, size)

        def first_flow(image1: np.ndarray, image2: np.ndarray) -> Grid:
            seen.append(shrunk_flow(network, speed, image1, image2))
            return seen[-1]

        def begun(one: np.ndarray, two: np.ndarray) -> Review:
            start = pyramid_flow((one, two), first_flow, plan, by_place) if halvings else first_flow(one, two)
            return Review(one, two, start)

        self.review = begun(*lit)
        self.review.back = begun(*lit[::-1]) if Backward() in plan else None
        cell = max(plan[-1].cell, CELL << count_halvings([Pyramid()], size))
        # The network's flow on the last step's cells.
        self.first = Grid(self.review.on(cell, Grid(seen[0].flows, seen[0].cell << halvings)), cell)

    def run_until(self, name: str, weights: Weights) -> Step:
        """Take the stages before the first one that has the weights of this name, and return its step."""
        while (stage := self.stages[self.done]).weights != name:
            self.review.take(stage.step, weights[stage.weights] if stage.weights else None)
            self.done += 1
        return stage.step


def behind_head(network: ScaledFastFlowNet, images: Sequence[np.ndarray]) -> tuple[Review, Grid]:
    """The review of a FastFlowNet whose head has no last step, and the network's flow on that step's cells."""
    margins = *((0, -side % network.stride) for side in images[0].shape[:2]), (0, 0)
    padded = [image_tensor(np.pad(image, margins, "edge")) for image in images]
    with torch.no_grad():
        first, cell = network.flow_before_head(*padded)
        refined = network.get_submodule(HEAD)(*padded, first, trend_of(first, cell), cell, whole=True)[-1]

    def grid(flow: torch.Tensor, cell: int) -> Grid:
        rows, columns = (-(-side // cell) for side in images[0].shape[:2])
        return Grid(np.ascontiguousarray(flow[0, :, :rows, :columns].numpy()), cell)

    return Review(images[0], images[1], grid(refined, 2)), grid(on_cells(first, cell, CELL), CELL)


def preset_flow(speed: str, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
    """The flow (2,H,W) of a preset with the shipped weights."""
    weights = shipped_stage_weights()
    run = PresetRun(shipped(PRESET_NETWORK), speed, (image1, image2), weights)
    run.run_until(LAST, weights)
    run.review.flow = after_last_step(run.review, run.first, weights[LAST])
    return run.review.result(given=(image1, image2))
