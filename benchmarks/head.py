"""What a distillation gave, beside DIS and the untrained presets.

    python -m benchmarks.head RUN=TEST... [--runs 3] [--record]

RUN is the folder of a finished `distill`. TEST has other pairs of its camera with ground truth, or is a video, which is
then only timed. All methods take turns on each pair, on as many threads as OMP_NUM_THREADS says. A time is the median
and the range of the turns, as a multiple of DIS's; its milliseconds are that median times DIS's. The presets and the
result run in the C library, called through `Predictor`.
"""

import argparse
import time
from collections.abc import Sequence
from pathlib import Path

import cv2
import numpy as np
import torch

from benchmarks import results
from benchmarks.timing import machine
from mdflow import Predictor, open_dataset
from mdflow.data.sample import Sample, spread
from mdflow.distillation.validation.by_reference import as_users_call
from mdflow.distillation.validation.reference import FlowOf
from mdflow.inference.resolve import resolve
from mdflow.ops.arrays import length
from mdflow.reports.tables import text_table
from mdflow.system.memory import keep_pages
from teachers import load

PAIRS = 16  # at most


def measured(flow_of: FlowOf, pair: Sample) -> tuple[float, float]:
    """The seconds of a pair, and its EPE if that is known."""
    began = time.perf_counter()
    flow = flow_of(pair.image1, pair.image2)
    seconds = time.perf_counter() - began
    return seconds, np.nan if pair.flow12 is None else length(flow - pair.flow12)[pair.known1].mean()


def figures_of(run: Path, test: str, runs: int) -> results.Figures:
    """A run's `speed`, the `test` with its `frame` (H,W), each method's `epe` and `time`, and `dis_ms`."""
    keep_pages()
    cv2.setNumThreads(torch.get_num_threads())
    pairs, result = spread(open_dataset(test), PAIRS), run / "teacher.safetensors"
    ways = {
        "DIS": as_users_call(load("dis"), "pad", pairs[0]),
        "balanced": Predictor(speed="balanced"),
        "fast": Predictor(speed="fast"),
        "trained": Predictor(checkpoint=result),
    }
    found = [[measured(way, pair) for way in ways.values()] for pair in (pairs[0], *pairs * runs)]
    seconds, errors = np.array(found[1:]).T  # the first turn has warmed them up
    times = np.quantile(seconds / seconds[0], (0.5, 0, 1), axis=1).T
    return {
        "speed": resolve(checkpoint=result).preset.speed,
        "test": Path(test).name,
        "frame": list(pairs[0].image1.shape[:2]),
        "epe": dict(zip(ways, errors.mean(1).round(4).tolist(), strict=True)),
        "time": dict(zip(ways, times.round(3).tolist(), strict=True)),
        "dis_ms": round(1000 * float(np.median(seconds[0])), 1),
    }


def main(words: Sequence[str] | None = None) -> None:
    """Print a table for each run."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("runs_and_tests", nargs="+", metavar="RUN=TEST")
    parser.add_argument("--runs", type=int, default=3, help="turns on each pair")
    parser.add_argument("--record", action="store_true", help="keep the figures for the README's table")
    arguments = parser.parse_args(words)
    given = [one.partition("=")[::2] for one in arguments.runs_and_tests]
    if missing := [run for run, _ in given if not Path(run, "teacher.safetensors").exists()]:
        parser.error(f"expected the folders of finished runs, but there is no teacher.safetensors in: {missing}")
    print(machine())
    found = {}
    for run, test in given:
        found[Path(run).name] = own = figures_of(Path(run), test, arguments.runs)
        print(f"\n'{run}' was trained for {own['speed'] or 'no preset'}. The frames are {results.frame_size(own)}.")
        rows = [
            [
                name,
                "-" if np.isnan(epe) else f"{epe:.3f}",
                results.milliseconds(own, name),
                results.with_range(own["time"][name]),
            ]
            for name, epe in own["epe"].items()
        ]
        print(text_table(["flow by", "EPE", "ms", "time, DIS = 1"], rows, 1), flush=True)
    if arguments.record:
        results.record("headline", found)


if __name__ == "__main__":
    main()
