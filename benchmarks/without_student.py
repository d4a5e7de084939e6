"""Run `mdflow distill` on a drive with the teacher's own flow wherever RAFT's is taken.

    python -m benchmarks.without_student distill --data VIDEO [FLAGS]

The teacher learns its own pseudo-labels for all of the minutes, and the plane is fitted to the flow of its weights for
roads. RAFT still says which pixels are ground, vehicles and bonnet, since FastFlowNet has no such output.
"""

import argparse
import sys
from collections.abc import Sequence
from unittest.mock import patch

import numpy as np

from mdflow import Predictor, commands
from mdflow.distillation.drives.road_network import RoadNetwork, View, on_cells

OWN_LABELS = "--set", "student_steps=0", "--set", "teacher_turn.labels=teacher"


def main(words: Sequence[str] | None = None) -> int:
    """Run the command; its exit status."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", nargs=argparse.REMAINDER)
    command, teacher, by_raft = parser.parse_args(words).command, Predictor(checkpoint="roads"), RoadNetwork.__call__

    def by_teacher(network: RoadNetwork, image1: np.ndarray, image2: np.ndarray, backward: bool = False) -> list[View]:
        views, pairs = by_raft(network, image1, image2, backward), [(image1, image2), (image2, image1)]
        scale = views[0].gray.shape[1] / image1.shape[1]
        return [
            view._replace(flow=scale * on_cells(np.asarray(teacher(*pair))))
            for view, pair in zip(views, pairs, strict=False)
        ]

    with patch.object(RoadNetwork, "__call__", by_teacher):
        return commands.main([*command, *OWN_LABELS])


if __name__ == "__main__":
    sys.exit(main())
