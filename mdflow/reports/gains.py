"""The report's tables: each preset with and without training, and where the gain came from."""

from collections.abc import Mapping
from typing import NamedTuple

from mdflow.evaluation.ratios import REFERENCE
from mdflow.evaluation.validation import Figures
from mdflow.inference.presets import PRESETS
from mdflow.reports import page, sections
from mdflow.reports.conclusion import TRUE_ERROR, start_and_result
from mdflow.reports.last_table import CLASSICAL, DECIDING, DIS, MEANINGS, MILLISECONDS, SPEED, columns_of, has_presets
from mdflow.reports.tables import Column

BRIEFLY = {
    DECIDING: "Validation is the label-free score by which the run compares a network before and after its turn.",
    REFERENCE: MEANINGS[REFERENCE][0],
    "score": MEANINGS["score"][0],
}
SUPERVISED = "The last column names the parts of each row that have learned from ground truth, in mdflow or elsewhere."
HALVED = "The student is measured on fewer and smaller frames, as it makes its pseudo-labels."
SHIPPED_HEAD = "with the shipped head"  # how the name of such a row ends


class Supervision(NamedTuple):
    """What of a run has learned from ground truth.

    `starts`: for each role, whether its starting weights have; None if their file does not say.
    `refiner`: whether pseudo-labels went through it.
    """

    starts: Mapping[str, bool | None]
    refiner: bool = False

    def parts(self, role: str, head: bool = False, is_trained: bool = False) -> str:
        """The supervised parts of a role's network, as the text of a cell."""
        start = {True: ["the starting weights"], False: [], None: ["perhaps the starting weights"]}[self.starts[role]]
        taught = is_trained and any(self.starts[other] for other in self.starts if other != role)
        added = ["the head"] * head + ["the other network's start"] * taught
        return ", ".join(start + added + ["the refiner of the pseudo-labels"] * (is_trained and self.refiner)) or "none"


def preset_table(figures: Mapping[str, Figures], speed: str) -> list[str]:
    """The error and the time of DIS, and of each preset without and with the result that was trained for `speed`."""
    result = start_and_result(figures)[1]
    rows = {DIS: figures[DIS]} if DIS in figures else {}
    for one in PRESETS:
        rows[f"{one}, untrained"] = figures[SPEED + one]
        rows[f"{one}, trained"] = figures[result if one == speed else f"{result}, {SPEED}{one}"]
    errors = [column for column in columns_of(figures) if column.key == REFERENCE or column.key.startswith(TRUE_ERROR)]
    columns, marked = [*errors, Column(MILLISECONDS, "ms a pair", ".0f")], list(rows).index(f"{speed}, trained")
    note = f"{BRIEFLY[REFERENCE]} The result runs in the marked preset, unless you give it another by --speed."
    return [sections.figure_table(rows, columns, marked), page.note(note)]


def gain_rows(figures: Mapping[str, Figures], supervision: Supervision) -> dict[str, tuple[str, str]]:
    """For each row of the table, the name of its figures and its supervised parts; the result is the last."""
    *others, role = supervision.starts
    before, result = start_and_result(figures)
    start = next(name for name in figures if name.startswith(("start", f"{role} at the start")))
    has_head = before.endswith(SHIPPED_HEAD)
    rows = {DIS: (DIS, "none")} if DIS in figures else {}
    rows["the start"] = start, supervision.parts(role)
    if before != start:
        added = "the chosen input scale" + (f", {before.rpartition(', ')[2]}" if before.endswith("head") else "")
        rows[f"the start at {added}"] = before, supervision.parts(role, has_head)
    for other in others:
        first, last = (name for name in figures if name.startswith(other))
        rows[f"the {other} before its turn"] = first, supervision.parts(other)
        rows[f"the {other} after its turn"] = last, supervision.parts(other, is_trained=True)
    name = f"the result, after the {role}'s turn" if others else "the result"
    return rows | {name: (result, supervision.parts(role, has_head, is_trained=True))}


def gain_table(figures: Mapping[str, Figures], supervision: Supervision) -> list[str]:
    """The table, and what its columns mean."""
    rows = gain_rows(figures, supervision)
    result = figures[start_and_result(figures)[1]]
    meanings = [meaning for key, meaning in BRIEFLY.items() if key in result]
    if REFERENCE in result and not has_presets(figures):
        meanings.append(CLASSICAL)
    if any(key.startswith(TRUE_ERROR) for key in result):
        meanings.append("The EPE on a named set is the true error in pixels.")
    if any(name.startswith("student") and "--fit" in name for name, _ in rows.values()):
        meanings.append(HALVED)
    shown = {title: figures[name] for title, (name, _) in rows.items()}
    parts = {"supervised parts": [text for _, text in rows.values()]}
    table = sections.figure_table(shown, columns_of(figures), len(rows) - 1, parts)
    return [table, page.note(" ".join(["Lower is better.", *meanings, SUPERVISED]))]
