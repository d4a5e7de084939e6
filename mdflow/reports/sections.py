"""What the reports of all trainings are made of: a table of figures, curves, and flow before and after."""

from collections.abc import Callable, Mapping, Sequence
from itertools import accumulate
from operator import itemgetter

import cv2
import numpy as np

from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation.examine import shrunk
from mdflow.evaluation.metrics import endpoint_error
from mdflow.inference.outputs.visualize import error_image, flow_to_colour, panel, typical_speed
from mdflow.inference.predictor import Predictor
from mdflow.networks.network import FlowNetwork
from mdflow.ops.arrays import sampled, stays_inside
from mdflow.reports import page
from mdflow.reports.chart import Line, line_chart
from mdflow.reports.private import pair_name, short_name
from mdflow.reports.tables import Column
from mdflow.training.runs.history import TRUE_ERROR, Curve, loss_in

SHOWN_PAIRS = 3
LARGEST_ERROR = 5.0
FEWEST_POINTS = 3  # of a curve
LARGEST_DIFFERENCE, BLUR = 48.0, 1.5  # gray levels that are shown as white, and pixels over which noise is averaged
UNEXPLAINED = (
    "Unexplained: the difference between frame 1 and frame 2 warped by the flow. Black is none, and white is "
    f"{LARGEST_DIFFERENCE:g} gray levels or more. Where frame 2 hides a pixel, a right flow leaves some too."
)
Figures = Mapping[str, float]


def figure_table(
    figures: Mapping[str, Figures],
    columns: Sequence[Column],
    marked: int,
    texts: Mapping[str, Sequence[str]] | None = None,
) -> str:
    """One row a network, without the columns that none of them has. Columns of `texts` come last, by their headings."""
    columns, texts = [column for column in columns if any(column.key in one for one in figures.values())], texts or {}
    lines = [
        [name, *(format(found[c.key], c.form) if c.key in found else "" for c in columns), *more]
        for (name, found), *more in zip(figures.items(), *texts.values(), strict=True)
    ]
    return page.table(["network", *(column.heading for column in columns), *texts], lines, marked)


def charts(stages: Mapping[str, Curve], start: float) -> list[str]:
    """The held-out score, which was `start` at first, and the loss over the steps of all stages."""
    turns = [name for name in stages if not name.endswith("/held-out")]
    begins = dict(zip(turns, accumulate((max(stages[turn]) + 1 for turn in turns), initial=0), strict=False))
    scores = [line_of(turn, stages[f"{turn}/held-out"], begins[turn], itemgetter("score")) for turn in turns]
    own = next((place for place, turn in enumerate(turns) if not turn.endswith("student")), 0)
    scores[own] = scores[own]._replace(points=[(begins[turns[own]], start), *scores[own].points])
    losses = [line_of(turn, stages[turn], begins[turn], loss_in) for turn in turns]
    body = []
    if scores := [line for line in scores if len(line.points) >= FEWEST_POINTS]:
        body += [page.note("Label-free score on your video:"), line_chart(scores, "step", "score", {"start": start})]
    body += true_error_charts({turn: stages[f"{turn}/held-out"] for turn in turns}, begins)
    if losses := [line for line in losses if len(line.points) >= FEWEST_POINTS]:
        body += [page.note("Training loss; its terms differ between stages:"), line_chart(losses, "step", "loss")]
    return body


def true_error_charts(validations: Mapping[str, Curve], begins: Mapping[str, int]) -> list[str]:
    """The EPE at each turn's validations, for each set of --judge. A run may have been given one only when resumed."""
    names = (name for curve in validations.values() for row in curve.values() for name in row)
    body = []
    for name in dict.fromkeys(name for name in names if name.startswith(TRUE_ERROR)):
        own = {turn: {step: row for step, row in curve.items() if name in row} for turn, curve in validations.items()}
        lines = [line_of(turn, curve, begins[turn], itemgetter(name)) for turn, curve in own.items()]
        if lines := [line for line in lines if len(line.points) > 1]:
            body += [
                page.note(f"True error on {short_name(name.removeprefix(TRUE_ERROR))}, of the weights in training:"),
                line_chart(lines, "step", "EPE"),
            ]
    return body


def line_of(turn: str, curve: Curve, begin: int, figure: Callable[[dict[str, float]], float]) -> Line:
    """A figure of a turn over the steps of the whole run."""
    learner = "student" if turn.endswith("student") else "network"
    return Line(learner, [(begin + step, figure(row)) for step, row in curve.items()], int(learner == "student"))


def comparisons(
    dataset: Dataset, before: FlowNetwork, after: FlowNetwork, estimated: bool = False
) -> list[tuple[np.ndarray, str]]:
    """The `comparison` of a few pairs spread over the dataset; `estimated`: their flow is a reference flow."""
    places = np.linspace(0, len(dataset) - 1, min(SHOWN_PAIRS + 2, len(dataset))).astype(int)
    inner = places[1:-1] if len(places) > SHOWN_PAIRS else places
    pairs = (dataset[int(place)] for place in inner)
    return [comparison(pair, flows_of(pair, before, after), estimated) for pair in pairs]


def flows_of(sample: Sample, before: FlowNetwork, after: FlowNetwork, fit: str = "pad") -> list[np.ndarray]:
    """Both networks' flow of a pair."""
    return [np.asarray(Predictor(network, fit)(sample.image1, sample.image2)) for network in (before, after)]


def comparison(sample: Sample, flows: Sequence[np.ndarray], estimated: bool = False) -> tuple[np.ndarray, str]:
    """A panel of a pair's flow before and after, and its caption.

    Below the flows are their distances from the pair's own flow, which is the truth or `estimated`. Only a pair without
    flow shows what is unexplained, since the right flow of a road behind reflections explains less than none.
    """
    truth = sample.flow12
    scale = typical_speed(flows[1] if truth is None else truth)
    colours = [flow_to_colour(flow, scale) for flow in flows]
    if truth is None:
        below = [sample.image2, *(unexplained_picture(sample, flow) for flow in flows)]
        labels = ["frame 2", "unexplained, before", "unexplained, after"]
        meaning = UNEXPLAINED
    else:
        known = sample.known1
        errors = [endpoint_error(flow, np.where(known[..., None], truth, 0)) for flow in flows]
        below = [flow_to_colour(truth, scale, known), *(error_image(e, known, LARGEST_ERROR) for e in errors)]
        means = [f"{error[known].mean():.2f} px" for error in errors]
        known_as, apart = ("reference flow", "distance") if estimated else ("truth", "error")
        labels = [known_as, f"{apart}, before: {means[0]}", f"{apart}, after: {means[1]}"]
        meaning = f"Distance from the {known_as}: black is 0, white is {LARGEST_ERROR:g} px or more."
    rows = [[shrunk(sample.image1), *colours], below]
    caption = f"{pair_name(sample.name)}; full colour is {scale:.1f} px per frame. {meaning}"
    return panel(rows, [["frame 1", "flow, before", "flow, after"], labels]), caption


def unexplained_picture(sample: Sample, flow: np.ndarray) -> np.ndarray:
    """The difference that a flow leaves between the frames, without their noise; none where it leaves the frame."""
    difference = cv2.GaussianBlur(sample.image1.astype(np.float32) - sampled(sample.image2, flow), (0, 0), BLUR)
    return error_image(np.abs(difference).mean(2) * stays_inside(flow), largest=LARGEST_DIFFERENCE)
