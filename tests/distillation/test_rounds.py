"""Who teaches whom, with networks whose one weight is their error."""

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import pytest
from planning import plan_of
from toy import Translation

from mdflow.config import DistillConfig
from mdflow.distillation.method import follow
from mdflow.distillation.run import Run
from mdflow.distillation.validation.by_reference import finite
from mdflow.training.runs.folder import Onlooker

TEACHER, STUDENT = "teacher", "student"
NEW = {"init": "untrained"}
ALONE = {"speed": None}  # a teacher without a preset


def error(network):
    return network.motion[0].item()


validation = SimpleNamespace(
    error=error,
    compared=lambda one, other, _: (finite(error(one)), error(other)),
    label_error=error,
    fit=lambda halved: "pad",
    completed=[],
    knows=bool,
    finds_motion=lambda *_: True,
)


def run(teacher, student, ends, /, judge=validation, **settings):
    """The errors of both afterwards, each turn with the error that it began with, and the remarks."""
    networks, turns, ends = {TEACHER: Translation(teacher), STUDENT: Translation(student)}, [], iter(ends)

    class Pretended(Run):
        def train(self, turn, *_):
            turns.append((SimpleNamespace(stage=turn.stage, share=turn.share), error(networks[turn.role])))
            networks[turn.role].motion.data[0] = next(ends)

        def note(self, turn, by, _):
            turns[-1][0].labelled_by = by

    config = DistillConfig(**{"offline": True, "never_worse": True} | settings)
    done = Pretended(config, networks, SimpleNamespace(video=None), Onlooker(Path("none")), None, judge)
    with patch("mdflow.distillation.method.Labelling"):
        follow(done, plan_of(config, []))
    return [error(network) for network in networks.values()], turns, " ".join(done.remarks)


@pytest.mark.parametrize("never_worse", [True, False])
@pytest.mark.parametrize(("teacher", "student", "by"), [(4, 9, TEACHER), (4, 7, STUDENT), (9, 9, STUDENT)])
def test_a_student_like_zero_flow_does_not_teach_however_good_its_refined_labels(teacher, student, by, never_worse):
    hidden = {"label_error": lambda _: 1, "finds_motion": lambda network, *_: error(network) < 8}
    judge = SimpleNamespace(**vars(validation) | hidden)
    _, turns, remarks = run(teacher, 20, [student, 2], judge=judge, never_worse=never_worse)
    assert turns[-1][0].labelled_by == by and ("hardly better than zero flow" in remarks) == (by == TEACHER)


def test_a_student_that_gets_ahead_teaches_the_teacher():
    errors, turns, remarks = run(4, 7, [3, 2])
    assert (errors, remarks) == ([2, 3], "")
    assert [(turn.stage, turn.share) for turn, _ in turns] == [("round1_student", 0.4), ("round1_teacher", 1)]


@pytest.mark.parametrize("init", ["shipped", "teacher"])
@pytest.mark.parametrize(("student", "backward"), [(3, STUDENT), (5, STUDENT), (8.5, TEACHER)])
def test_the_teacher_learns_the_students_labels_unless_they_are_clearly_worse(init, student, backward):
    errors, turns, remarks = run(4, 9, [student, 2], student={"init": init})
    assert errors == [2, student] and [turn.labelled_by for turn, _ in turns] == [TEACHER, backward]
    assert ("so it did not teach" in remarks) == (backward == TEACHER)


def test_a_new_student_gets_little_of_the_time_unless_the_run_is_for_it():
    assert [turn.share for turn, _ in run(4, 20, [15, 3], student=NEW)[1]] == [0.04, 1]
    assert [turn.share for turn, _ in run(4, 20, [15], student=NEW, teacher_steps=0)[1]] == [1]


def test_nobody_is_told_to_train_longer_for_a_student_that_is_far_behind():
    assert ["Train for longer" in run(4, 20, ends, teacher_turn=ALONE)[2] for ends in ([19, 5], [21, 3])] == [
        True,
        False,
    ]


def test_in_the_papers_recipe_a_student_that_stays_behind_does_not_teach_and_the_user_is_told_what_to_do():
    errors, turns, remarks = run(4, 9, [8], rounds=3, offline=False)
    assert errors == [4, 8] and len(turns) == 1
    assert all(words in remarks for words in ("did not get ahead", "--student-init", "raft_small", "GPU"))


@pytest.mark.parametrize(
    ("init", "ends", "advice"),
    [
        ("teacher", [4], "for longer"),
        ("teacher", [3, 2, 2], "fewer --rounds"),
        ("untrained", [3, 2, 2], "fewer --rounds"),
    ],
)
def test_a_student_that_has_trained_weights_is_not_told_to_get_some(init, ends, advice):
    _, turns, remarks = run(4, 4, ends, rounds=3, offline=False, student={"init": init})
    assert len(turns) == len(ends)
    assert advice in remarks and "--student-init" not in remarks


def test_a_student_with_clearly_better_labels_learns_its_own_and_teaches():
    errors, turns, remarks = run(5, 2, [1, 2])
    assert errors == [2, 1] and [turn.labelled_by for turn, _ in turns] == [STUDENT, STUDENT]
    assert "the teacher's pseudo-labels are clearly worse" in remarks


