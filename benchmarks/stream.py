"""What a stream costs: a pair by each way beside DIS, a script's first flow, and the memory of a long video.

python -m benchmarks.stream [--speed balanced] [--pairs 20] [--long 10000]

All times are the processor's, on one thread. The ways take turns on the sample dashcam, which is enlarged for 1080p.
"C" is mdflow_compute into the caller's array. The long video is that dashcam at 160×90, forth and back. Linux only.
"""

import argparse
import os
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import cycle, islice, pairwise
from pathlib import Path

import cv2
import numpy as np

from mdflow import Predictor
from mdflow.data.decoding.video import Video
from mdflow.inference.presets import DEFAULT, PRESETS
from mdflow.kernels import building
from mdflow.kernels.core_library import open_context
from mdflow.reports.tables import text_table

CLIP = Path(__file__).parents[1] / "data" / "drive.mp4"
SIZES = (640, 360), (1920, 1080)
FIRST_FLOW = """
import sys, time, cv2, mdflow
video = cv2.VideoCapture(sys.argv[1])
mdflow.Predictor(speed=sys.argv[2])(video.read()[1], video.read()[1])
print(time.process_time(), open("/proc/self/status").read().split("VmHWM:")[1].split()[0])
"""


def ways_for(frames: Sequence[np.ndarray], speed: str) -> dict[str, Iterator[object]]:
    """Each way as an iterator that computes one pair at a time."""
    dis = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM)
    context = open_context(building.PRESETS, preset=speed)
    grays, flow = (cv2.cvtColor(one, cv2.COLOR_RGB2GRAY) for one in frames), np.zeros((*frames[0].shape[:2], 2), "f")
    new = partial(Predictor, speed=speed)
    return {
        "DIS (medium)": (dis.calc(*two, None) for two in pairwise(grays)),
        "C": (context.compute(two, False, flow=flow) for two in pairwise(frames)),
        "Predictor, unrelated pairs": map(new(), frames[1:], frames[:-1], strict=True),
        "Predictor.video": new().video(frames),
        "with confidence and is_cut": ((pair.confidence, pair.is_cut) for pair in new().video(frames)),
    }


def pair_times(frames: Sequence[np.ndarray], speed: str) -> dict[str, float]:
    """The median milliseconds of each way, without its first pair."""
    ways = ways_for(frames, speed)
    times: dict[str, list[float]] = {name: [] for name in ways}
    for _ in frames[1:]:
        for name, way in ways.items():
            start = time.process_time()
            next(way)
            times[name].append(1e3 * (time.process_time() - start))
    return {name: float(np.median(ms[1:])) for name, ms in times.items()}


def megabytes_along(frames: Sequence[np.ndarray], speed: str, count: int) -> list[float]:
    """The process' resident memory after each tenth of so many frames."""
    found = []
    for number, pair in enumerate(Predictor(speed=speed).video(islice(cycle([*frames, *frames[-2:0:-1]]), count)), 2):
        _ = pair.confidence, pair.is_cut
        if number % (count // 10) == 0:
            found.append(int(Path("/proc/self/status").read_text().split("VmRSS:")[1].split()[0]) / 1024)
    return found


def main() -> None:
    """Print the three measurements."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--speed", choices=PRESETS, default=DEFAULT)
    parser.add_argument("--pairs", type=int, default=20)
    parser.add_argument("--long", type=int, default=10_000, help="frames of the long video; 0: none")
    arguments = parser.parse_args()
    os.environ["OMP_NUM_THREADS"] = "1"
    cv2.setNumThreads(1)
    frames = list(islice(Video(CLIP), arguments.pairs + 2))
    script = [sys.executable, "-c", FIRST_FLOW, str(CLIP), arguments.speed]
    seconds, peak = min(tuple(map(float, subprocess.check_output(script).split())) for _ in range(5))
    print(f"A script has its first flow after {seconds:.2f} s, in {peak / 1024:.0f} MB.", flush=True)
    if arguments.long:
        memory = megabytes_along([cv2.resize(one, (160, 90)) for one in frames], arguments.speed, arguments.long)
        print(f"MB after each tenth of {arguments.long} frames:", *(f"{one:.1f}" for one in memory), flush=True)
    columns = [pair_times([cv2.resize(one, size) for one in frames], arguments.speed) for size in SIZES]
    rows = [[name, *(f"{column[name]:.1f}" for column in columns)] for name in columns[0]]
    print(text_table(["ms a pair", *(f"{width}x{height}" for width, height in SIZES)], rows))


if __name__ == "__main__":
    main()
