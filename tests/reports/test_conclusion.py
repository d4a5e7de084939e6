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


RESULT = "run/teacher.safetensors (mdflow predict VIDEO --checkpoint run/teacher.safetensors -o flow)."
DEFAULT = f"(mdflow predict VIDEO -o flow). The result is {RESULT}"
BEHIND = f"use the default preset, since the result is not clearly better than it {DEFAULT}"
EARLIER = "started from (mdflow predict VIDEO --checkpoint run/checkpoints/start_teacher.safetensors -o flow)."


@pytest.mark.parametrize(
    ("table", "opening", "end"),
    [
        (figures(4, 2), "Training gained: ", f"from 4.000 to 2.000; use {RESULT}"),
        (figures(4, 2, to_preset=2), "Training gained: ", BEHIND),
        (figures(4, 2, to_preset=0.98), "Training gained: ", BEHIND),
        (figures(0.3, 0.27), "Training changed little: ", f"use {RESULT}"),
        (figures(4, 3.9), "Training brought no clear gain: ", f"use {RESULT}"),
        (figures(0, 0, to_preset=1), "Training brought no clear gain: ", BEHIND),
        (figures(4, 5), "Training seems to have done harm: ", f"{EARLIER} The result is {RESULT}"),
        (figures(4, float("nan"), float("nan")), "Training seems to have done harm: ", BEHIND),
    ],
)
def test_without_ground_truth_it_goes_by_validation_and_says_so(table, opening, end):
    sentence = conclusion(table, FILE)
    assert sentence.startswith(f"{opening}the validation score, which is not the true error,")
    assert sentence.endswith(end) and sentence.count("true error") == sentence.count("use ") == 1


def test_a_run_from_the_default_that_gained_nothing_speaks_only_of_this_run():
    ending = FILE._replace(is_unchanged=True, was_refused=True, from_default=True)
    assert conclusion(figures(4, 4), ending) == (
        "Training was rolled back, since validation found no clear gain in this run: the network has the weights that "
        f"it started with; use the default preset {DEFAULT}"
    )
    fast = conclusion(figures(4, 4), ending._replace(speed="fast"))
    assert "use the untrained preset fast (mdflow predict VIDEO --speed fast -o flow)." in fast


def test_a_mean_that_a_preset_has_kept_counts_as_a_gain_however_little_of_it_validation_sees():
    table, kept = figures(4, 3.9, to_preset=0.975), FILE._replace(was_refused=True, from_default=True)
    assert conclusion(table, kept).startswith("Training gained") and conclusion(table, kept).endswith(f"use {RESULT}")
    assert conclusion(table, kept._replace(was_refused=False)).endswith(BEHIND)


def test_ground_truth_overrules_validation():
    harmed, gained = with_truth(figures(4, 2), 1, 2), with_truth(figures(2, 4), 2, 1)
    assert conclusion(harmed, FILE).startswith("Training did harm: the true error on test went from 1.000 to 2.000 px")
    assert "from 2.000 to 1.000 px" in conclusion(gained, FILE) and conclusion(gained, FILE).endswith(f"use {RESULT}")
    assert "1.000 px and on b went from 4.000 to 3.000 px" in conclusion(with_truth(gained, 4, 3, name="b"), FILE)


@pytest.mark.parametrize("after", [1, 1.01, 2])
def test_it_says_where_validation_saw_a_gain_that_ground_truth_does_not_show(after):
    sentence = conclusion(with_truth(figures(4, 3), 1, after, preset=1), FILE)
    assert "validation disagrees and saw a gain (its score went from 4.000 to 3.000)" in sentence
    assert "run/teacher.safetensors has the changed weights; use the default preset" in sentence


def test_it_says_where_other_figures_disagree_and_only_there():
    assert "disagrees and saw a loss" in conclusion(with_truth(figures(2, 4), 2, 1), FILE)
    assert "disagrees" not in conclusion(with_truth(figures(4, 2), 2, 1), FILE)
    (table := figures(4, 2))["teacher"]["reference"] = 5
    assert "although the EPE to reference went from 4.000 to 5.000 px" in conclusion(table, FILE)


def test_the_command_names_the_users_own_network():
    assert "VIDEO --network net.py:Net --checkpoint" in conclusion(figures(4, 2), FILE._replace(code="net.py:Net"))


def test_a_method_with_less_true_error_is_the_one_to_use():
    def said(*errors, **rivals):
        return conclusion(with_truth(figures(4, 2), *errors, **rivals), FILE)

    assert said(2, 1, preset=0.5, dis=0.7).endswith(f"use the default preset, whose true error is 0.500 px {DEFAULT}")
    assert "use OpenCV's DIS" in said(2, 1, dis=0.7)
    assert "use the weights that it started from" in said(1, 3, preset=4)


def test_unchanged_weights_are_taken_back_only_if_trained_ones_were_refused():
    left_out = FILE._replace(is_unchanged=True)
    assert conclusion(figures(4, 4), left_out).startswith("Nothing was gained in this run: the network has the")
    assert conclusion(figures(4, 4), left_out._replace(was_refused=True)).startswith("Training was rolled back")
    assert "rolled back" not in conclusion(figures(4, 3.9), FILE._replace(was_refused=True))


def test_the_label_free_score_alone_proves_no_gain():
    sentence = conclusion({"teacher at the start": {"score": 30}, "teacher": {"score": 9}}, FILE)
    assert "no validation, so it is not known whether training gained" in sentence


def test_a_reference_made_of_dis_does_not_speak_for_dis():
    table = {name: row for name, row in figures(4, 2).items() if name != PRESET} | {DIS: {"reference": 0.1}}
    del table["teacher"][TO_PRESET]
    assert "rests on DIS's flow" in conclusion(table, FILE) and "use run/teacher.safetensors" in conclusion(table, FILE)


def test_a_result_like_zero_flow_is_no_gain():
    assert conclusion(figures(9, 4), FILE._replace(finds_no_motion=True)).startswith("Training gained nothing of use")
