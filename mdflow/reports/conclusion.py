"""The sentence that opens a run's report: whether training gained, and what to use."""

from collections.abc import Mapping
from pathlib import Path
from statistics import fmean
from typing import NamedTuple

from mdflow.evaluation.ratios import GAIN, LOSS, REFERENCE, ratio_of
from mdflow.evaluation.validation import Figures
from mdflow.inference.presets import DEFAULT
from mdflow.reports.last_table import DECIDING, DIGITS, DIS, SPEED, TO_PRESET, has_presets
from mdflow.system.text import quoted
from mdflow.training.runs.history import TRUE_ERROR

LITTLE = 0.05  # pixels: a smaller gain is called little, however large a share it is
ROAD_MISSED = "The road was not learned"  # how the remark on that begins
PREDICT = "mdflow predict VIDEO {}-o flow"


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
    code: str = ""
    """The name of the user's own network, which a command has to give beside the file."""

    def command(self, file: Path | str | None = None) -> str:
        """The command that runs a file of this network, by default the result."""
        network = f"--network {quoted(self.code)} " if self.code else ""
        return PREDICT.format(f"{network}--checkpoint {quoted(file or self.file)} ")

    @property
    def preset_command(self) -> str:
        """The command that runs the untrained preset."""
        return PREDICT.format("" if self.speed == DEFAULT else f"{SPEED}{self.speed} ")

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
    """One sentence with the command to use, and a second one if that does not run the result."""
    sentence, command = first_sentence(figures, ending), ending.command()
    return sentence if command in sentence else f"{sentence} The result is {ending.file} ({command})."


def first_sentence(figures: Mapping[str, Figures], ending: Ending) -> str:
    """It goes by the true error where the run was given ground truth, and otherwise by validation."""
    preset = f"use {ending.preset} ({ending.preset_command})"
    if ending.finds_no_motion:
        remedy = preset if has_presets(figures) else "train for longer"
        return f"Training gained nothing of use: the result is not clearly better than zero flow; {remedy}."
    if ending.misses_road:
        return (
            f"{ROAD_MISSED}, so do not trust {ending.file} on the ground ({ending.command()}): look at the completed "
            "pseudo-labels below, and if they are right, train for longer."
        )
    start, result = (figures[name] for name in start_and_result(figures))
    if ending.is_unchanged:
        what = "Training was rolled back, since validation found no clear gain in this run"
        what = what if ending.was_refused else "Nothing was gained in this run"
        use = preset if ending.from_default and not true_errors(result) else advice(figures, ending, 1)
        return f"{what}: the network has the weights that it started with; {use}."
    if true_errors(result):
        ratio = ratio_of(true_error(result), true_error(start))
        return f"{by_ground_truth(start, result, ending)}; {advice(figures, ending, ratio)}."
    if DECIDING in result:
        ratio = ratio_of(result[DECIDING], start[DECIDING])
        return f"{by_validation(start, result, ending, has_presets(figures))}; {advice(figures, ending, ratio)}."
    return (
        "This run had no validation, so it is not known whether training gained; look at the flow of "
        f"{ending.file} before you use it ({ending.command()})."
    )


def by_ground_truth(start: Figures, result: Figures, ending: Ending) -> str:
    """What training did to the true error, and whether validation says otherwise."""
    before, after = true_error(start), true_error(result)
    changes = [f"on {key.removeprefix(TRUE_ERROR)} {change(start, result, key)} px" for key in true_errors(result)]
    text = f"{verdict(before, after, GAIN, 'did harm', 'gained little')}: the true error {' and '.join(changes)}"
    if DECIDING not in result:
        return text
    seen, score = ratio_of(result[DECIDING], start[DECIDING]), f"its score {change(start, result, DECIDING)}"
    if seen < ending.gain and not ratio_of(after, before) < GAIN:
        return f"{text}, but validation disagrees and saw a gain ({score}), and {ending.file} has the changed weights"
    if not seen < LOSS and ratio_of(after, before) < GAIN:
        return f"{text}, but validation disagrees and saw a loss ({score})"
    return text


def by_validation(start: Figures, result: Figures, ending: Ending, has_shipped: bool) -> str:
    """What training did to the validation score, and whether the EPE to reference says otherwise."""
    before, after = start[DECIDING], result[DECIDING]
    # So small a fall of the score can come with a rise of the true error.
    what = verdict(before, after, ending.gain, "seems to have done harm", "changed little")
    by = "which is not the true error" + ("" if has_shipped else " and rests on DIS's flow")
    text = f"{what}: the validation score, {by}, {change(start, result, DECIDING)}"
    if (after - before) * (result[REFERENCE] - start[REFERENCE]) < 0:
        return f"{text}, although the EPE to reference {change(start, result, REFERENCE)} px"
    return text


def verdict(before: float, after: float, gain: float, harm: str, little: str) -> str:
    """What the change of an error says of a training, which has gained below the share `gain` of the first error."""
    if (ratio := ratio_of(after, before)) < gain:
        return "Training gained" if before - after >= LITTLE else f"Training {little}"
    return "Training brought no clear gain" if ratio < LOSS else f"Training {harm}"


def change(start: Figures, result: Figures, key: str) -> str:
    """How a figure has changed, with the digits of the tables."""
    return f"went from {start[key]:{DIGITS}} to {result[key]:{DIGITS}}"


def true_errors(row: Figures) -> dict[str, float]:
    """A row's EPE on each set with ground truth, by the heading of its column."""
    return {key: value for key, value in row.items() if key.startswith(TRUE_ERROR)}


def true_error(row: Figures) -> float:
    """A row's mean EPE over those sets."""
    return fmean(true_errors(row).values())


def advice(figures: Mapping[str, Figures], ending: Ending, ratio: float) -> str:
    """The one thing to use, with its command. `ratio` is the result's figure as a share of the start's.

    The result has to be clearly ahead of the untrained preset, which has seen more kinds of video.
    """
    result, file = figures[start_and_result(figures)[1]], Path(ending.file)
    if sets := true_errors(result).keys():
        ways = {
            SPEED + ending.speed: (ending.preset, ending.preset_command),
            DIS: (DIS, PREDICT.format("--network dis ")),
        }
        rivals = {row: true_error(figures[row]) for row in ways if true_errors(figures.get(row, {})).keys() == sets}
        best = min(rivals, key=rivals.__getitem__, default=None)
        if best and not ratio_of(true_error(result), rivals[best]) < GAIN:
            errors = " and ".join(format(error, DIGITS) for error in true_errors(figures[best]).values())
            return f"use {ways[best][0]}, whose true error is {errors} px ({ways[best][1]})"
    elif TO_PRESET in result and not result[TO_PRESET] < ending.gain:
        return f"use {ending.preset}, since the result is not clearly better than it ({ending.preset_command})"
    if ratio < LOSS:
        return f"use {ending.file} ({ending.command()})"
    if ending.from_default:
        return f"use {ending.preset} ({ending.preset_command})"
    return (
        f"use the weights that it started from ({ending.command(file.parent / 'checkpoints' / f'start_{file.name}')})"
    )
