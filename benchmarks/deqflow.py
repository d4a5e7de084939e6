"""DEQ-Flow's claims against RAFT (Bai et al., CVPR 2022), with the shipped weights.

    python -m benchmarks.deqflow PAIRS... [--pairs 2] [--frames 101] [--tolerance 0.02] [--checkpoint FILE]

PAIRS have ground truth, and are halved. Errors are geometric means over the pairs. A change is that of the state in one
step, as a share of the state's size. The video is the first of these frames under a swaying camera, so its flow is
exact. Memory is what autograd keeps for the backward pass, without the weights.
"""

import argparse
from collections.abc import Iterator, Sequence
from itertools import islice, pairwise
from typing import Any

import cv2
import numpy as np
import torch
from scipy.stats import gmean
from torch import Tensor

from benchmarks.errors import pairs_at
from mdflow.data.large_frames import binned, part_of
from mdflow.data.sample import Sample, spread
from mdflow.inference.predictor import image_tensor
from mdflow.networks.fixed_point import SOLVERS
from mdflow.ops.arrays import length, pixel_grid
from mdflow.reports.tables import text_table
from teachers import load

STEPS = 12, 40
CROP, VIEW = (192, 256), (128, 160)  # of a training step, and of the video


def features_of(network: Any, pair: Sample) -> Any:
    """The encoded frames."""
    return network.encode_pair(image_tensor(pair.image1), image_tensor(pair.image2))


def error_of(flow: Tensor, pair: Sample) -> float:
    """The EPE of a flow (1,2,H,W)."""
    return float(length(flow[0].permute(1, 2, 0).numpy() - pair.flow12)[pair.known1].mean())


def course(network: Any, solver: str, pair: Sample) -> Iterator[tuple[float, float]]:
    """The error and the change after each of STEPS."""
    function = network.dynamics(*features_of(network, pair))
    start = torch.zeros(1, network.hidden + 2, *(side // network.stride for side in pair.image1.shape[:2]))
    states = SOLVERS[solver](lambda state: function(state.view_as(start)).flatten(1), start.flatten(1))
    for step, (state, change) in enumerate(islice(states, STEPS[-1]), 1):
        if step in STEPS:
            hidden, flow = state.view_as(start).tensor_split([network.hidden], dim=1)
            yield error_of(network.upsampling(flow, hidden), pair), float(change.norm() / state.norm())


@torch.no_grad()
def accuracy(network: Any, pairs: Sequence[Sample]) -> str:
    """The table of RAFT and of each solver."""
    raft = load("raft", iterations=STEPS[-1])
    runs = ((raft.estimate(*features_of(raft, pair)), pair) for pair in pairs)
    errors = [[error_of(flows[steps - 1], pair) for steps in STEPS] for flows, pair in runs]
    lines = [["raft", *(f"{one:.3f}" for one in gmean(errors)), "", "", ""]]
    for solver in SOLVERS:
        own, changes = np.array([list(course(network, solver, pair)) for pair in pairs]).T
        cells = *(f"{one:.3f}" for one in gmean(own.T)), *(f"{one:.2%}" for one in np.median(changes, 1))
        lines.append([solver, *cells, f"{(changes[-1] < 1e-3).sum()} of {len(pairs)}"])
    headings = [f"{what}, {steps} steps" for what in ("EPE", "median change") for steps in STEPS]
    return text_table(["", *headings, "below 0.1 %"], lines)


def kept_megabytes(network: Any) -> float:
    """The memory of one training step's forward pass."""
    kept: dict[int, Tensor] = {}

    def note(tensor: Tensor) -> Tensor:
        kept[tensor.untyped_storage().data_ptr()] = tensor
        return tensor

    with torch.autograd.graph.saved_tensors_hooks(note, lambda tensor: tensor):
        network.train()(*torch.rand(2, 1, 3, *CROP))
    maps = kept.keys() - {weight.untyped_storage().data_ptr() for weight in network.parameters()}
    return sum(kept[place].untyped_storage().nbytes() for place in maps) / 1e6


def swaying(image: np.ndarray, frames: int) -> Iterator[Sample]:
    """Consecutive pairs of a camera that pans, rolls and zooms before a picture."""
    sides, grid, cameras = np.array(image.shape[1::-1]), pixel_grid(VIEW), []
    for time in np.arange(frames) / 8:
        camera = cv2.getRotationMatrix2D((VIEW[1] / 2, VIEW[0] / 2), 8 * np.sin(0.7 * time), 1 + 0.1 * np.sin(time))
        camera[:, 2] += (sides - VIEW[::-1]) / 2 + (40 * np.sin(time), 15 * np.cos(1.3 * time))
        cameras.append(camera)
    for both in pairwise(cameras):
        flags = cv2.INTER_CUBIC | cv2.WARP_INVERSE_MAP
        one, two = (cv2.warpAffine(image, own, VIEW[::-1], flags=flags, borderMode=cv2.BORDER_REFLECT) for own in both)
        yield Sample(
            "", one, two, cv2.transform(cv2.transform(grid, both[0]), cv2.invertAffineTransform(both[1])) - grid
        )


@torch.no_grad()
def on_video(network: Any, pairs: Iterator[Sample]) -> str:
    """The table of the solver's steps and the error, from zero and from the previous pair's state."""
    state, found = None, []
    for pair in pairs:
        features = features_of(network, pair)
        both = network.solve(*features), network.solve(*features, start=state)
        state = both[1].state
        found.append([(int(one.step), error_of(one.flows[-1], pair)) for one in both])
    lines = [
        [name, f"{steps.mean():.1f}", *(f"{gmean(half):.3f}" for half in np.array_split(errors, 2))]
        for name, (steps, errors) in zip(("zero", "previous pair"), np.transpose(found, (1, 2, 0)), strict=True)
    ]
    return text_table(["start", "steps", "EPE, first half", "EPE, second half"], lines)


def main(words: Sequence[str] | None = None) -> None:
    """Print three tables."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sets", nargs="+", metavar="PAIRS")
    parser.add_argument("--pairs", type=int, default=2, help="of each set")
    parser.add_argument("--frames", type=int, default=101, help="of the video")
    parser.add_argument("--tolerance", type=float, default=0.02, help="the change at which the video's solver stops")
    parser.add_argument("--checkpoint", metavar="FILE")
    arguments = parser.parse_args(words)
    halved = [binned(pair, 2) for root in arguments.sets for pair in spread(pairs_at(root), arguments.pairs)]
    pairs = [part_of(pair, 0, 0, *(side // 8 * 8 for side in pair.image1.shape[:2])) for pair in halved]
    network = load("deqflow", arguments.checkpoint, iterations=STEPS[-1], tolerance=arguments.tolerance, relative=True)
    print(accuracy(network, pairs), end="\n\n", flush=True)
    memory = [
        [name, *(f"{kept_megabytes(load(name, iterations=steps)):.0f}" for steps in STEPS)]
        for name in ("raft", "deqflow")
    ]
    print(text_table(["", *(f"MB, {steps} steps" for steps in STEPS)], memory), end="\n\n", flush=True)
    print(on_video(network, swaying(pairs[0].image1, arguments.frames)))


if __name__ == "__main__":
    main()
