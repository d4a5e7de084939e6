"""The report's tables: each preset with and without training, and what each turn changed."""

from collections.abc import Container, Mapping, Sequence
from typing import NamedTuple

from mdflow.evaluation.ratios import REFERENCE
from mdflow.evaluation.validation import Figures
from mdflow.inference.presets import PRESETS
from mdflow.reports import page, sections
from mdflow.reports.conclusion import start_and_result, true_errors
from mdflow.reports.last_table import CLASSICAL, DECIDING, DIS, MEANINGS, MILLISECONDS, SPEED, columns_of, has_presets
from mdflow.reports.tables import Column
from mdflow.training.runs.history import TRUE_ERROR

BRIEFLY = {
    DECIDING: "Validation is the label-free score by which the run compares a network before and after its turn.",
    REFERENCE: MEANINGS[REFERENCE][0],
    "score": MEANINGS["score"][0],
}
ON_TRUTH = "The EPE on a named set is the true error in pixels."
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


def preset_table(figures: Mapping[str, Figures], speed: str, is_changed: bool = True) -> list[str]:
    """The error and the time of DIS, and of each preset without and with the result that was trained for `speed`.

    A result that `is_changed` by nothing has no rows of its own. The start has one, unless it is the untrained preset.
    """
    start, result = start_and_result(figures)
    errors = [one for one in columns_of(figures) if one.key in (DECIDING, REFERENCE) or one.key.startswith(TRUE_ERROR)]
    errors = [one for one in errors if is_changed or one.key != DECIDING]
    rows, marked = {DIS: figures[DIS]} if DIS in figures else {}, ""
    for one in PRESETS:
        rows[name := f"{one}, untrained"] = figures[SPEED + one]
        if one == speed and have_same_errors(rows[name], figures[start], errors):
            rows[name] = {**figures[start], **rows[name]}
        elif one == speed:
            rows[name := f"{one}, with the starting weights"] = figures[start]
        if is_changed:
            rows[name := f"{one}, trained"] = figures[result if one == speed else f"{result}, {SPEED}{one}"]
        marked = name if one == speed else marked
    table = sections.figure_table(rows, [*errors, Column(MILLISECONDS, "ms a pair", ".0f")], list(rows).index(marked))
    meanings = [BRIEFLY[one.key] for one in errors if one.key in BRIEFLY] + [ON_TRUTH] * bool(
        true_errors(figures[result])
    )
    runs = "The result runs as the marked row, unless you give it another preset by --speed."
    return [table, page.note(" ".join(["Lower is better.", *meanings, runs]))]


def have_same_errors(one: Figures, other: Figures, columns: Sequence[Column]) -> bool:
    """Whether two rows read alike in those of the columns that both have."""
    shared = [column for column in columns if column.key in one and column.key in other]
    return all(format(one[key], form) == format(other[key], form) for key, _, form in shared)


def gain_rows(
    figures: Mapping[str, Figures], supervision: Supervision, unchanged: Container[str] = ()
) -> dict[str, tuple[str, str]]:
    """For each row of the table, the name of its figures and its supervised parts; the result is the last.

    The roles that are `unchanged` have the weights that they started with.
    """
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
        if other in unchanged:
            rows[f"the {other}, with its starting weights"] = first, supervision.parts(other)
        else:
            rows[f"the {other} before its turn"] = first, supervision.parts(other)
            rows[f"the {other} after its turn"] = last, supervision.parts(other, is_trained=True)
    if role in unchanged:
        return rows | {"the result, with the starting weights": (result, supervision.parts(role, has_head))}
    name = f"the result, after the {role}'s turn" if others else "the result"
    return rows | {name: (result, supervision.parts(role, has_head, is_trained=True))}


def gain_table(figures: Mapping[str, Figures], supervision: Supervision, unchanged: Container[str] = ()) -> list[str]:
    """The table, and what its columns mean."""
    rows = gain_rows(figures, supervision, unchanged)
    result = figures[start_and_result(figures)[1]]
    meanings = [meaning for key, meaning in BRIEFLY.items() if key in result]
    if REFERENCE in result and not has_presets(figures):
        meanings.append(CLASSICAL)
    if true_errors(result):
        meanings.append(ON_TRUTH)
    if any(name.startswith("student") and "--fit" in name for name, _ in rows.values()):
        meanings.append(HALVED)
    shown = {title: figures[name] for title, (name, _) in rows.items()}
    parts = {"supervised parts": [text for _, text in rows.values()]}
    table = sections.figure_table(shown, columns_of(figures), len(rows) - 1, parts)
    return [table, page.note(" ".join(["Lower is better.", *meanings, SUPERVISED]))]
