"""The sentence that opens a run's report: whether training gained, and what to use."""

from collections.abc import Mapping
from typing import NamedTuple

from mdflow.evaluation.ratios import GAIN, LOSS, ratio_of
from mdflow.evaluation.validation import Figures
from mdflow.inference.presets import DEFAULT
from mdflow.reports.last_table import DECIDING, DIS, SPEED, TO_PRESET, has_presets

TRUE_ERROR = "EPE, "  # how the column of a set with ground truth begins
LITTLE = 0.05  # pixels: a smaller gain is called little, however large a share it is
ROAD_MISSED = "The road was not learned"  # how the remark on that begins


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
    speed: str = DEFAULT
    """The preset with which it is compared."""
    from_default: bool = False
    """It has started from that preset's weights."""

    @property
    def preset(self) -> str:
        """The untrained preset, for people."""
        return "the default preset" if self.speed == DEFAULT else f"the untrained preset {self.speed}"

    @property
    def gain(self) -> float:
        """The share of the start's validation score below which the result has gained.

        A preset keeps the mean of start and trained weights only after a clear gain, of which the mean shows a part.
        """
        return 1 if self.from_default and self.was_refused else GAIN


def start_and_result(figures: Mapping[str, Figures]) -> tuple[str, str]:
    """The names of the last table's rows of the network to deploy, before and after training, at the same size."""
    *_, start, result = (name for name in figures if "--option" not in name and SPEED not in name)
    return start, result


def conclusion(figures: Mapping[str, Figures], ending: Ending) -> str:
    """One sentence. It goes by the true error where the run was given ground truth, and otherwise by validation."""
    if ending.finds_no_motion:
        remedy = f"use {ending.preset}" if has_presets(figures) else "train for longer"
        return f"Training gained nothing of use: the result is not clearly better than zero flow; {remedy}."
    if ending.misses_road:
        return (
            f"{ROAD_MISSED}, so do not trust {ending.file} on the ground: look at the completed pseudo-labels "
            "below, and if they are right, train for longer."
        )
    start, result = (figures[name] for name in start_and_result(figures))
    sets = [key.removeprefix(TRUE_ERROR) for key in result if key.startswith(TRUE_ERROR)]
    if ending.is_unchanged and ending.from_default:
        return f"Training brought no clear gain, so this video needs no training; use {ending.preset}."
    if ending.is_unchanged:
        what = "Training was taken back, since validation found no gain" if ending.was_refused else "Nothing was gained"
        return f"{what}: the network has the weights that it started with{advice(figures, ending, 1)}."
    if sets:
        before, after, unit = true_error(start), true_error(result), " px"
        figure = f"the true error on {sets[0]}" if len(sets) == 1 else f"the mean true error on {len(sets)} sets"
    elif DECIDING in result:
        before, after, unit = start[DECIDING], result[DECIDING], ""
        by = "which is not the true error" + ("" if has_presets(figures) else " and rests on DIS's flow")
        figure = f"the validation score, {by},"
    else:
        return (
            "This run had no validation, so it is not known whether training gained; look at the flow before you use "
            f"{ending.file}."
        )
    if (ratio := ratio_of(after, before)) < (GAIN if sets else ending.gain):
        what = "Training gained" if before - after >= LITTLE else "Training gained little"
    elif ratio < LOSS:
        what = "Training brought no clear gain"
    else:
        what = "Training did harm" if sets else "Training seems to have done harm"
    return f"{what}: {figure} went from {before:.2f} to {after:.2f}{unit}{advice(figures, ending, ratio)}."


def true_error(row: Figures) -> float:
    """A row's mean EPE over the sets with ground truth."""
    errors = [value for key, value in row.items() if key.startswith(TRUE_ERROR)]
    return sum(errors) / len(errors)


def advice(figures: Mapping[str, Figures], ending: Ending, ratio: float) -> str:
    """The end of the sentence, which names one thing to use. `ratio` is the result's figure as a share of the start's.

    The result has to be clearly ahead of the untrained preset, which has seen more kinds of video.
    """
    result, preset = figures[start_and_result(figures)[1]], figures.get(SPEED + ending.speed)
    if any(key.startswith(TRUE_ERROR) for key in result):
        rivals = {ending.preset: true_error(preset)} if preset else {}
        rivals |= {DIS: true_error(figures[DIS])} if DIS in figures else {}
        best = min(rivals, key=rivals.__getitem__, default=None)
        if best and not ratio_of(true_error(result), rivals[best]) < GAIN:
            return f"; use {best}, whose true error is {rivals[best]:.2f} px"
    elif TO_PRESET in result and not result[TO_PRESET] < ending.gain:
        return f"; use {ending.preset}, since the result is not clearly better than it"
    return f"; use {ending.file}" if ratio < LOSS else "; use the weights that it started from"
