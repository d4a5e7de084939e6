"""TensorBoard's curves under the names teacher and student."""

from tensorboard.backend.event_processing.event_accumulator import EventAccumulator

from mdflow.training.runs.folder import RunFolder


def curve(folder, tag):
    return [(one.step, one.value) for one in EventAccumulator(str(folder)).Reload().Scalars(tag)]


def turn(folder, stage, steps, kept, error):
    folder.log(stage, 0, {"supervised": 9.0, "kept_share": kept})
    folder.log(f"{stage}/held-out", steps, {"score": 30.0, "reference": error})


def test_a_roles_curves_go_on_through_its_rounds(tmp_path):
    with RunFolder(tmp_path) as folder:
        turn(folder, "round1_student", 5, 0.25, 4.0)
        turn(folder, "round1_teacher", 10, 0.5, 2.0)
        turn(folder, "round2_teacher", 10, 0.75, 1.0)
    assert curve(tmp_path, "teacher/kept_share") == [(0, 0.5), (10, 0.75)]
    assert curve(tmp_path, "teacher/validation") == [(10, 2.0), (20, 1.0)]
    assert curve(tmp_path, "student/validation") == [(5, 4.0)]


def test_a_resumed_turn_replaces_its_own_points_alone(tmp_path):
    with RunFolder(tmp_path) as folder:
        turn(folder, "round1_teacher", 10, 0.5, 2.0)
        turn(folder, "round2_teacher", 10, 0.125, 8.0)
        folder.forget("round2_teacher", 0)
        turn(folder, "round2_teacher", 10, 0.75, 1.0)
    assert curve(tmp_path, "teacher/kept_share") == [(0, 0.5), (10, 0.75)]
    assert curve(tmp_path, "teacher/validation") == [(10, 2.0), (20, 1.0)]
