"""Whether the rule by which `distill` chooses between two networks' pseudo-labels agrees with the truth.

    python -m benchmarks.label_rule CAMERA... [--students raft pwcnet lightflow]

Cameras as for benchmarks.cameras. The rule sees only the frames of their test/.
"""

import argparse
from collections.abc import Iterator, Sequence
from pathlib import Path

from benchmarks.shares import error, pairs_at
from mdflow.data.sample import Sample
from mdflow.evaluation._by_reference import ByReference
from mdflow.evaluation._label_quality import RefinedFlow, is_clearly_worse
from mdflow.networks.network import FlowNetwork
from mdflow.reports.tables import text_table
from teachers import load


def true_error(network: FlowNetwork, pairs: Sequence[Sample]) -> float:
    """The EPE of a network's pseudo-labels."""
    flow_of = RefinedFlow(network, refiner=True)
    return error(lambda pair: flow_of(pair.image1, pair.image2), pairs)


def rows(camera: Path, students: Sequence[str]) -> Iterator[list[str]]:
    """FastFlowNet's row, and that of each student with the verdict on its pseudo-labels."""
    pairs = pairs_at(str(camera / "test"))
    networks = {name: load(name) for name in ("fastflownet", *students)}
    validation = ByReference([Sample(pair.name, pair.image1, pair.image2) for pair in pairs], networks.values())
    own = validation.label_error(networks["fastflownet"])
    for name, network in networks.items():
        its = validation.label_error(network)
        verdict = "worse" if is_clearly_worse(its, own) else "better" if is_clearly_worse(own, its) else "alike"
        yield [camera.name, name, verdict, f"{its:.2f}", f"{true_error(network, pairs):.2f}"]


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cameras", nargs="+", type=Path, metavar="CAMERA")
    parser.add_argument("--students", nargs="+", default=["raft", "pwcnet", "lightflow"])
    arguments = parser.parse_args()
    lines = [row for camera in arguments.cameras for row in rows(camera, arguments.students)]
    print(text_table(["camera", "labels by", "verdict", "estimated", "true EPE"], lines, 3))


if __name__ == "__main__":
    main()
