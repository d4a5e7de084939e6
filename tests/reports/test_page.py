import re

import cv2
import numpy as np
import pytest

from mdflow.errors import InputError
from mdflow.reports import page


def test_texts_are_escaped(tmp_path):
    page.write_page(tmp_path / "a.html", "a & b", "<lead>", [page.section("<s>", page.note("<n>"))])
    made = (tmp_path / "a.html").read_text()
    assert not set(re.findall(r"<(lead|s|n)>", made))
    assert "a &amp; b" in made and "&lt;n&gt;" in made


def test_a_picture_lies_beside_the_page(tmp_path):
    image = np.zeros((40, 60, 3), np.uint8)
    image[:, :30, 0] = 255
    link = re.search(r'src="([^"]+)', page.Pictures(tmp_path / "pictures").add(image, "half red")).group(1)
    shown = cv2.imread(str(tmp_path / link))[..., ::-1]
    assert np.abs(shown.astype(int) - image)[:, [5, 50]].max() < 12


def test_the_marked_line_of_a_table_stands_out():
    rows = re.findall(r"<tr[^>]*>.*?</tr>", page.table(["a", "b"], [["x", "1"], ["y", "2"]], marked=1))
    assert ["marked" in row for row in rows] == [False, False, True]


def test_a_place_that_cannot_be_written_is_said(tmp_path):
    with pytest.raises(InputError, match="Cannot write to"):
        page.write_page(tmp_path / "missing" / "report.html", "", "", [])
