"""The sentences that explain a run's size and its last table."""

from mdflow.distillation.plan_text import size_line
from mdflow.reports.last_table import legend_of


def test_the_legend_explains_only_what_the_table_shows():
    label_free = " ".join(legend_of({"teacher": {"score": 9.0}}))
    assert "census" in label_free and "reference" not in label_free and "--option" not in label_free
    usual = " ".join(legend_of({"teacher": {"reference": 1.0, "deciding": 1.0}, "teacher, --option shrink=2": {}}))
    assert all(words in usual for words in ("not a true error", "validation", "--option")) and "census" not in usual


def test_a_size_is_told_in_words_as_far_as_the_plan_sets_it():
    whole = size_line("teacher", {"shrink": 2, "head": True})
    assert "half of their size" in whole and "refinement head" in whole and "--option shrink=2" in whole
    assert "refinement head" not in size_line("teacher", {"shrink": 1, "head": False})
    assert size_line("teacher", {"head": False}) == "The teacher's file will store --option head=false."
