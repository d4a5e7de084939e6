"""Who teaches whom, with networks whose one weight is their error."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from toy import Pairs, Translation

from mdflow.config import DistillConfig
from mdflow.training._rounds import Selection
from mdflow.training.distill import _round

DIS = 1.0
TEACHER, STUDENT = 0, 1


def error(network):
    return network.motion[0].item() if isinstance(network, Translation) else DIS


def validation(network):
    return dict.fromkeys(("reference", "rendered"), error(network))


validation.quick = validation


def run(teacher, student, ends, /, judge=validation, **settings):
    """The errors of both afterwards, each turn with the error that it began with, and the remarks."""
    networks, turns, ends = (Translation(teacher), Translation(student)), [], iter(ends)

    config = DistillConfig(**{"offline": True} | settings)
    selection = Selection(config, *networks, judge)
    labelled_by = {}

    def labels(turn, source):
        labelled_by[turn] = networks.index(source)

    def train(turn, learner, *_):
        taken = SimpleNamespace(stage=turn.stage, share=selection.share(turn), gently=learner in selection.fine_tuned)
        taken.labelled_by = labelled_by.get(turn)
        turns.append((taken, error(learner)))
        learner.motion.data[0] = next(ends)

    shared = SimpleNamespace(config=config, selection=selection, labels=labels, train=train)
    shared.labeller = SimpleNamespace(video=None)
    all(_round(shared, number + 1) for number in range(config.rounds))
    return [error(network) for network in networks], turns, " ".join(selection.remarks)


def test_a_student_that_gets_ahead_teaches_the_teacher():
    errors, turns, remarks = run(4, 7, [3, 2])
    assert (errors, remarks) == ([2, 3], "")
    assert [(turn.stage, turn.share) for turn, _ in turns] == [("round1_student", 0.4), ("round1_teacher", 1)]


@pytest.mark.parametrize("init", ["untrained", "teacher"])
@pytest.mark.parametrize(("student", "backward"), [(3, STUDENT), (5, TEACHER)])
def test_the_teacher_always_learns_from_the_one_that_is_ahead(init, student, backward):
    errors, turns, remarks = run(4, 9, [student, 2], student={"init": init})
    assert errors == [2, student] and [turn.labelled_by for turn, _ in turns] == [TEACHER, backward]
    assert ("so it did not teach" in remarks) == (backward == TEACHER)


def test_a_student_that_is_far_behind_gets_little_of_the_time_unless_the_run_is_for_it():
    assert [turn.share for turn, _ in run(4, 20, [15, 3])[1]] == [0.04, 1]
    assert [turn.share for turn, _ in run(4, 20, [15], teacher_steps=0)[1]] == [1]


def test_nobody_is_told_to_train_longer_for_a_student_that_is_far_behind():
    assert ["Train for longer" in run(4, start, [start + 1, 3])[2] for start in (5, 20)] == [True, False]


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


def test_a_student_that_is_ahead_is_not_taught_and_leaves_its_time_to_the_teacher():
    errors, [(turn, _)], remarks = run(4, 2, [3])
    assert (errors, turn.stage, turn.share) == ([3, 2], "round1_teacher", 1)
    assert "ahead of the teacher already" in remarks


@pytest.mark.parametrize("end", [5, float("nan")])
def test_a_turn_that_does_harm_is_taken_back_and_ends_the_rounds(end):
    errors, turns, remarks = run(4, 2, [end], rounds=2)
    assert errors == [4, 2] and len(turns) == 1
    assert "round1_teacher: taken back" in remarks


def test_one_architecture_hands_its_weights_on_and_all_turns_fill_the_time():
    errors, turns, _ = run(8, 8, [7, 6, 5, 4], rounds=2, student={"init": "teacher"})
    assert errors == [4, 5] and [began for _, began in turns] == [8, 7, 6, 5]
    left, taken = 1.0, []
    for turn, _ in turns:
        taken.append(turn.share * left)
        left -= taken[-1]
    assert taken == pytest.approx([0.2, 0.3, 0.2, 0.3])


def test_a_network_that_is_well_ahead_of_dis_is_only_fine_tuned():
    _, turns, _ = run(DIS / 2, 9, [DIS / 4, DIS / 4])
    assert [turn.gently for turn, _ in turns] == [False, True]


def test_without_validation_every_turn_is_taken_and_kept():
    errors, _, remarks = run(4, 9, [8, 7], judge=None)
    assert (errors, remarks) == ([7, 8], "")


@pytest.mark.parametrize(("dx", "asked", "refiner"), [(2, True, False), (-9, True, True), (-9, False, False)])
def test_the_plain_step_labels_where_it_is_asked_for_or_the_student_knows_more_than_the_refiner(dx, asked, refiner):
    pair = Pairs()[0]
    if dx == 2:  # a blank wall that moves, which the refiner holds still
        pair = replace(pair, image1=0 * pair.image1, image2=0 * pair.image2)
    student, judge = Translation(dx), SimpleNamespace(labelled={"warped": [pair]})
    assert Selection(DistillConfig(refiner=asked), Translation(), student, judge).refined(student).refiner == refiner
