"""Whether the confidence of a flow can be believed: of the pixels with 0.9, nine in ten should be right within 1 px.

python -m benchmarks.reliability [--network NAME[=FILE]] [--data SET ...] [--fit]

A row a set: the share of pixels that are right, by their confidence. A preset has learned its own. For a network alone,
`--fit` prints the coefficients of mdflow.ops.confidence anew, from the exact flow of synthetic scenes not used for
training; no labelled set takes part in them.
"""

import argparse
from collections.abc import Iterable, Iterator
from itertools import pairwise
from pathlib import Path

import numpy as np
import torch
from torch import Tensor

from benchmarks.errors import pairs_at
from mdflow import Predictor
from mdflow.commands.predictor import name_and_checkpoint
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.data.sample import Sample
from mdflow.inference.predictor import image_tensor
from mdflow.inference.presets import DEFAULT
from mdflow.ops.confidence import RIGHT_WITHIN, evidence
from mdflow.ops.geometry import inside_frame
from mdflow.reports.tables import text_table
from teachers import load

BINS = (0, 0.2, 0.4, 0.6, 0.8, 0.88, 0.92, 1)
PIXELS = 4000  # drawn of each pair, so that all pairs count alike
SCENES = Synthetic(
    96, (320, 448), (0.5, 64), seed=777, hard=0.4, regular=0.05, filmed=0.5, still=0.05, drives=0.2, texture_count=64
)


def main() -> None:
    """Print the table, or the coefficients."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--network", metavar="NAME[=FILE]", help="a network alone, in place of the default speed")
    parser.add_argument("--fit", action="store_true", help="print the coefficients that these scenes give")
    parser.add_argument("--data", nargs="+", default=[], metavar="PATH", help="labelled sets of any layout")
    arguments = parser.parse_args()
    network = load(*name_and_checkpoint(arguments.network, None)) if arguments.network else None
    predictor = Predictor(network, speed=None if network else DEFAULT)
    if arguments.fit:
        fit(predictor)
        return
    sets = {"synthetic": SCENES} | {Path(root).name: pairs_at(root) for root in arguments.data}
    heads = ["set", *(f"{low:g} to {high:g}" for low, high in pairwise(BINS)), "all"]
    print(text_table(heads, [[name, *row(predictor, samples)] for name, samples in sets.items()]))


def row(predictor: Predictor, samples: Iterable[Sample]) -> Iterator[str]:
    """The share of right pixels in each bin, and of all."""
    pairs = [judged(predictor, sample) for sample in samples]
    said, right = (torch.cat(values) for values in zip(*pairs, strict=True))
    for low, high in pairwise(BINS):
        chosen = right[(said >= low) & (said < high + (high == 1))]
        yield f"{chosen.float().mean():.2f}" if len(chosen) else "-"
    yield f"{right.float().mean():.2f}"


def judged(predictor: Predictor, sample: Sample) -> tuple[Tensor, Tensor]:
    """What is said of some pixels whose flow is known, and whether they are right."""
    both = predictor.both(image_tensor(sample.image1), image_tensor(sample.image2))
    said = torch.as_tensor(both.confidence1).flatten()
    right, chosen = right_pixels(sample, torch.as_tensor(both.flow12))
    return said[chosen], right[chosen]


def flows(predictor: Predictor, sample: Sample) -> tuple[Tensor, Tensor, Tensor, Tensor]:
    """The images of a pair and its flows in both directions."""
    image1, image2 = image_tensor(sample.image1), image_tensor(sample.image2)
    return image1, image2, *predictor.both(image1, image2)[:2]


def right_pixels(sample: Sample, flow12: Tensor) -> tuple[Tensor, Tensor]:
    """Which pixels are right, and which to look at: an even share of those that are known."""
    assert sample.flow12 is not None and sample.valid1 is not None
    truth = torch.from_numpy(sample.flow12).permute(2, 0, 1)[None]
    right = torch.linalg.vector_norm(flow12 - truth, dim=1).flatten() < RIGHT_WITHIN
    known = np.flatnonzero(sample.valid1)
    return right, torch.from_numpy(known[:: max(len(known) // PIXELS, 1)])


def fit(predictor: Predictor) -> None:
    """Print the coefficients for pixels that stay in the frame and for those that leave it."""
    rows = []
    for sample in SCENES:
        pair = flows(predictor, sample)
        right, chosen = right_pixels(sample, pair[2])
        features = [one.flatten()[chosen] for one in (*evidence(*pair), inside_frame(pair[2]))]
        rows.append(torch.stack([*features, right[chosen].float()]))
    miss, distance, speed, inside, right = torch.cat(rows, dim=1).double()
    stays = inside > 0
    print("INSIDE =", regression(torch.stack([miss, distance])[:, stays], right[stays]))
    print("LEAVES =", regression(speed[None, ~stays], right[~stays]))


def regression(features: Tensor, right: Tensor) -> tuple[float, ...]:
    """The constant and the weights of a logistic regression."""
    features = torch.cat([torch.ones_like(features[:1]), features])
    weights = torch.zeros(len(features), dtype=features.dtype, requires_grad=True)
    optimiser = torch.optim.LBFGS([weights], max_iter=200, line_search_fn="strong_wolfe")

    def loss() -> Tensor:
        optimiser.zero_grad()
        value = torch.nn.functional.binary_cross_entropy_with_logits(weights @ features, right)
        value.backward()
        return value

    optimiser.step(loss)
    return tuple(round(float(weight), 3) for weight in weights.detach())


if __name__ == "__main__":
    main()
