"""How good the labels are that `mdflow adapt` learns from: each network alone, and what the frames choose of them.

python -m benchmarks.labels ROOT...
"""

import argparse

import numpy as np

from mdflow.adaptation._network_stage import COMMITTEE
from mdflow.adaptation.ensemble import Committee
from mdflow.data import open_dataset
from mdflow.data.sample import Dataset
from mdflow.evaluation.metrics import endpoint_error
from mdflow.inference.predictor import Predictor
from mdflow.reports.tables import text_table
from teachers import load


def main() -> None:
    """Print the mean EPE of each on every labelled set."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("roots", nargs="+", metavar="ROOT", help="a labelled data set")
    sets = {root: open_dataset(root) for root in parser.parse_args().roots}
    networks = {name: load(name, **options) for name, options in COMMITTEE.items()}
    rows = {f"{name}, reviewed": Committee([network]) for name, network in networks.items()}
    rows["together"] = Committee(list(networks.values()))
    lines = [[name, *(f"{error(one, dataset):.2f}" for dataset in sets.values())] for name, one in rows.items()]
    print(text_table(["labels by", *sets], lines, 1))


def error(committee: Committee | Predictor, dataset: Dataset) -> float:
    """The mean over the labelled pairs of their mean EPE."""
    errors = []
    for index in range(len(dataset)):
        pair = dataset[index]
        if pair.flow12 is not None and pair.known1.any():
            flow = np.asarray(committee(pair.image1, pair.image2))
            errors.append(endpoint_error(flow, np.nan_to_num(pair.flow12))[pair.known1].mean())
    return float(np.mean(errors))


if __name__ == "__main__":
    main()
