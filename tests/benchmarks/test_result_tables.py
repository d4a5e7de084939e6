"""The manual's results are those of benchmarks/results.yaml."""

import re

import pytest
import yaml
from PIL import Image

from benchmarks import results

AGAIN = "run: python -m benchmarks.results"


@pytest.mark.parametrize("file", results.PAGES, ids=lambda file: file.stem)
def test_a_page_has_the_recorded_figures(file):
    assert file.read_text(encoding="utf-8") == results.page(file), AGAIN


def test_each_record_is_a_table_on_one_page_with_its_commit():
    text, records = "".join(file.read_text(encoding="utf-8") for file in results.PAGES), results.read_records()
    tables = list(results.MARKED.finditer(text))
    assert sorted(table[2] for table in tables) == sorted(records)
    assert all(f"`{records[table[2]]['commit']}`" in table[0] for table in tables)


def test_a_changed_cell_is_put_right(tmp_path):
    right = results.page(results.PAGES[0])
    (file := tmp_path / "page.md").write_text(wrong := re.sub(r"\| 0\.\d\d ", "| 9.99 ", right), encoding="utf-8")
    assert results.page(file) == right != wrong


def test_the_picture_was_drawn_from_the_recorded_figures():
    with Image.open(results.CURVES) as picture:
        assert yaml.safe_load(picture.info["Description"]) == results.read_records()["stages"]["figures"], AGAIN


def test_the_picture_counts_the_hours_of_the_stages_that_a_run_needs():
    runs = {"stage1": (1, 1.0), "doubled": (2, 0.99), "stage2": (10, 0.9), "stage3": (3, 0.7), "own_labels": (4, 0.8)}
    figures = {row: {"hours": hours, "ratio": [ratio, 0.5, 1.5]} for row, (hours, ratio) in runs.items()}
    points = [tuple(bar[0].get_xydata()[0]) for bar in results.curves(figures).axes[0].containers]
    assert points == [(1, 1.0), (2, 0.99), (11, 0.9), (14, 0.7), (5, 0.8)]
