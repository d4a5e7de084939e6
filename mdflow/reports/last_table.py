"""The table that ends a training without labels. It keeps apart what the size, the head and the training gave."""

import math
from collections.abc import Mapping
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

from mdflow.data.sample import Dataset
from mdflow.evaluation.by_reference import ByReference
from mdflow.evaluation.classical import ByClassicalReference
from mdflow.evaluation.evaluate import evaluate
from mdflow.evaluation.reference import REFERENCE
from mdflow.evaluation.validation import Figures
from mdflow.inference.at_speed import AtSpeed
from mdflow.inference.predictor import Predictor
from mdflow.inference.presets import DEFAULT, PRESETS, SHRINK
from mdflow.networks import create
from mdflow.networks.dis import SMALLEST
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import Size, as_flags, at_size, in_preset, size_of, work_at
from mdflow.reports import tables
from mdflow.reports.sections import SHOWN_PAIRS
from mdflow.reports.tables import Column
from mdflow.stored.trained_for import TrainedFor
from mdflow.system import ranks
from mdflow.training.new_head import has_new_head

DECIDING, TO_PRESET, TIME, MILLISECONDS, DIS = "deciding", "to preset", "time", "ms", "OpenCV's DIS"
SPEED = "--speed "  # how the row of an untrained preset begins
COLUMNS = (
    Column(DECIDING, "validation", ".3f"),
    Column(REFERENCE, "EPE to reference", ".3f"),
    Column(TIME, "time, DIS = 1", ".1f"),
    Column("score", "label-free score", ".3f"),
)
ON_MOVING = Column("moving", "EPE to reference on small moving things", ".3f")  # only the report has room for it
MEANINGS = {
    REFERENCE: (
        "EPE to reference is the distance in pixels from an estimate of the flow on held-out pairs, not a true error.",
        "That estimate is the median of pseudo-labels and of two flows by LadderFlow, each corrected by the default.",
    ),
    DECIDING: (
        "The column validation is the score that compares a network before and after training.",
        "It leaves out the estimate's unreliable pixels, and gives small moving things more weight.",
    ),
    "score": ("The label-free score is the census distance between a held-out frame and its warped neighbour.",),
}
CLASSICAL = "That estimate is made of DIS's flow, so DIS looks too good, and a gain beyond DIS can even show as a loss."
OTHER_SIZES = "A row with --option shows the result with that flag, which predict, evaluate and export take."
PRESET_ROWS = "A row that begins with --speed is that preset without training."
ALL_PRESETS = 9  # times the default preset's time that all presets take, trained and untrained


class Learned(NamedTuple):
    """A network before and after, and how frames meet it. `got_head`: the run has given the start its head."""

    start: FlowNetwork
    result: FlowNetwork
    fit: str = "pad"
    got_head: bool = False

    @property
    def resized(self) -> FlowNetwork:
        """The start at the result's size, and in its preset with all stages."""
        return in_preset(at_size(self.start, size_of(self.result)), TrainedFor(self.speed) if self.speed else None)

    @property
    def speed(self) -> str | None:
        """The preset that the result was trained for, if any."""
        return (preset := getattr(self.result, "_trained_for", None)) and preset.speed


def has_presets(figures: Mapping[str, Figures]) -> bool:
    """Whether the run has measured an untrained preset. One that opens no shipped weights has not."""
    return any(name.startswith(SPEED) for name in figures)


def rows_of(networks: Mapping[str, Learned], validation: ByReference) -> dict[str, tuple[FlowNetwork, str]]:
    """Each network and its fit by name. The last of `networks` is the one to deploy."""
    rows = (
        {DIS: (create("dis"), "pad")} if all(min(one.image1.shape[:2]) >= SMALLEST for one in validation.pairs) else {}
    )
    deployed = list(networks.values())[-1]
    if not isinstance(validation, ByClassicalReference):
        rows |= {SPEED + speed: (AtSpeed(speed), "pad") for speed in (PRESETS if deployed.speed else [DEFAULT])}
    for role, one in networks.items():
        first, last = ("start", "trained") if role == "network" else (f"{role} at the start", role)
        flag = "" if one.fit == "pad" else f", --fit {one.fit}"
        start = at_size(one.start, {"head": False}) if one.got_head else one.start
        start = one.resized if start is one.start and size_of(start) == size_of(one.result) else start
        rows[first + flag] = start, one.fit
        gets_head = size_of(one.result).get("head") and not size_of(start)["head"]
        if size_of(resized := alone(one.resized, {"head": False}) if gets_head else one.resized) != size_of(start):
            rows[f"{first}, at the chosen size"] = resized, one.fit
        if gets_head:
            rows[f"{first}, with the {'untrained' if has_new_head(one.start) else 'shipped'} head"] = (
                one.resized,
                one.fit,
            )
        rows[last + flag] = one.result, one.fit
    if one.speed:
        others = (speed for speed in PRESETS if speed != one.speed)
        return rows | {f"{last}, {SPEED}{speed}": (in_preset(one.result, TrainedFor(speed)), "pad") for speed in others}
    for size in (*validation.sizes(one.result), *[{"head": False}] * bool(size_of(one.result).get("head"))):
        if other := {name: value for name, value in size.items() if size_of(one.result)[name] != value}:
            rows[f"{last}, {as_flags(other)}"] = at_size(one.result, size), "pad"
    return rows


