"""A result of `distill` beside its start, the presets and DIS: the true error, and the time in the C library.

    python -m benchmarks.large_video RUN PAIRS [--sizes] [--threads 1]

PAIRS has ground truth, or is a video, which is then only timed. `--sizes` adds the start at every binning and input
scale, which shows what the run's choice has cost. All take turns on each pair. A time is the median and the range over
the pairs, as a multiple of DIS's.
"""

import argparse
import time
from collections.abc import Sequence
from itertools import product
from pathlib import Path

import cv2
import numpy as np
import torch

from benchmarks.timing import machine
from mdflow import Predictor, open_dataset
from mdflow.data.sample import Sample, spread
from mdflow.evaluation._by_reference import as_users_call
from mdflow.evaluation._five_frames import FlowOf
from mdflow.networks._sizes import SMALLEST_BINNED, WITH_HEAD, as_flags, at_size, binning_of, size_of
from mdflow.networks.fastflownet import _BINNINGS
from mdflow.ops._arrays import length
from mdflow.reports.tables import text_table
from teachers import load

PAIRS = 8
LARGEST = 540  # pixels of the shorter side that a network looks at in `--sizes`


def methods(run: Path, pair: Sample, sizes: bool) -> dict[str, FlowOf]:
    """Each row's flow, DIS first."""
    result, start = (load("fastflownet", run / f"{name}teacher.safetensors") for name in ("", "checkpoints/start_"))
    chosen = size_of(result) | {"binning": binning_of(result)}
    print(f"The result has {as_flags(chosen)}.")
    rows = {"DIS": as_users_call(load("dis"), "pad", pair)}
    rows |= {speed: Predictor(speed=speed) for speed in ("fastest", "fast", "balanced")}
    rows |= {"start": Predictor(at_size(start, chosen)), "result": Predictor(result)}
    for binning, size in product(_BINNINGS, WITH_HEAD) if sizes else ():
        if SMALLEST_BINNED <= min(pair.image1.shape[:2]) // (binning * size["shrink"]) <= LARGEST:
            network = at_size(start, size | {"binning": binning})
            rows[f"start, binning={binning}, shrink={size['shrink']}"] = Predictor(network)
    return rows


def measured(flow_of: FlowOf, pair: Sample) -> tuple[float, float]:
    """The seconds of a pair, and its EPE if that is known."""
    began = time.perf_counter()
    flow = flow_of(pair.image1, pair.image2)
    return time.perf_counter() - began, np.nan if pair.flow12 is None else length(flow - pair.flow12)[
        pair.known1
    ].mean()


def main(words: Sequence[str] | None = None) -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("run", type=Path, metavar="RUN")
    parser.add_argument("pairs", metavar="PAIRS")
    parser.add_argument("--sizes", action="store_true")
    parser.add_argument("--threads", type=int, default=1)
    arguments = parser.parse_args(words)
    torch.set_num_threads(arguments.threads)
    cv2.setNumThreads(arguments.threads)
    pairs = spread(open_dataset(arguments.pairs), PAIRS)
    rows, lines = methods(arguments.run, pairs[0], arguments.sizes), []
    found = [[measured(flow_of, pair) for flow_of in rows.values()] for pair in (pairs[0], *pairs)]
    seconds, errors = np.array(found[1:]).T  # the first turn has warmed them up
    for name, own, error in zip(rows, seconds, errors.mean(1), strict=True):
        times = "{:.2f} ({:.2f} to {:.2f})".format(*np.quantile(own / seconds[0], (0.5, 0, 1)))
        lines.append([name, "-" if np.isnan(error) else f"{error:.3f}", times, f"{1 / np.median(own):.1f}"])
    print(machine(), text_table(["flow by", "EPE", "time, DIS = 1", "pairs a second"], lines), sep="\n")


if __name__ == "__main__":
    main()
