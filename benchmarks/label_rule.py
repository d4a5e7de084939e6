"""Whether the rule that chooses between two networks' pseudo-labels agrees with the truth.

    python -m benchmarks.label_rule CAMERA... [--students raft pwcnet lightflow]

Cameras as for benchmarks.cameras. The rule sees only the frames of their test/.
"""

import argparse
from collections.abc import Iterator, Sequence
from pathlib import Path

import numpy as np

from benchmarks.shares import pairs_at
from mdflow import Predictor
from mdflow.data.sample import Sample
from mdflow.evaluation._label_quality import RefinedFlow, is_clearly_worse, quality_of
from mdflow.evaluation._reference import with_reference
from mdflow.ops._arrays import length
from mdflow.reports.tables import text_table
from teachers import load


def measured(name: str, pairs: Sequence[Sample], references: Sequence[Sample]) -> list[float]:
    """The estimated and the true error of a network's labels, and that of the reference that `adapt` makes of them."""
    refined, flows = RefinedFlow(load(name), True), []

    def flow_of(image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        flows.append(refined(image1, image2))
        return flows[-1]

    def true(found: Sequence[np.ndarray]) -> float:
        return np.mean([length(one - pair.flow12)[pair.known1].mean() for one, pair in zip(found, pairs, strict=True)])

    quality = quality_of(flow_of, references)
    return [quality.error, true(flows[::2]), true([one.flow12 for one in quality.references])]


def rows(camera: Path, students: Sequence[str]) -> Iterator[list[str]]:
    """FastFlowNet's row, and that of each student with the verdict."""
    pairs = pairs_at(str(camera / "test"))
    references = [with_reference(Predictor(speed="balanced"), pair) for pair in pairs]
    found = {name: measured(name, pairs, references) for name in ("fastflownet", *students)}
    for name, figures in found.items():
        its, own = figures[0], found["fastflownet"][0]
        verdict = "worse" if is_clearly_worse(its, own) else "better" if is_clearly_worse(own, its) else "alike"
        yield [camera.name, name, verdict, *(f"{figure:.2f}" for figure in figures)]


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cameras", nargs="+", type=Path, metavar="CAMERA")
    parser.add_argument("--students", nargs="+", default=["raft", "pwcnet", "lightflow"])
    arguments = parser.parse_args()
    lines = [row for camera in arguments.cameras for row in rows(camera, arguments.students)]
    print(text_table(["camera", "labels by", "verdict", "estimated", "true EPE", "true EPE of reference"], lines, 3))


if __name__ == "__main__":
    main()
