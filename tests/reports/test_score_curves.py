"""The curves of a run's report."""

from mdflow.reports import sections


def test_the_score_at_the_start_is_the_teachers(monkeypatch):
    stages = {"round1_student": {3: {}}, "round1_student/held-out": {4: {"score": 28}}}
    stages |= {"round1_teacher": {9: {}}, "round1_teacher/held-out": {10: {"score": 13}}}
    monkeypatch.setattr(sections, "FEWEST_POINTS", 1)
    monkeypatch.setattr(sections, "line_chart", lambda lines, *_: [line.points for line in lines])
    assert sections.charts(stages, 14)[1] == [[(4, 28)], [(4, 14), (14, 13)]]
