"""Points from a table, as spreadsheets, ImageJ and np.savetxt write them."""

import csv
from pathlib import Path

import numpy as np

from mdflow.errors import InputError
from mdflow.system.text import read_text

EXPECTED = "expected a point a line as x,y, or a header that names the columns x and y"


def read_points(path: Path) -> np.ndarray:
    """The points (N,2) in the columns x and y, or in the only two; InputError names a line that has none."""
    rows = _rows(path)
    header = next((number for number, cells in rows.items() if {"x", "y"} <= set(cells)), 0)
    names, points = rows.get(header, ["x", "y"]), []
    for number, cells in rows.items():
        if number <= header or cells[0].startswith("#"):
            continue
        try:
            if any(cells[len(names) :]):
                raise ValueError("more cells than columns")
            points.append([float(cells[names.index(axis)].replace(",", ".")) for axis in "xy"])
        except (ValueError, IndexError) as error:
            raise InputError(f"Line {number} of {path} is not a point; {EXPECTED}.") from error
    if not points:
        raise InputError(f"{path} has no points; {EXPECTED}.")
    return np.array(points)


def _rows(path: Path) -> dict[int, list[str]]:
    """The cells of the lines that have any, in lower case, by line number."""
    lines = read_text(path).lower().splitlines()
    delimiter = max(";\t,", key=lambda sign: sum(sign in line for line in lines))
    if not any(delimiter in line for line in lines if not line.startswith("#")):
        delimiter = " "
    # np.savetxt writes its header as a comment.
    lines = [line[2:] if line.startswith((f"# x{delimiter}", f"# y{delimiter}")) else line for line in lines]
    reader = csv.reader(lines, delimiter=delimiter, skipinitialspace=True)
    try:
        return {number: [cell.strip() for cell in row] for number, row in enumerate(reader, 1) if "".join(row).strip()}
    except csv.Error as error:
        raise InputError(f"{path} is not a table: {error}; {EXPECTED}.") from error
