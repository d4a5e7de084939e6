import numpy as np
import pytest
from films import counted, encode, number_of

from mdflow.data.reading.choice import Choice, frames_before, parse_moment
from mdflow.data.reading.footage import open_footage
from mdflow.errors import InputError


@pytest.mark.parametrize(
    ("choice", "pairs"),
    [
        (Choice(), [(n, n + 1) for n in range(11)]),
        (Choice(step=3), [(n, n + 3) for n in range(9)]),
        (Choice(every=4), [(0, 1), (4, 5), (8, 9)]),
        (Choice(first=2, end=9, step=2, every=3), [(2, 4), (5, 7)]),
        (Choice(first=11), []),
    ],
)
def test_the_pairs_asked_for_are_given(tmp_path, choice, pairs):
    footage = open_footage([encode(tmp_path / "a.mp4", [counted(number) for number in range(12)])])
    footage.choice = choice
    found = [(int(name), number_of(image1), number_of(image2)) for name, image1, image2 in footage.pairs()]
    assert found == [(first, first, second) for first, second in pairs] and footage.pair_count == len(pairs)


def test_no_pair_leads_into_another_film():
    assert np.flatnonzero(Choice(step=2).firsts(8, {0, 4})).tolist() == [0, 1, 4, 5]


@pytest.mark.parametrize(
    ("text", "moment"), [("120", 120), ("4.8s", 4.8), ("12s", 12.0), ("1:30", 90.0), ("1:02:03.5", 3723.5)]
)
def test_a_moment_is_a_number_or_a_time(text, moment):
    assert parse_moment(text) == moment and type(parse_moment(text)) is type(moment)


@pytest.mark.parametrize("text", ["soon", "4.8", "-3", "1:2:3:4", ""])
def test_what_is_no_moment_is_said(text):
    with pytest.raises(InputError, match="is not a frame number or a time"):
        parse_moment(text)


def test_frames_are_numbered_as_they_are_called():
    names = ["frame_0100", "frame_0101", "frame_0105"]
    assert [frames_before(number, names, None, "x") for number in (0, 101, 102, 200)] == [0, 1, 2, 3]
    assert [frames_before(number, names, None, "x", at_it_too=True) for number in (99, 100, 102)] == [0, 1, 2]
    assert frames_before(1, ["a", "b", "c"], None, "x") == 1
    assert frames_before(0.5, names, [7.0, 7.4, 7.8], "x") == 2
    with pytest.raises(InputError, match="The images of x have no times; give the number of a frame"):
        frames_before(0.5, names, None, "x")
