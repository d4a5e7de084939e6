"""`mdflow.track` against OpenCV's pyramidal Lucas-Kanade, on synthetic videos with exact tracks.

python -m benchmarks.tracking [--clips 8] [--seed 1] [--speed fast balanced] [--textures FOLDER]

Videos have 48 frames of 256x256, the size at which TAP-Vid (Doersch et al. 2022) takes its figures. Those with
occluders have noise and changes of exposure, and a grid of points; the slow ones show one clean surface, and their
points are corners, which suits Lucas-Kanade. The tracker's constants were chosen on seed 0.
"""

import argparse
import time
from collections.abc import Callable
from functools import partial
from itertools import pairwise
from pathlib import Path

import cv2
import numpy as np
import torch

import mdflow
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.reports.tables import text_table
from mdflow.synthetic.scene import flow_to, view, visible_in

SIZE = 256
THRESHOLDS = (1, 2, 4, 8, 16)  # pixels
Tracks = tuple[np.ndarray, np.ndarray]


def make_clip(scenes: Synthetic, number: int, slow: bool) -> tuple[list[np.ndarray], Tracks]:
    """The frames of a scene, or of its background alone, with true positions (T,N,2) and visibility (T,N)."""
    layers = scenes.layers(number)[: 1 if slow else None]
    views = [view(layers, moment, *scenes.size) for moment in range(scenes.frames)]
    frames = [scenes.develop(layers, shown, number) for shown in views]
    if slow:
        corners = cv2.goodFeaturesToTrack(cv2.cvtColor(frames[0], cv2.COLOR_RGB2GRAY), 256, 0.02, 8)
        x, y = corners[:, 0].astype(int).T
    else:
        y, x = np.mgrid[8:SIZE:16, 8:SIZE:16].reshape(2, -1)
    flows = [flow_to(layers, views[0], shown.time) for shown in views]
    positions = np.stack([np.c_[x, y] + flow[y, x] for flow in flows]).astype(np.float32)
    visible = np.stack([visible_in(views[0], flow, shown)[y, x] for flow, shown in zip(flows, views, strict=True)])
    # Lucas-Kanade's window must stay in the frame, or the slow videos would measure its failure at the border.
    kept = ((positions > 12) & (positions < SIZE - 13)).all((0, 2)) if slow else slice(None)
    return frames, (positions[:, kept], visible[:, kept])


def make_scenes(slow: bool, seed: int, frames: int = 48, textures: Path | None = None) -> Synthetic:
    """Scenes of either kind."""
    scenes = partial(Synthetic, size=(SIZE, SIZE), seed=7900 + seed, frames=frames, textures=textures, texture_count=24)
    return scenes(motion=(0.2, 0.5), camera=0, appearance=False) if slow else scenes(motion=(0.7, 2.5), camera=0.25)


def lucas_kanade(frames: list[np.ndarray], points: np.ndarray) -> Tracks:
    """From frame to frame with OpenCV's defaults; a lost point stays where it was, and counts as hidden."""
    positions, visible = [points], [np.ones(len(points), bool)]
    for gray1, gray2 in pairwise(cv2.cvtColor(frame, cv2.COLOR_RGB2GRAY) for frame in frames):
        moved, found, _ = cv2.calcOpticalFlowPyrLK(gray1, gray2, positions[-1], points.copy())
        visible.append(visible[-1] & (found.ravel() == 1) & ((moved >= 0) & (moved <= SIZE - 1)).all(1))
        positions.append(np.where(visible[-1][:, None], moved, positions[-1]))
    return np.stack(positions), np.stack(visible)


def figures(found: Tracks, truth: Tracks) -> list[float]:
    """Mean error of the truly visible points; TAP-Vid's position accuracy, occlusion accuracy and average Jaccard."""
    error, claimed, visible = np.linalg.norm(found[0] - truth[0], axis=-1)[1:], found[1][1:], truth[1][1:]
    near = np.stack([visible & (error < threshold) for threshold in THRESHOLDS])
    hits = (near & claimed).sum((1, 2))
    jaccard = hits / (visible.sum() + claimed.sum() - hits)
    return [error[visible].mean(), near[:, visible].mean(), (claimed == visible).mean(), jaccard.mean()]


def measure(tracker: Callable[..., Tracks], frames: list[np.ndarray], truth: Tracks) -> list[float]:
    """The figures, and the processor's seconds."""
    began = time.process_time()
    found = tracker(frames, np.ascontiguousarray(truth[0][0]))
    return [*figures(found, truth), time.process_time() - began]


def main() -> None:
    """Print a table for each kind of video."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clips", type=int, default=8, help="with occluders; half as many are slow")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--speed", nargs="+", default=["fast"])
    parser.add_argument("--textures", type=Path, help="photographs for half of the surfaces")
    arguments = parser.parse_args()
    torch.set_num_threads(1)
    cv2.setNumThreads(1)
    trackers: dict[str, Callable[..., Tracks]] = {"Lucas-Kanade": lucas_kanade}
    trackers |= {speed: partial(mdflow.track, speed=speed) for speed in arguments.speed}
    for slow, count in ((False, arguments.clips), (True, max(arguments.clips // 2, 1))):
        scenes = make_scenes(slow, arguments.seed, textures=arguments.textures)
        clips = (make_clip(scenes, number, slow) for number in range(count))
        results = np.array([[measure(tracker, *clip) for tracker in trackers.values()] for clip in clips])
        rows = [
            [name, *(f"{mean:.3f}" for mean in own.mean(0)), " ".join(f"{error:.2f}" for error in own[:, 0])]
            for name, own in zip(trackers, results.swapaxes(0, 1), strict=True)
        ]
        heading = ["slow" if slow else "occluders", "error px", "<δavg", "OA", "AJ", "s a clip", "error by clip"]
        print(text_table(heading, rows), end="\n\n", flush=True)


if __name__ == "__main__":
    main()
