"""The rows of a table of points, and what its columns mean."""

import csv
import re
from collections import defaultdict
from contextlib import suppress
from functools import partial
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from mdflow.applications.numbers import decimal_sign, number_in
from mdflow.data.decoding.calibration import MICRONS, unit_named
from mdflow.data.limits import check_points
from mdflow.errors import InputError
from mdflow.system.text import read_text

EXPECTED = "expected a point a line as x,y, or a header that names the columns x and y"
# In the order of choice: plain; ImageJ's centre of mass; TrackMate's; scikit-image's.
AXES = (("x", "y"), ("xm", "ym"), ("position_x", "position_y"), ("centroid-1", "centroid-0"))
NAMED_AXIS = (r"(?P<name>.+)[_. -](?P<axis>[xy])", r"(?P<axis>[xy])(?:[_. -]|(?=\d))(?P<name>[^(\[]+)")  # nose_x, x1
UNIT = re.compile(rf"(?:[ _]*[(\[]|[ _/]+|(?<=[xy]))({MICRONS}|[nmc]m|inch|px|pixels?|(?<=[(\[])m)[)\]]?$", re.I)
HEAD = 1000  # lines, among which the header is looked for


class Pair(NamedTuple):
    """The columns of one point, and its name if the header has one."""

    x: int
    y: int
    name: str = ""


class Table:
    """`rows` below the header by line number, the `header` as written and as lower-case `keys`, and its `pairs`.

    `unit` is that of the positions, or None if the table names none. Raises InputError for too many points.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        rows, delimiter = _rows(path)
        line = _header_line(rows)
        self.header = rows.get(line, ["x", "y"])
        self.keys, self.pairs = _keys(self.header), _pairs(self.header)
        self.rows = {number: cells for number, cells in rows.items() if number > line and cells != self.header}
        self.deeplabcut = "coords" in self.keys
        above = [rows[number] for number in rows if number < line]
        if titles := [cells for cells in above if cells[0].lower() in ("individuals", "bodyparts")]:
            self.pairs = [Pair(x, y, " ".join(cell(cells, x) for cells in titles)) for x, y, _ in self.pairs]
        check_points(len(self.rows) * len(self.pairs), path)
        x = self.pairs[0].x
        below = [cell(cells, x) for cells in islice(self.rows.values(), 3)]  # TrackMate's headers have a line of units
        named = [UNIT.search(self.header[x]), *(re.fullmatch(r"\((\D+)\)", text) for text in below)]
        self.unit = next((unit_named(match[1]) for match in named if match), None)
        columns = [column for pair in self.pairs for column in pair[:2]]
        self.decimal = decimal_sign([cell(row, at) for row in self.rows.values() for at in columns], delimiter)

    def number(self, line: int, column: int | None) -> float:
        """The number in a cell, NaN for other text; InputError if it can be read in two ways."""
        try:
            return number_in(cell(self.rows[line], column), self.decimal)
        except ValueError as error:
            raise InputError(
                f"In line {line} of {self.path}, {error}; save the table without thousands separators, "
                "and with another number of decimals than three."
            ) from error

    def column(self, *keys: str) -> int | None:
        """The column of the first of these keys that the header has."""
        return next((self.keys.index(key) for key in keys if key in self.keys), None)


def cell(cells: list[str], column: int | None) -> str:
    """A row's text in a column; empty if it has no such column."""
    return "" if column is None or column >= len(cells) else cells[column]


def _header_line(rows: dict[int, list[str]]) -> int:
    """0 if there is none. Titles and names of body parts may look like nose_x, so plain x and y come first."""
    rows = dict(islice(rows.items(), HEAD))
    plain = next((number for number, cells in rows.items() if {"x", "y"} <= set(map(str.lower, cells))), 0)
    other = next((number for number, cells in rows.items() if _pairs(cells)), 0)
    return other if not plain or "position_x" in _keys(rows[other]) else plain  # TrackMate has three headers


def _keys(header: list[str]) -> list[str]:
    return [UNIT.sub("", " ".join(name.lower().split())) for name in header]


def _pairs(header: list[str]) -> list[Pair]:
    keys = _keys(header)
    napari = [key for key in keys if re.fullmatch(r"axis-\d", key)]  # the last two are row and column
    for axes in [(napari[-1], napari[-2])] if len(napari) > 1 else AXES:
        # pandas numbers columns of the same name: x, x.1
        xs, ys = ([at for at, key in enumerate(keys) if re.fullmatch(rf"{axis}(\.\d+)?", key)] for axis in axes)
        if xs and ys:
            return list(map(Pair, xs, ys, strict=False))
    named: dict[str, dict[str, int]] = defaultdict(dict)
    for column, name in enumerate(UNIT.sub("", name) for name in header):
        if match := re.fullmatch(NAMED_AXIS[0], name, re.I) or re.fullmatch(NAMED_AXIS[1], name, re.I):
            named[match["name"]][match["axis"].lower()] = column
    pairs = [Pair(columns["x"], columns["y"], name) for name, columns in named.items() if len(columns) == 2]
    return pairs if len(pairs) != 1 else [pairs[0]._replace(name="")]


def _lines(path: Path) -> list[str]:
    """The lines of the file, which are counted first, so that a file far beyond the limit takes no memory."""
    if path.suffix.lower() in (".h5", ".roi", ".zip", ".xlsx", ".npy"):
        raise InputError(f"{path} is not a table in text; save the points as CSV.")
    if path.is_file():  # a pipe can be read only once
        with suppress(OSError), path.open("rb") as file:
            count = -HEAD
            for block in iter(partial(file.read, 2**20), b""):
                check_points(count := count + max(block.count(b"\n"), block.count(b"\r")), path)
    return re.split(r"\r\n?|\n", read_text(path))


def _rows(path: Path) -> tuple[dict[int, list[str]], str]:
    """The cells of the lines that have any, by line number, and the sign between cells."""
    lines = _lines(path)
    delimiter = max(";\t,", key=lambda sign: sum(sign in line for line in lines))
    if not any(delimiter in line for line in lines if not line.startswith("#")):
        delimiter = " "
    # np.savetxt writes its header as a comment.
    comment = re.compile(rf"^# ?(?=(x|y|t|frame|slice){delimiter})", re.I)
    reader = csv.reader((comment.sub("", line) + "\n" for line in lines), delimiter=delimiter, skipinitialspace=True)
    filled = ((number, [text.strip() for text in row]) for number, row in enumerate(reader, 1) if "".join(row).strip())
    try:
        head = dict(islice(filled, HEAD))
        line = _header_line(head)
        each, header = len(_pairs(head.get(line, ["x", "y"]))), lines[line - 1] if line else ""
        count = sum(text != header and bool(text.strip(" \t,;")) for text in lines[line:])
        check_points(each * count, path)  # before the cells take gigabytes
        return head | dict(filled), delimiter
    except csv.Error as error:
        raise InputError(f"{path} is not a table: {error}; {EXPECTED}.") from error
