"""How fast the loader feeds a distillation whose step only sleeps, as a GPU's does for the CPU.

python -m benchmarks.feed [--data CLIP] [--workers 0 1 2] [--batch-size 4] [--steps 200]
"""

import argparse
import time
from collections.abc import Sequence
from itertools import cycle, islice

import cv2

from mdflow.config import DataConfig, DistillConfig
from mdflow.data import open_dataset
from mdflow.data.sample import Sample
from mdflow.networks import create
from mdflow.reports.tables import text_table
from mdflow.training.pseudo_labels._offline import Labeller, RefinedFlow
from mdflow.training.pseudo_labels._renewal import label_batches

STEP = 0.02  # seconds
WARM_UP = 20  # steps, in which the workers start
PAIRS = 8


def fed(labels: Sequence[Sample], config: DistillConfig) -> tuple[float, float, float]:
    """Samples a second; and for a batch the milliseconds of this process's CPU, and those that it waits."""
    batches = label_batches(lambda _: cycle(labels), config, 0, 0, 0)
    list(islice(batches, WARM_UP))
    began, cpu, waited = time.monotonic(), time.process_time(), 0.0
    for _ in range(config.steps):
        asked = time.monotonic()
        next(batches)
        waited += time.monotonic() - asked
        time.sleep(STEP)
    rate = config.steps * config.batch_size / (time.monotonic() - began)
    return rate, 1000 * (time.process_time() - cpu) / config.steps, 1000 * waited / config.steps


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
    labeller = Labeller(video, range(len(video)), DistillConfig(device="cpu"))
    labels, rows = list(islice(labeller(RefinedFlow(create("dis"), refiner=False), 0), PAIRS)), []
    for workers in arguments.workers:
        config = DistillConfig(steps=arguments.steps, batch_size=arguments.batch_size, data=DataConfig(workers=workers))
        rows.append([str(workers), *(f"{figure:.1f}" for figure in fed(labels, config))])
    print(text_table(["workers", "samples/s", "CPU ms/step", "waits ms/step"], rows, 1))


if __name__ == "__main__":
    main()
