"""The sentence that opens a run's report is true however the run has ended."""

import pytest

from mdflow.reports.conclusion import Ending, conclusion
from mdflow.reports.last_table import DIS, FAST

FILE = Ending("run/teacher.safetensors")
START = "teacher at the start, with the shipped head"


def figures(before, after, fast=0.1, dis=9.0):
    """A last table, in which neither the student, the head nor another size must be taken for the training."""
    rows = {"student at the start": 7, "student": 1, "teacher at the start": 8, START: before, "teacher": after}
    return {
        DIS: {"reference": dis},
        FAST: {"reference": fast},
        **{name: {"reference": value, "deciding": value} for name, value in rows.items()},
        "teacher, --option shrink=2": {"reference": 0.01},
    }


def with_truth(table, before, after, fast=9.0, dis=9.0, name="test"):
    errors = {START: before, "teacher": after, FAST: fast, DIS: dis}
    return {row: found | {f"EPE, {name}": errors.get(row, 0.01)} for row, found in table.items()}


@pytest.mark.parametrize(
    ("table", "opening", "end"),
    [
        (figures(4, 2, fast=3), "Training gained: ", "from 4.00 to 2.00; use run/teacher.safetensors."),
        (figures(4, 2), "Training gained: ", "though validation cannot tell whether it beats a preset."),
        (figures(4, 2, dis=1), "Training gained: ", "use a preset, since even DIS is nearer to the reference flow."),
        (figures(0.3, 0.27), "Training gained little: ", "whether it beats a preset."),
        (figures(4, 3.9), "Training brought no clear gain: ", "or a preset, which needs no training."),
        (figures(0, 0), "Training brought no clear gain: ", "or a preset, which needs no training."),
        (figures(4, 5), "Training seems to have done harm: ", "use the weights that it started from, or a preset."),
        (figures(4, float("nan")), "Training seems to have done harm: ", "it started from, or a preset."),
    ],
)
def test_without_ground_truth_it_goes_by_validation_and_says_so(table, opening, end):
    sentence = conclusion(table, FILE)
    assert sentence.startswith(f"{opening}the validation score, which is not the true error,")
    assert sentence.endswith(end) and sentence.count("true error") == 1


def test_ground_truth_overrules_validation():
    harmed, gained = with_truth(figures(4, 2), 1, 2), with_truth(figures(2, 4), 2, 1)
    assert conclusion(harmed, FILE).startswith("Training did harm: the true error on test went from 1.00 to 2.00 px")
    assert conclusion(gained, FILE).endswith("from 2.00 to 1.00 px; use run/teacher.safetensors.")
    assert "mean true error on 2 sets went from 3.00 to 2.00" in conclusion(with_truth(gained, 4, 3, name="b"), FILE)


def test_a_method_with_less_true_error_is_the_one_to_use():
    def said(*errors, **rivals):
        return conclusion(with_truth(figures(4, 2), *errors, **rivals), FILE)

    assert said(2, 1, fast=0.5, dis=0.7).endswith("use the preset fast, whose true error is lower, at 0.50 px.")
    assert "use OpenCV's DIS" in said(2, 1, dis=0.7)
    assert "use the weights that it started from" in said(1, 3, fast=2)


def test_unchanged_weights_are_taken_back_only_if_trained_ones_were_refused():
    left_out = FILE._replace(is_unchanged=True)
    assert conclusion(figures(4, 4), left_out).startswith("Nothing was gained: the network has the weights that it")
    assert conclusion(figures(4, 4), left_out._replace(was_refused=True)).startswith("Training was taken back")
    assert "taken back" not in conclusion(figures(4, 3.9), FILE._replace(was_refused=True))


def test_the_label_free_score_alone_proves_no_gain():
    sentence = conclusion({"teacher at the start": {"score": 30}, "teacher": {"score": 9}}, FILE)
    assert "no validation, so it is not known whether training gained" in sentence


def test_a_reference_made_of_dis_does_not_speak_for_dis():
    table = {name: row for name, row in figures(4, 2, dis=0.1).items() if name != FAST}
    assert "rests on DIS's flow" in conclusion(table, FILE) and "use run/teacher.safetensors" in conclusion(table, FILE)


def test_a_result_like_zero_flow_is_no_gain():
    assert conclusion(figures(9, 4), FILE._replace(finds_no_motion=True)).startswith("Training gained nothing of use")
