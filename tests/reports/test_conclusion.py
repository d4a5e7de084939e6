"""The sentence that opens a run's report is true however the run has ended."""

import pytest

from mdflow.reports.conclusion import Ending, conclusion
from mdflow.reports.last_table import DIS, TO_PRESET

FILE = Ending("run/teacher.safetensors")
START, PRESET = "teacher at the start, with the shipped head", "--speed balanced"


def figures(before, after, to_preset=0.5):
    """A last table, in which neither the student, the head, a size nor a preset must be taken for the training."""
    rows = {"student at the start": 7, "student": 1, "teacher at the start": 8, START: before, "teacher": after}
    table = {name: {"reference": value, "deciding": value} for name, value in rows.items()}
    table["teacher"][TO_PRESET] = to_preset
    others = {"teacher, --option shrink=2": {"reference": 0.01}, "teacher, --speed best": {"reference": 0.01}}
    return {DIS: {"reference": 9.0}, PRESET: {"reference": 0.1}, **table, **others}


def with_truth(table, before, after, preset=9.0, dis=9.0, name="test"):
    errors = {START: before, "teacher": after, PRESET: preset, DIS: dis}
    return {row: found | {f"EPE, {name}": errors.get(row, 0.01)} for row, found in table.items()}


BEHIND = "use the default preset, since the result is not clearly better than it."


@pytest.mark.parametrize(
    ("table", "opening", "end"),
    [
        (figures(4, 2), "Training gained: ", "from 4.00 to 2.00; use run/teacher.safetensors."),
        (figures(4, 2, to_preset=2), "Training gained: ", BEHIND),
        (figures(4, 2, to_preset=0.98), "Training gained: ", BEHIND),
        (figures(0.3, 0.27), "Training gained little: ", "use run/teacher.safetensors."),
        (figures(4, 3.9), "Training brought no clear gain: ", "use run/teacher.safetensors."),
        (figures(0, 0, to_preset=1), "Training brought no clear gain: ", BEHIND),
        (figures(4, 5), "Training seems to have done harm: ", "use the weights that it started from."),
        (figures(4, float("nan"), float("nan")), "Training seems to have done harm: ", BEHIND),
    ],
)
def test_without_ground_truth_it_goes_by_validation_and_says_so(table, opening, end):
    sentence = conclusion(table, FILE)
    assert sentence.startswith(f"{opening}the validation score, which is not the true error,")
    assert sentence.endswith(end) and sentence.count("true error") == sentence.count("use ") == 1


def test_a_run_from_the_default_that_gained_nothing_says_that_the_video_needs_no_training():
    ending = FILE._replace(is_unchanged=True, was_refused=True, from_default=True)
    assert conclusion(figures(4, 4), ending).endswith("this video needs no training; use the default preset.")
    assert conclusion(figures(4, 4), ending._replace(speed="fast")).endswith("use the untrained preset fast.")


def test_a_mean_that_a_preset_has_kept_counts_as_a_gain_however_little_of_it_validation_sees():
    table, kept = figures(4, 3.9, to_preset=0.975), FILE._replace(was_refused=True, from_default=True)
    assert conclusion(table, kept).startswith("Training gained") and conclusion(table, kept).endswith(f"{FILE.file}.")
    assert conclusion(table, kept._replace(was_refused=False)).endswith(BEHIND)


def test_ground_truth_overrules_validation():
    harmed, gained = with_truth(figures(4, 2), 1, 2), with_truth(figures(2, 4), 2, 1)
    assert conclusion(harmed, FILE).startswith("Training did harm: the true error on test went from 1.00 to 2.00 px")
    assert conclusion(gained, FILE).endswith("from 2.00 to 1.00 px; use run/teacher.safetensors.")
    assert "mean true error on 2 sets went from 3.00 to 2.00" in conclusion(with_truth(gained, 4, 3, name="b"), FILE)


def test_a_method_with_less_true_error_is_the_one_to_use():
    def said(*errors, **rivals):
        return conclusion(with_truth(figures(4, 2), *errors, **rivals), FILE)

    assert said(2, 1, preset=0.5, dis=0.7).endswith("use the default preset, whose true error is 0.50 px.")
    assert "use OpenCV's DIS" in said(2, 1, dis=0.7)
    assert "use the weights that it started from" in said(1, 3, preset=4)


def test_unchanged_weights_are_taken_back_only_if_trained_ones_were_refused():
    left_out = FILE._replace(is_unchanged=True)
    assert conclusion(figures(4, 4), left_out).startswith("Nothing was gained: the network has the weights that it")
    assert conclusion(figures(4, 4), left_out._replace(was_refused=True)).startswith("Training was taken back")
    assert "taken back" not in conclusion(figures(4, 3.9), FILE._replace(was_refused=True))


def test_the_label_free_score_alone_proves_no_gain():
    sentence = conclusion({"teacher at the start": {"score": 30}, "teacher": {"score": 9}}, FILE)
    assert "no validation, so it is not known whether training gained" in sentence


def test_a_reference_made_of_dis_does_not_speak_for_dis():
    table = {name: row for name, row in figures(4, 2).items() if name != PRESET} | {DIS: {"reference": 0.1}}
    del table["teacher"][TO_PRESET]
    assert "rests on DIS's flow" in conclusion(table, FILE) and "use run/teacher.safetensors" in conclusion(table, FILE)


def test_a_result_like_zero_flow_is_no_gain():
    assert conclusion(figures(9, 4), FILE._replace(finds_no_motion=True)).startswith("Training gained nothing of use")
