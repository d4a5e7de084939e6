"""Points from a table, as spreadsheets, ImageJ, napari, DeepLabCut and np.savetxt write them."""

import math
import re
from collections.abc import Iterator, Sequence
from pathlib import Path, PureWindowsPath
from typing import NamedTuple

import numpy as np

from mdflow.applications.imagej import frame_in_label, is_centre_of_area
from mdflow.applications.numbers import number_in
from mdflow.applications.queries import Queries
from mdflow.applications.table import EXPECTED, Pair, Table, cell
from mdflow.applications.units import PIXELS, as_pixels, chosen_scale, fitting_scale, scale_in
from mdflow.applications.warp import LONGEST_SIDE
from mdflow.data.decoding.calibration import Calibration
from mdflow.errors import InputError

FRAME_COLUMNS = ("frame", "frame_idx", "frame_index", "frame_number", "frame number", "slice", "slice n°")
TRACK_COLUMNS = ("track", "track_id", "track id", "track n°", "particle", "point", "name")
MISSING = ("", "nan", "na")
LIKELY = 0.6  # the likelihood from which a prediction of DeepLabCut is taken
NEAR = 3.0  # pixels beyond the frame up to which a point of DeepLabCut is moved to the edge

Point = tuple[list[float], int, str]  # position, frame and name


class Given(NamedTuple):
    """What a table holds: its points, a name (or "") for each track, and sentences on how it was read."""

    queries: Queries
    names: list[str]
    notes: list[str]


def read_points(
    path: Path,
    frame_names: Sequence[str],
    size: Sequence[int] | None = None,
    numbers: Sequence[int] = (),
    stored: Calibration | None = None,
    typed: Calibration | None = None,
) -> Given:
    """All points of a table, for footage with these frames; InputError names a line that cannot be read.

    A body part or a named track that is given in several frames is one track. Any other point is a track of its own.
    With the frames' `size` (height, width), DeepLabCut's points outside them are moved to the edge or left out.
    `numbers` are those of the frames, where files are missing; programs that open the folder count without gaps.
    `stored` is the calibration in the images' file, and `typed` the one that the user gave for the table.
    """
    reader = _Reader(path, frame_names, numbers)
    if not (points := list(reader.points())):
        raise InputError(f"{path} has no points; {EXPECTED}.")
    reader.to_pixels(points, size or (LONGEST_SIDE, LONGEST_SIDE), stored, typed)
    if size and reader.table.deeplabcut:
        points = reader.within(points, size)
    positions, frames, names = zip(*points, strict=True)
    keys: list[str | int] = [name or number for number, name in enumerate(names)]
    if len(set(zip(keys, frames, strict=True))) < len(keys):  # twice in a frame: the names are of kinds of things
        keys = list(range(len(keys)))
    named = dict(zip(keys, names, strict=True))
    tracks = {key: number for number, key in enumerate(named)}
    queries = Queries(np.array(positions, np.float32), np.array(frames), np.array([tracks[key] for key in keys]))
    return Given(queries, list(named.values()), reader.notes())


