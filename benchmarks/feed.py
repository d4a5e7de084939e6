"""How fast the loader feeds a distillation whose step only sleeps, as a GPU's does for the CPU, and in how much memory.

python -m benchmarks.feed [--data CLIP] [--workers 0 1 2] [--batch-size 4] [--steps 200]
"""

import argparse
import multiprocessing
import re
import tempfile
import time
from collections.abc import Sequence
from contextlib import closing
from itertools import islice
from pathlib import Path

import cv2

from mdflow.config import DataConfig, DistillConfig
from mdflow.data import open_dataset
from mdflow.data.sample import Sample, spread
from mdflow.distillation.recipe import recipe_turn
from mdflow.distillation.renewal import Window
from mdflow.labels.cache import LabelCache
from mdflow.labels.sources import RefinedFlow, with_flow
from mdflow.networks import create
from mdflow.reports.tables import text_table
from mdflow.system.settings import flat

STEP = 0.02  # seconds
WARM_UP = 20  # steps, in which the workers start
PAIRS = 8


def megabytes() -> float:
    """The memory of this process and its workers that is no file's, on Linux."""
    processes = [multiprocessing.current_process(), *multiprocessing.active_children()]
    texts = [Path(f"/proc/{one.pid}/status").read_text() for one in processes]
    return sum(map(int, re.findall(r"Rss(?:Anon|Shmem):\s+(\d+)", "".join(texts)))) / 1024


def fed(labels: Sequence[Sample], config: DistillConfig, folder: Path) -> list[float]:
    """Samples a second; a batch's milliseconds of this process's CPU, and of waiting; the memory halfway and at last.

    A new pair enters in every step, so the labels grow as in sixteen times as many steps of a training.
    """
    values = flat(config.model_dump(mode="json"))
    turn = recipe_turn(config, "student", False, values, values).model_copy(update={"pair_every": 1})
    with closing(Window(config, LabelCache(folder), int, lambda place: labels[place % len(labels)])) as window:
        list(islice(batches := window.batches(turn, create("zero"), 0), WARM_UP))
        began, cpu, waited, memory = time.monotonic(), time.process_time(), 0.0, []
        for _ in range(config.steps):
            asked = time.monotonic()
            next(batches)
            waited += time.monotonic() - asked
            memory.append(megabytes())
            time.sleep(STEP)
    rate, each = config.steps * config.batch_size / (time.monotonic() - began), 1000 / config.steps
    return [rate, each * (time.process_time() - cpu), each * waited, memory[len(memory) // 2], memory[-1]]


def main() -> None:
    """Print a row for each number of workers."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--data", default="data/room.mp4")
    parser.add_argument("--workers", nargs="+", type=int, default=[0, 1, 2])
    parser.add_argument("--batch-size", type=int, default=4)
    parser.add_argument("--steps", type=int, default=200)
    arguments = parser.parse_args()
    cv2.setNumThreads(1)  # as in a worker
    video = open_dataset(arguments.data)
    flow_of = RefinedFlow(create("dis"), refiner=False)
    labels, rows = [with_flow(pair, flow_of) for pair in spread(video, PAIRS)], []
    for workers in arguments.workers:
        config = DistillConfig(steps=arguments.steps, batch_size=arguments.batch_size, data=DataConfig(workers=workers))
        with tempfile.TemporaryDirectory() as folder:
            rows.append([str(workers), *(f"{figure:.1f}" for figure in fed(labels, config, Path(folder)))])
    print(text_table(["workers", "samples/s", "CPU ms/step", "waits ms/step", "MB halfway", "MB at the end"], rows, 1))


if __name__ == "__main__":
    main()
