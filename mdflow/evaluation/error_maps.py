"""A picture that compares several methods with the ground truth: their flows above their errors."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation.evaluate import AnyPredictor, PairResult, figures_of
from mdflow.evaluation.examine import shrunk
from mdflow.evaluation.metrics import endpoint_error
from mdflow.inference.outputs.visualize import SMALLEST_CAPTION, error_image, flow_to_colour, panel, typical_speed


class Method(NamedTuple):
    """A column of the picture, with its results on each pair of the set."""

    name: str
    predictor: AnyPredictor
    results: Sequence[PairResult]


def error_maps(title: str, dataset: Dataset, methods: Sequence[Method]) -> list[np.ndarray]:
    """Panels of the pairs with the median and the largest EPE over all methods; none without truth."""
    errors = np.mean([[figures_of([pair]).get("epe", np.nan) for pair in one.results] for one in methods], axis=0)
    ranked = [int(index) for index in np.argsort(errors) if np.isfinite(errors[index])]
    chosen = {ranked[(len(ranked) - 1) // 2]: "median", ranked[-1]: "largest"} if ranked else {}
    return [compared(f"{title}, {rank} error", dataset[index], methods) for index, rank in chosen.items()]


def compared(title: str, pair: Sample, methods: Sequence[Method]) -> np.ndarray:
    """All flows share one scale of colours, and so do all errors."""
    assert pair.flow12 is not None
    known = pair.known1
    truth = np.where(known[..., None], pair.flow12, 0)
    flows = [np.asarray(one.predictor(pair.image1, pair.image2)) for one in methods]
    errors = [endpoint_error(flow, truth) for flow in flows]
    speed = typical_speed(truth)
    white = max(1.0, float(np.ceil(np.median([np.quantile(error[known], 0.97) for error in errors]))))
    above = [shrunk(flow_to_colour(truth, speed, known)), *(flow_to_colour(flow, speed) for flow in flows)]
    below = [pair.image1, *(error_image(error, known, white) for error in errors)]
    names = [f"ground truth, full colour {speed:.0f} px", *(one.name for one in methods)]
    figures = [f"EPE {error[known].mean():.2f} px, white {white:.0f} px" for error in errors]
    return panel(
        [above, below],
        [names, [f"{title}: {pair.name}", *figures]],
        _caption=max(above[0].shape[1] // 12, SMALLEST_CAPTION),
    )


def stacked(panels: Sequence[np.ndarray]) -> np.ndarray:
    """One below the other, on white."""
    width = max(one.shape[1] for one in panels)
    return np.vstack([np.pad(one, ((0, 8), (0, width - one.shape[1]), (0, 0)), constant_values=255) for one in panels])