def alone(network: FlowNetwork, size: Size) -> FlowNetwork:
    """The network at a size, without the stages of a preset."""
    return at_size(in_preset(network, None), size)


def figures_of(
    networks: Mapping[str, Learned], validation: ByReference, judges: Mapping[str, Dataset], binning: int = 1
) -> dict[str, Figures]:
    """The figures of each row of the table; all ranks measure together."""
    rows = rows_of(networks, validation)
    # Those with the head are quick, so they are timed again, by turns with DIS.
    whole = [network for network, fit in rows.values() if fit == "pad"]
    validation.measure([one for one in whole if size_of(one).get("head") or not validation.knows(one)])
    figures = {name: {REFERENCE: validation.error(*row)} for name, row in rows.items()}
    for name, row in rows.items():
        if (on_moving := validation.measured(*row).on_moving) is not None:
            figures[name][ON_MOVING.key] = on_moving
    for one in networks.values():
        before, after = next(names for names in pairwise(rows) if rows[names[1]][0] is one.result)
        figures[after][DECIDING], figures[before][DECIDING] = validation.compared(one.result, one.resized, one.fit)
    if (preset := SPEED + (one.speed or DEFAULT)) in rows and one.fit == "pad":
        figures[after][TO_PRESET] = validation.ratio(one.result, rows[preset][0])
    for name, row in rows.items():
        figures[name][MILLISECONDS] = 1000 * validation.seconds(*row)
        if DIS in rows:
            figures[name][TIME] = validation.seconds(*row) / validation.seconds(*rows[DIS])
    for name, row in rows.items() if ranks.number() == 0 else ():
        figures[name] |= true_errors(judges, *row, 1 if name == DIS or name.startswith(SPEED) else binning)
    return dict(figures)


def seconds_to_conclude(networks: Mapping[str, Learned], validation: ByReference) -> float:
    """How long the last validation, this table and the report's pictures will take; without sets that judge."""
    *others, last = networks.values()
    validation.measured(last.start, last.fit)  # now, since at its own size it may take longer than all the rest
    own, pairs = validation.seconds(last.resized, last.fit), len(validation.pairs)
    works = [work_at(size) / work_at(size_of(last.result)) for size in validation.sizes(last.result)]
    works = [ALL_PRESETS * validation.seconds(AtSpeed(DEFAULT)) / own] if last.speed else works
    table = ((sum(works) or 1) + 2 + 4 * size_of(last.result).get("head", 0)) * 1.1 * math.ceil(pairs / ranks.count())
    pictures = 4 * min(pairs, SHOWN_PAIRS) + 2
    return own * (table + pictures) + 2 * sum(validation.seconds(one.start, one.fit) for one in others)


def true_errors(
    judges: Mapping[str, Dataset], network: FlowNetwork, fit: str = "pad", binning: int = 1
) -> dict[str, float]:
    """The EPE on each set, by the heading of its column. `binning`: of the video that the network has learned from."""
    if binning > 1 and fit == "pad" and size_of(network):
        network = at_size(network, {"binning": binning})
    elif binning > 1:
        fit = {by: name for name, by in SHRINK.items()}.get(binning * SHRINK.get(fit, 1), "eighth")
    return {f"EPE, {root}": evaluate(Predictor(network, fit), one)["epe"] for root, one in judges.items()}


def columns_of(figures: Mapping[str, Figures]) -> list[Column]:
    """The table's columns, with one for each set of --judge."""
    return [*COLUMNS, *(Column(key, key, ".2f") for key in next(iter(figures.values())) if key.startswith("EPE, "))]


def table_of(figures: Mapping[str, Figures]) -> str:
    """The rows' figures as text for the terminal."""
    return tables.figure_table(["network"], [([name], one) for name, one in figures.items()], columns_of(figures))


def legend_of(figures: Mapping[str, Figures]) -> list[str]:
    """Sentences that explain the columns and rows which this table has."""
    shown = [key for key in MEANINGS if any(key in row for row in figures.values())]
    has_sizes = any("--option" in name for name in figures)
    meanings = MEANINGS if has_presets(figures) else MEANINGS | {REFERENCE: (MEANINGS[REFERENCE][0], CLASSICAL)}
    rows = [PRESET_ROWS] * has_presets(figures) + [OTHER_SIZES] * has_sizes
    return ["Lower is better.", *(line for key in shown for line in meanings[key]), *rows]


def outcome_of(figures: Mapping[str, Figures], file: Path) -> str:
    """The result's file, and how training changed its validation score. That network's scores are the table's last."""
    scores = [row[DECIDING] for row in figures.values() if DECIDING in row][-2:]
    change = f" In training, its validation score went from {scores[0]:.3f} to {scores[1]:.3f}." if scores else ""
    return f"The result is {file}.{change}"
