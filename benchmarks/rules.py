"""Each hand-written rule of the refiner, off and on, behind LadderFlow and without the last step.

python -m benchmarks.rules SOURCE [SOURCE ...] [--speed SPEED] [--pairs N] [--light dim|flicker]

A source is a labelled set or a video; sets and videos get rows of their own. A rule acts on a pair if it changes the
flow. Errors are with the rule, as a multiple of that without it: the geometric mean over the pairs on which it acts,
and the worst of them. The error is the EPE, and in videos the census distance along the flow, which cannot judge blank
regions. "where moved" counts only the pixels that the rule moves by more than half a pixel.
"""

import argparse
import copy
from collections import defaultdict
from collections.abc import Iterator, Sequence
from unittest.mock import patch

import numpy as np
import torch

from mdflow import Predictor
from mdflow.data import open_dataset
from mdflow.data.sample import Sample
from mdflow.inference.matching import behind_ladderflow
from mdflow.inference.predictor import image_tensor
from mdflow.inference.refiner.plans import PLANS, weights_of
from mdflow.ops.geometry import warp
from mdflow.ops.losses import census
from mdflow.reports.tables import text_table
from scripts.make_weights.refiner import lighting, pipeline
from scripts.make_weights.refiner.pipeline import sketch

MOVED = 0.5  # pixels


def _unchanged(*arguments: object) -> object:
    """In place of a rule, whose last argument is the flow."""
    return arguments[-1]


SWITCHES = {
    "exposure": (lighting, "EXPOSURE", np.inf),
    "bands of light": (lighting, "BANDS", np.inf),
    "dim frames": (lighting, "DIM", np.inf),
    "flat colour": (pipeline, "follow_outlines", _unchanged),
    "overlays": (pipeline, "hold_overlays", _unchanged),
    "blank background": (pipeline, "with_still_ground", _unchanged),
}


def flows_of(predictor: Predictor, images: Sequence[np.ndarray]) -> Iterator[np.ndarray]:
    """The flow (2,H,W) with all rules, then without each. Steps that a rule does not touch are taken once."""
    plan, weights = PLANS[predictor.review], weights_of(predictor.review)
    begun: dict[bytes, pipeline.Review] = {}

    def flow() -> np.ndarray:
        lit = lighting.evenly_lit(*images)
        if (key := np.stack(lit).tobytes()) not in begun:
            begun[key] = pipeline.Review(*lit, sketch(predictor, *images))
            begun[key].follow(plan, weights)
        review = copy.copy(begun[key])
        review.flow = copy.deepcopy(review.flow)
        return review.result(given=images)

    yield flow()
    for switch in SWITCHES.values():
        with patch.object(*switch):
            without = flow()
        yield without


def relit(image: np.ndarray, time: int, light: str | None) -> np.ndarray:
    """A frame at 15 % of its brightness with noise, or under a flickering lamp with a rolling shutter."""
    if light == "dim":
        image = 0.15 * image + np.random.default_rng(time).normal(size=image.shape)
    elif light == "flicker":
        image = image * (1 + 0.1 * np.sin(np.arange(len(image)) / 14 + 2 * time))[:, None, None]
    return np.asarray(image.round().clip(0, 255), np.uint8)


def errors_of(pair: Sample, flow: np.ndarray) -> np.ndarray:
    """Of each pixel; 0 where a labelled pair has no truth."""
    if pair.flow12 is not None:
        return np.linalg.norm(np.where(pair.known1, flow - pair.flow12.transpose(2, 0, 1), 0), axis=0)
    seen = warp(image_tensor(pair.image2), torch.from_numpy(flow)[None])
    return census(image_tensor(pair.image1), seen)[0, 0].numpy()


def effect(pair: Sample, on: np.ndarray, off: np.ndarray) -> tuple[float, float, float] | None:
    """The ratio of errors, the share of moved pixels and the ratio on those; None if the rule does not act."""
    if np.array_equal(on, off):
        return None
    moved, (new, old) = np.hypot(*(on - off)) > MOVED, (errors_of(pair, flow) + 1e-6 for flow in (on, off))
    return new.sum() / old.sum(), moved.mean(), new[moved].sum() / old[moved].sum() if moved.any() else 1


def summary(effects: Sequence[tuple[float, float, float] | None]) -> list[str]:
    """The figures of a row."""
    if not any(effects):
        return [f"0/{len(effects)}", "", "", "", ""]
    whole, share, moved = np.transpose([one for one in effects if one])
    ratios = np.exp(np.log(whole).mean()), whole.max(), np.exp(np.log(moved).mean())
    return [f"{len(whole)}/{len(effects)}", *(f"{one:.3f}" for one in ratios), f"{share.mean():.2%}"]


def main(words: Sequence[str] | None = None) -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sources", nargs="+", metavar="SOURCE")
    parser.add_argument("--speed", choices=PLANS, default="balanced")
    parser.add_argument("--pairs", type=int, default=8, help="at most, evenly spread over each source (default: 8)")
    parser.add_argument("--light", choices=("dim", "flicker"), help="spoil the frames first")
    arguments = parser.parse_args(words)
    predictor, effects = behind_ladderflow(arguments.speed), defaultdict(list)
    for dataset in map(open_dataset, arguments.sources):
        for index in np.unique(((np.arange(arguments.pairs) + 0.5) * len(dataset) / arguments.pairs).astype(int)):
            pair = dataset[int(index)]
            images = [relit(image, time, arguments.light) for time, image in enumerate((pair.image1, pair.image2))]
            on, *others = flows_of(predictor, images)
            for rule, off in zip(SWITCHES, others, strict=True):
                effects[rule, "census" if pair.flow12 is None else "EPE"].append(effect(pair, on, off))
    lines = [[*names, *summary(found)] for names, found in effects.items()]
    print(text_table(["rule", "error", "acts on", "mean", "worst", "where moved", "pixels moved"], lines))


if __name__ == "__main__":
    main()
