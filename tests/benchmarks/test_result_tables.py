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


def test_the_picture_has_each_seed_in_the_panel_of_its_stage():
    curves = {"stage1": [{5: 1.0}], "stage3": [{1: 0.9, 2: 0.8}, {2: 0.7}], "own_labels": [{2: 0.95}]}
    panels = results.curves({row: {"curves": own} for row, own in curves.items()}).axes
    ends = [[line.get_ydata()[-1] for line in axes.lines if line.get_marker() == "."] for axes in panels]
    assert ends == [[1.0], [], [0.8, 0.7, 0.95]]
