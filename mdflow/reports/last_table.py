"""The table that ends a training without labels. It keeps apart what the size, the head and the training gave."""

from collections.abc import Mapping
from typing import NamedTuple

from mdflow.evaluation.ratios import REFERENCE
from mdflow.evaluation.validation import Figures
from mdflow.networks.network import FlowNetwork
from mdflow.networks.sizes import at_size, in_preset, size_of
from mdflow.reports import tables
from mdflow.reports.tables import Column
from mdflow.stored.trained_for import TrainedFor
from mdflow.training.runs.history import TRUE_ERROR

DECIDING, TO_PRESET, TIME, MILLISECONDS, DIS = "deciding", "to preset", "time", "ms", "OpenCV's DIS"
SPEED = "--speed "  # how the row of an untrained preset begins
DIGITS = ".3f"  # of every error, in the tables and in the sentences that quote them
COLUMNS = (
    Column(DECIDING, "validation", DIGITS),
    Column(REFERENCE, "EPE to reference", DIGITS),
    Column(TIME, "time, DIS = 1", ".1f"),
    Column("score", "label-free score", ".3f"),
)
ON_MOVING = Column("moving", "EPE to reference on small moving things", ".3f")  # only the report has room for it
MEANINGS = {
    REFERENCE: (
        "EPE to reference is the distance in pixels from an estimate of the flow on held-out pairs, not a true error.",
        "That estimate is the median of pseudo-labels and of two flows by LadderFlow, or a better student's own flow.",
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


def columns_of(figures: Mapping[str, Figures]) -> list[Column]:
    """The table's columns, with one for each set of --judge."""
    judged = dict.fromkeys(key for row in figures.values() for key in row if key.startswith(TRUE_ERROR))
    return [*COLUMNS, *(Column(key, key, DIGITS) for key in judged)]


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
