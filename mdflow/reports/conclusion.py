"""The sentence that opens a run's report: whether training gained, and what to use."""

from collections.abc import Mapping
from typing import NamedTuple

from mdflow.evaluation.reference import GAIN, LOSS, REFERENCE, ratio_of
from mdflow.evaluation.validation import Figures
from mdflow.reports.last_table import DECIDING, DIS, FAST

TRUE_ERROR = "EPE, "  # how the column of a set with ground truth begins
LITTLE = 0.05  # pixels: a smaller gain is called little, however large a share it is
ROAD_MISSED = "The road was not learned"  # how the remark on that begins
RIVALS = {FAST: "the preset fast", DIS: "OpenCV's DIS"}


class Ending(NamedTuple):
    """What the figures do not tell of a run's result."""

    file: str
    is_unchanged: bool = False
    """It has the weights that it started with."""
    was_refused: bool = False
    """Validation has refused trained weights of this network."""
    finds_no_motion: bool = False
    """It is not clearly better than zero flow."""
    misses_road: bool = False
    """Its flow on the ground is far from the fitted plane's."""


def start_and_result(figures: Mapping[str, Figures]) -> tuple[str, str]:
    """The names of the last table's rows of the network to deploy, before and after training, at the same size."""
    *_, start, result = (name for name in figures if "--option" not in name)
    return start, result


def conclusion(figures: Mapping[str, Figures], ending: Ending) -> str:
    """One sentence. It goes by the true error where the run was given ground truth, and otherwise by validation."""
    if ending.finds_no_motion:
        return "Training gained nothing of use: the result is not clearly better than zero flow, so use a preset."
    if ending.misses_road:
        return (
            f"{ROAD_MISSED}, so do not trust {ending.file} on the ground: look at the completed pseudo-labels "
            "below, and if they are right, train for longer."
        )
    start, result = (figures[name] for name in start_and_result(figures))
    sets = [key.removeprefix(TRUE_ERROR) for key in result if key.startswith(TRUE_ERROR)]
    if ending.is_unchanged:
        what = "Training was taken back, since validation found no gain" if ending.was_refused else "Nothing was gained"
        return f"{what}: the network has the weights that it started with{advice(figures, ending.file, 1)}."
    if sets:
        before, after, unit = true_error(start), true_error(result), " px"
        figure = f"the true error on {sets[0]}" if len(sets) == 1 else f"the mean true error on {len(sets)} sets"
    elif DECIDING in result:
        before, after, unit = start[DECIDING], result[DECIDING], ""
        by = "which is not the true error" + ("" if FAST in figures else " and rests on DIS's flow")
        figure = f"the validation score, {by},"
    else:
        return (
            "This run had no validation, so it is not known whether training gained; look at the flow before you use "
            f"{ending.file}."
        )
    if (ratio := ratio_of(after, before)) < GAIN:
        what = "Training gained" if before - after >= LITTLE else "Training gained little"
    elif ratio < LOSS:
        what = "Training brought no clear gain"
    else:
        what = "Training did harm" if sets else "Training seems to have done harm"
    return f"{what}: {figure} went from {before:.2f} to {after:.2f}{unit}{advice(figures, ending.file, ratio)}."


def true_error(row: Figures) -> float:
    """A row's mean EPE over the sets with ground truth."""
    errors = [value for key, value in row.items() if key.startswith(TRUE_ERROR)]
    return sum(errors) / len(errors)


def advice(figures: Mapping[str, Figures], file: str, ratio: float) -> str:
    """The end of the sentence, which says what to use. `ratio` is the result's figure as a share of the start's.

    The reference flow favours the methods that it is made of, so without ground truth those never count as better.
    """
    start, result = (figures[name] for name in start_and_result(figures))
    is_harmed, has_truth = not ratio < LOSS, any(key.startswith(TRUE_ERROR) for key in result)
    rivals = {title: true_error(figures[name]) for name, title in RIVALS.items() if has_truth and name in figures}
    if rivals and min(rivals.values()) < min(own := true_error(result), true_error(start) if is_harmed else own):
        best = min(rivals, key=rivals.__getitem__)
        return f"; use {best}, whose true error is lower, at {rivals[best]:.2f} px"
    if is_harmed:
        return "; use the weights that it started from, or a preset"
    if not has_truth and {DIS, FAST} <= figures.keys() and figures[DIS][REFERENCE] < result[REFERENCE]:
        return "; use a preset, since even DIS is nearer to the reference flow"
    if not ratio < GAIN:
        return f"; use {file} or a preset, which needs no training"
    if has_truth or (FAST in figures and result[REFERENCE] < figures[FAST][REFERENCE]):
        return f"; use {file}"
    return f"; use {file}, though validation cannot tell whether it beats a preset"
