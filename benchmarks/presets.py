"""The presets' times from a plain call: against DIS at three sizes, on two threads, and from the start of a process.

python -m benchmarks.presets [--size HxW ...] [--runs 7] [--python PROGRAM]

All by the clock on the wall, so on a quiet machine; the ways take turns as in benchmarks.frontier. `--python`: one that
has mdflow_core, by default this one.
"""

import argparse
import statistics
import subprocess
import sys
from functools import partial

import cv2
import numpy as np
import torch

from benchmarks.frontier import YARDSTICK, Predict, Way, measure_times, opencv_ways
from benchmarks.timing import machine
from mdflow import Predictor
from mdflow.commands.flags import parse_size
from mdflow.reports.tables import text_table

SIZES = [(240, 320), (436, 1024), (1080, 1920)]
AGAINST = {"fastest": "DIS, fast", "fast": YARDSTICK, "balanced": YARDSTICK}
FIRST_FLOW = """
import time
start = time.perf_counter()
import mdflow_core, numpy
frame = numpy.random.default_rng(0).integers(0, 256, (436, 1027, 3), numpy.uint8)
mdflow_core.DenseFlow(speed="fast").calc(frame[:, 3:], frame[:, :-3], None)
print(time.perf_counter() - start, open("/proc/self/status").read().split("VmHWM:")[1].split()[0])
"""


class OnThreads:
    """A speed on so many threads; it keeps its last flow."""

    def __init__(self, speed: str, threads: int) -> None:
        self.predictor, self.threads, self.flow = Predictor(speed=speed), threads, np.empty(0)

    def __call__(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        """The flow of two frames."""
        if torch.get_num_threads() != self.threads:
            torch.set_num_threads(self.threads)
        self.flow = np.asarray(self.predictor(image1, image2))
        return self.flow


def whatever_the_fit(predict: Predict, fit: str) -> Predict:
    """A speed has a fit of its own."""
    return predict


def times_at(size: tuple[int, int], runs: int) -> str:
    """A table of the speeds for frames of a size."""
    calls = {f"{speed} {threads}": OnThreads(speed, threads) for speed in AGAINST for threads in (1, 2)}
    ways = {way.name: way for way in opencv_ways() if way.name in AGAINST.values()}
    ways |= {name: Way(name, partial(whatever_the_fit, call)) for name, call in calls.items()}
    measure_times(list(ways.values()), runs, size)
    lines = []
    for speed, yardstick in AGAINST.items():
        one, two = ways[f"{speed} 1"], ways[f"{speed} 2"]
        ms = [f"{statistics.median(turn.wall for turn in way.turns):.1f}" for way in (one, ways[yardstick])]
        ratios = [f"{own.times_of(other).wall:.2f}" for own, other in ((one, ways[yardstick]), (one, two))]
        same = calls[one.name].flow.tobytes() == calls[two.name].flow.tobytes()
        lines.append([speed, ms[0], yardstick, ms[1], *ratios, "yes" if same else "no"])
    heads = ["ms", "against", "its ms", "share", "two threads, times as fast", "same bits"]
    return text_table([f"{size[0]}x{size[1]}", *heads], lines)


def first_flow(python: str, runs: int) -> str:
    """From the import of mdflow_core to its first flow, each time in a new process."""
    found = [
        subprocess.run([python, "-c", FIRST_FLOW], capture_output=True, text=True, check=False) for _ in range(runs)
    ]
    if found[0].returncode:
        return f"The start of mdflow_core is not measured: {found[0].stderr.splitlines()[-1]}"
    seconds, kilobytes = np.median([list(map(float, one.stdout.split())) for one in found], axis=0)
    return f"mdflow_core, from import to the first flow (fast, 436x1024): {seconds:.2f} s, {kilobytes / 1024:.0f} MB"


def main() -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--size", action="append", type=parse_size, metavar="HxW")
    parser.add_argument("--runs", type=int, default=7)
    parser.add_argument("--python", default=sys.executable, metavar="PROGRAM")
    arguments = parser.parse_args()
    cv2.setNumThreads(1)
    torch.set_num_threads(1)
    print(f"{machine()}\n\n{first_flow(arguments.python, arguments.runs)}")
    for size in arguments.size or SIZES:
        print(f"\n{times_at(tuple(size), arguments.runs)}", flush=True)


if __name__ == "__main__":
    main()