class _Reader:
    def __init__(self, path: Path, frame_names: Sequence[str], numbers: Sequence[int]) -> None:
        self.path, self.table, self.left_out = path, Table(path), 0
        self.length = len(frame_names)
        self.numbers = {name: number for number, name in reversed(list(enumerate(frame_names)))}
        self.folders: set[str] = set()
        self.moved = self.outside = 0
        self.centres: list[bool] = []  # for each point, whether it counts from a pixel's corner
        self.of_units: list[str] = []
        self.time = self._frame_column()
        imagej = "X" in self.table.header or "XM" in self.table.header
        label = self.table.column("label") if imagej and self.time is None else None
        self.labels = {cell(cells, label) for cells in self.table.rows.values()}
        self.by_label = any(frame_in_label(text, self.numbers) is not None for text in self.labels)
        if self.by_label:
            self.time = label
        title = cell(self.table.header, self.time)
        # ImageJ counts from 1. Its results begin with an unnamed column, or have measurements.
        imagej &= not self.table.keys[0] or self.table.column("area", "mean", "ch", "slice", "counter") is not None
        self.first = int(self.by_label or title.lower().startswith("slice") or (title == "Frame" and imagej))
        is_own = self.table.keys[self.table.pairs[0].x] != "position_x" and not title.startswith("axis-")
        counted = numbers[: self.length] if is_own and not (self.first or self.table.deeplabcut) else ()
        self.indices = {number: index for index, number in enumerate(counted or range(self.length))}

    def _frame_column(self) -> int | None:
        table = self.table
        last = [*table.rows.values()][-1] if table.rows else []
        image = next((column for column, text in enumerate(last) if re.search(r"img\d+\.png$", text)), None)
        if table.deeplabcut or (image is not None and len(table.pairs) > 1):
            return min(table.pairs[0][:2]) - 1 if image is None else image
        axes = [column for column, key in enumerate(table.keys) if key.startswith("axis-")][:-2]
        varying = [column for column in axes if self._values(column) - {0}]
        if len(varying) > 1:
            listed = " and ".join(table.header[column] for column in varying)
            raise InputError(f"{self.path} has {listed} beside row and column; keep the one that counts the frames.")
        whole = all(value.is_integer() and 0 <= value < self.length for value in self._values(table.column("t")))
        return (varying or axes)[0] if axes else table.column(*FRAME_COLUMNS, *["t"] * whole)

    def _values(self, column: int | None) -> set[float]:
        return set(filter(math.isfinite, (_number(cell(cells, column)) for cells in self.table.rows.values())))

    def points(self) -> Iterator[Point]:
        """Position, frame and name of each point."""
        table = self.table
        track, wide = table.column(*TRACK_COLUMNS), table.deeplabcut or len(table.pairs) > 1
        for line, cells in table.rows.items():
            if self._is_remark(cells):
                continue
            for pair in table.pairs:
                texts = [cell(cells, pair.x).lower(), cell(cells, pair.y).lower()]
                if (wide and all(text in MISSING for text in texts)) or self._is_unseen(cells, pair):
                    self.left_out += 1
                    continue
                position = [table.number(line, pair.x), table.number(line, pair.y)]
                if any(cells[len(table.keys) :]) or not all(map(math.isfinite, position)):
                    found = f"x {texts[0]!r:.30} and y {texts[1]!r:.30} among {len(cells)} cells"
                    raise InputError(f"Line {line} of {self.path} is not a point; {EXPECTED}. It has {found}.")
                self.centres.append(is_centre_of_area(table, cells))
                yield position, self._frame(line, cells), f"{cell(cells, track)} {pair.name}".strip()

    def to_pixels(
        self, points: list[Point], size: Sequence[int], stored: Calibration | None, typed: Calibration | None
    ) -> None:
        """Make the positions pixels, counted from the centre of the first; InputError if their unit is in doubt."""
        table, positions = self.table, np.array([point[0] for point in points])
        scale = chosen_scale(stored, typed) if typed else stored
        # ImageJ measures in the image's unit, but its Manual Tracking in pixels.
        is_measured = table.header[table.pairs[0].x] in ("X", "XM", "POSITION_X") and "slice n°" not in table.keys
        if table.unit:
            scale = scale_in(table.unit, scale, self.path)
        elif stored and not typed:
            scale = fitting_scale(positions, stored, size, self.path) if is_measured else PIXELS
        if scale and scale != PIXELS:
            self.of_units = [f"The positions are read in {scale.unit}, with {scale.size[0]:g} {scale.unit} a pixel."]
        elif stored and not (typed or table.unit):
            flag = f"--unit {stored.size[0]:g}{stored.unit}"
            self.of_units = [f"The positions are read as pixels; if they are in {stored.unit}, give {flag}."]
        positions = as_pixels(positions, scale or PIXELS) - 0.5 * np.array(self.centres)[:, None]
        for point, position in zip(points, positions, strict=True):
            point[0][:] = position.tolist()

    def within(self, points: list[Point], size: Sequence[int]) -> list[Point]:
        """The points in or NEAR the frame. If most are not, the table is of another video: all stay, to be refused."""
        kept = []
        for position, frame, name in points:
            nearest = np.clip(position, 0, [size[1] - 1, size[0] - 1])
            beyond = float(np.abs(nearest - position).max()) - 0.5
            if beyond <= NEAR:
                kept.append((nearest.tolist() if beyond > 0 else position, frame, name))
                self.moved += beyond > 0
        self.outside = len(points) - len(kept)
        return kept if self.outside <= len(kept) else points

    def _is_remark(self, cells: list[str]) -> bool:
        """Comments, ImageJ's summary and TrackMate's further headers. A point may be named #1."""
        keys, (x, y, _) = self.table.keys, self.table.pairs[0]
        if cells[0].startswith("#"):
            no_point = math.isnan(_number(cell(cells, x)) + _number(cell(cells, y)))
            return no_point or keys[0] in ("", "index", *FRAME_COLUMNS) or bool(re.match(r"#( \D|$)", cells[0]))
        if keys[x] == "position_x":
            return cell(cells, x).startswith(("X", "("))
        return not keys[0] and bool({cells[0], cell(cells, self.table.column("label"))} & {"Mean", "SD", "Min", "Max"})

    def _is_unseen(self, cells: list[str], pair: Pair) -> bool:
        if self.table.deeplabcut:
            return cell(self.table.keys, pair.y + 1) == "likelihood" and _number(cell(cells, pair.y + 1)) < LIKELY
        return self.time is not None and cell(cells, self.table.column("visible")) == "0"

    def _frame(self, line: int, cells: list[str]) -> int:
        if self.time is None:
            return 0
        text = cell(cells, self.time)
        frame = self.table.number(line, self.time) - self.first
        if math.isfinite(frame):
            frame += self.indices.get(round(frame), -1) - round(frame)
        if self.by_label:
            frame = math.nan if (named := frame_in_label(text, self.numbers)) is None else named
        elif math.isnan(frame):
            frame = self._frame_of_image(PureWindowsPath(*cells[: self.time] if self.table.deeplabcut else (), text))
        if not -0.5 < frame < self.length - 0.5 or abs(frame - round(frame)) > 1e-3:
            raise InputError(
                f"Line {line} of {self.path} gives a point in frame '{text}', which the input does not have; "
                f"expected {self.first} to {max(self.indices) + self.first}, or the name of one of its images."
            )
        return round(frame)

    def _frame_of_image(self, image: PureWindowsPath) -> float:
        """By its name; else DeepLabCut's img042.png is frame 42, unless the input is itself such a selection."""
        self.folders.add(image.parent.name)
        if len(self.folders) > 1:
            videos = " and ".join(sorted(self.folders))
            raise InputError(f"{self.path} has points of several videos, {videos}; keep the lines of one.")
        extracted = re.fullmatch(r"img\d+", image.stem) and not next(iter(self.numbers)).startswith("img")
        return self.numbers.get(image.stem, int(image.stem[3:]) if extracted else math.nan)

    def notes(self) -> list[str]:
        """What was decided about the table."""
        notes, header = [*self.of_units], self.table.header
        if self.time is None:
            times = [at for at, key in enumerate(self.table.keys) if re.search(r"^[tz]\b|time|frame|slice", key)]
            unread = [header[column] for column in times if self._values(column) != {0}]
            if any(":" in text for text in self.labels):
                unread.append(cell(header, self.table.column("label")))
            if unread:
                notes.append(
                    f"The column '{unread[0]}' is not read, so all points are taken in the first frame; "
                    "for later ones give a column 'frame' that counts from 0."
                )
        elif self.by_label:
            notes.append(f"The column '{header[self.time]}' gives each point's frame, by its image or its slice.")
        elif not self.table.deeplabcut and not self.folders:
            notes.append(f"The column '{header[self.time]}' gives each point's frame, counted from {self.first}.")
        if self.left_out:
            notes.append(f"Left out {self.left_out} position(s): empty, hidden, or of a likelihood below {LIKELY}.")
        if any(self.centres):
            notes.append(f"Took 0.5 px off {sum(self.centres)} centre(s), which ImageJ counts from a pixel's corner.")
        if self.moved:
            notes.append(f"Moved {self.moved} position(s) from just outside the frame to its edge.")
        if self.outside:
            notes.append(f"Left out {self.outside} position(s) more than {NEAR:g} px outside the frame.")
        return notes


def _number(text: str) -> float:
    """A number of which only the rough size matters; NaN for other text."""
    return number_in(text, "," if "," in text else ".")
