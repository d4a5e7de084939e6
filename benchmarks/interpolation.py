"""Leave out every other frame and make it again: `mdflow.interpolate` against FFmpeg's minterpolate and a blend.

python -m benchmarks.interpolation VIDEO... [--frames 5] [--speed fast]

PSNR is of RGB, on frames from the middle of each video at their own size. minterpolate (mci) gets the decoder's own
pixels, and its detection of cuts is off, which can only help it here. Times are the processor's, on one thread.
`cuts` is the share of pairs where the command, unlike the function, would hold a frame.
"""

import argparse
import time
from fractions import Fraction
from itertools import pairwise
from pathlib import Path

import av
import cv2
import numpy as np
import torch
from av.filter import Graph

import mdflow
from mdflow.applications.inputs import open_predictor
from mdflow.applications.interpolate import SPEED, Interpolator
from mdflow.data.decoding.video import Video
from mdflow.reports.tables import text_table


def excerpt(path: Path, count: int) -> list[av.VideoFrame]:
    """Frames for `count` to be left out, and for one more at each end: minterpolate looks back and ahead."""
    video, length = Video(path), 2 * count + 5
    first = max((len(video) - length) // 2, 0)
    return [video.frame(number) for number in range(first, min(first + length, len(video)))]


def minterpolate(frames: list[av.VideoFrame]) -> tuple[list[av.VideoFrame], float]:
    """The frames halfway between these, but for the last, and the seconds that each took."""
    graph, first, second = Graph(), frames[0], Fraction(1)
    source = graph.add_buffer(width=first.width, height=first.height, format=first.format, time_base=second)
    graph.link_nodes(source, graph.add("minterpolate", "fps=2:mi_mode=mci:scd=none"), graph.add("buffersink"))
    graph.configure()
    made: list[av.VideoFrame] = []
    began = time.process_time()
    for number, frame in enumerate(frames):
        frame.pts, frame.time_base = number, second
        graph.vpush(frame)
    while len(made) < 2 * (len(frames) - 2):
        made.append(graph.vpull())
    return made[1::2], (time.process_time() - began) / (len(frames) - 2)


def measure(path: Path, count: int, speed: str) -> list[float]:
    """PSNR of the blend, minterpolate and mdflow; the seconds a frame of the last two; the share of cuts."""
    frames = excerpt(path, count)
    images = [frame.to_ndarray(format="rgb24") for frame in frames[2:-2]]
    pairs = list(pairwise(images[::2]))
    filtered, their_seconds = minterpolate(frames[::2])
    theirs = [frame.to_ndarray(format="rgb24") for frame in filtered[1:]]
    began = time.process_time()
    ours = [mdflow.interpolate(*pair, speed=speed) for pair in pairs]
    seconds = (time.process_time() - began) / len(pairs)
    blends = [cv2.addWeighted(image1, 0.5, image2, 0.5, 0) for image1, image2 in pairs]
    psnr = [float(np.mean(list(map(cv2.PSNR, made, images[1::2], strict=False)))) for made in (blends, theirs, ours)]
    cuts = sum(Interpolator(*pair, open_predictor(speed, None)).is_cut for pair in pairs) / len(pairs)
    return [*psnr, their_seconds, seconds, cuts]


def main() -> None:
    """Print a row for each video, and the mean."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("videos", nargs="+", type=Path)
    parser.add_argument("--frames", type=int, default=5, help="made again of each video")
    parser.add_argument("--speed", default=SPEED)
    arguments = parser.parse_args()
    torch.set_num_threads(1)
    cv2.setNumThreads(1)
    mdflow.interpolate(*np.zeros((2, 64, 64, 3), np.uint8), speed=arguments.speed)  # loads the kernels
    results = np.array([measure(path, arguments.frames, arguments.speed) for path in arguments.videos])
    named = zip([*(path.stem for path in arguments.videos), "mean"], [*results, results.mean(0)], strict=True)
    rows = [[name, *(f"{one:.2f}" for one in row[:3]), *(f"{one:.3f}" for one in row[3:])] for name, row in named]
    print(text_table(["video", "blend dB", "minterpolate dB", "mdflow dB", "minterpolate s", "mdflow s", "cuts"], rows))


if __name__ == "__main__":
    main()