def test_the_labels_decide_who_teaches_and_not_the_bare_networks():
    judge = SimpleNamespace(**vars(validation) | {"label_error": lambda *_: 1})
    assert [turn.labelled_by for turn, _ in run(4, 9, [8, 3], judge)[1]] == [TEACHER, STUDENT]


@pytest.mark.parametrize(("end", "last"), [(4.875, 5), (3, 3)])
def test_the_students_labels_are_measured_again_only_if_it_has_clearly_gained(end, last):
    seen = []
    judge = SimpleNamespace(**vars(validation) | {"label_error": lambda one: seen.append(error(one)) or 1})
    run(4, 5, [end, 2], judge)
    assert seen == [5, 4, 4, last]


def test_in_the_papers_recipe_a_student_that_is_ahead_is_not_taught_and_leaves_its_time_to_the_teacher():
    errors, [(turn, _)], remarks = run(4, 2, [3], offline=False)
    assert (errors, turn.stage, turn.share) == ([3, 2], "round1_teacher", 1)
    assert "ahead of the teacher already" in remarks


@pytest.mark.parametrize("end", [5, float("nan")])
def test_a_turn_that_does_harm_is_taken_back_and_ends_the_rounds(end):
    errors, turns, remarks = run(4, 2, [end], rounds=2, student_steps=0)
    assert errors == [4, 2] and len(turns) == 1
    assert "round1_teacher: rolled back" in remarks


@pytest.mark.parametrize(("end", "kept", "words"), [(3.875, 3.9375, "mean"), (4.125, 4.0625, "mean"), (4.5, 4, "back")])
def test_where_validation_cannot_tell_the_mean_of_start_and_result_is_kept(end, kept, words):
    errors, _, remarks = run(4, 2, [end], student_steps=0, teacher_turn=ALONE)
    assert errors[0] == kept and words in remarks


@pytest.mark.parametrize("end", [3.875, 4.125])
def test_in_a_preset_a_turn_without_a_clear_gain_is_taken_back(end):
    errors, _, remarks = run(4, 2, [end], student_steps=0)
    assert errors[0] == 4 and "rolled back" in remarks


def test_one_architecture_hands_its_weights_on_and_all_turns_fill_the_time():
    errors, turns, _ = run(8, 8, [7, 6, 5, 4], rounds=2, student={"init": "teacher"}, teacher_turn=ALONE)
    assert errors == [4, 5] and [began for _, began in turns] == [8, 7, 6, 5]
    left, taken = 1.0, []
    for turn, _ in turns:
        taken.append(turn.share * left)
        left -= taken[-1]
    assert taken == pytest.approx([0.2, 0.3, 0.2, 0.3])


def test_without_validation_every_turn_is_taken_and_kept():
    errors, _, remarks = run(4, 9, [8, 7], judge=None)
    assert (errors, remarks) == ([7, 8], "")


@pytest.mark.parametrize("end", [3, 4, 5])
def test_a_classical_validation_that_only_reports_says_when_it_finds_no_gain(end):
    errors, _, remarks = run(4, 9, [end], student_steps=0, never_worse=False, reference_flow="classical")
    assert errors[0] == end and ("no clear gain" in remarks) == (end >= 4)


@pytest.mark.parametrize(("least", "kept"), [(0, 0.16), (0.03, 0.16), (0.05, 0.18)])
def test_a_gain_of_too_few_pixels_is_averaged_however_large_its_share(least, kept):
    errors, _, remarks = run(0.2, 0.2, [0.16], student_steps=0, teacher_turn={"least_gain": least} | ALONE)
    assert errors[0] == pytest.approx(kept) and ("keeps the mean" in remarks) == (least == 0.05)


@pytest.mark.parametrize(("end", "kept"), [(3, 3.5), (1.5, 1.5)])
@pytest.mark.parametrize("turn", [{}, ALONE | {"camera": "travels"}], ids=["in a preset", "on a drive"])
def test_the_result_is_averaged_with_the_start_unless_it_halves_the_score(turn, end, kept):
    errors, _, remarks = run(4, 4, [end], student_steps=0, teacher_turn=turn)
    assert errors[0] == pytest.approx(kept) and ("keeps the mean" in remarks) == (kept != end)


@pytest.mark.parametrize(("camera", "end", "kept"), [("turns", 3.5, 3.75), ("travels", 3.5, 4), ("travels", 3, 3.5)])
def test_on_a_drive_a_preset_must_gain_more(camera, end, kept):
    errors, _, remarks = run(4, 4, [end], student_steps=0, teacher_turn={"camera": camera})
    assert errors[0] == pytest.approx(kept) and ("rolled back" in remarks) == (kept == 4)


@pytest.mark.parametrize(("end", "kept"), [(3.5, 4), (3, 3)])
def test_if_the_mean_is_worse_a_preset_is_taken_back_unless_the_new_weights_are_far_ahead(end, kept):
    judge = SimpleNamespace(**vars(validation) | {"compared": lambda one, *_: ({end: end}.get(error(one), 4.01), 4)})
    errors, _, remarks = run(4, 4, [end], judge, student_steps=0)
    assert errors[0] == kept and ("rolled back" in remarks) == (kept == 4)
