"""Conventions of ImageJ's results: where a pixel's centre is, and the slice in a `Label`."""

import re
from collections.abc import Mapping
from pathlib import PurePath

from mdflow.applications.table import Table, cell


def is_centre_of_area(table: Table, cells: list[str]) -> bool:
    """Whether a row's position is a centroid or centre of mass, for which the first pixel's centre is (0.5, 0.5).

    The point tool counts as mdflow does. Its rows always have X and Y, the same XM and YM, and no area.
    """
    row = dict(zip(table.header, cells, strict=False))
    if table.keys[table.pairs[0].x] == "xm":
        return True
    if not {"X", "Y"} <= row.keys() or cell(table.header, 0) not in ("", "Label", "Area"):
        return False
    if "Area" in row:
        return bool(re.search("[1-9]", row["Area"]))
    return any(_digits(row[axis]) != _digits(row[axis + "M"]) for axis in "XY" if axis + "M" in row)


def _digits(number: str) -> str:
    return re.sub(r"[.,]0*$", "", number)


def frame_in_label(label: str, numbers: Mapping[str, int]) -> int | None:
    """The frame, from 0, that "title:selection:slice" names, or None; `numbers` has those of the input's images."""
    title, *rest = label.split(":")
    if place := re.search(r"\bt:(\d+)/\d", label) or re.search(r"\bz:(\d+)/\d", label):  # by Bio-Formats
        return int(place[1]) - 1
    if rest:
        if (name := rest[-1]) in numbers or (name := PurePath(name).stem) in numbers:
            return numbers[name]
        if rest[-1].isdecimal():
            return int(rest[-1]) - 1
        if place := re.match(r"(\d{4,})-\d{4,}-\d{4,}", rest[0]):  # the ROI Manager's slice-y-x
            return int(place[1]) - 1
    return numbers.get(PurePath(title).stem) if PurePath(title).suffix else None
