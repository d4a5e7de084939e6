"""Follow points through a video; writes their positions as tracks.csv, and their trails as tracks.mp4.

Your own table:
    It has the columns x and y, pairs such as nose_x and nose_y, or two columns without a header. A column frame or t
    counts from 0, a folder's missing frames included. A body part, or a value of a column name, track or point, that is
    given in several frames makes one track, and track_names.csv lists the names.

A wrong track:
    A marker that was hidden can be taken for another that looks the same. To correct its track, give the same name in a
    later frame too; the track starts anew there.

ImageJ and TrackMate:
    Of ImageJ, X and Y or XM and YM are read, with Frame or Slice from 1, or else the slice in Label. Centres of areas
    lose 0.5 px, since ImageJ counts from a pixel's corner. In a hyperstack, measure the stack position too. Of
    TrackMate, POSITION_X, POSITION_Y and FRAME are read.

napari and DeepLabCut:
    napari's last two axes are row and column, and the one before is the frame. Of DeepLabCut, every body part with a
    likelihood of 0.6 or more is read, and img042.png is frame 42 of a video. Its points up to 3 px outside the frame
    are moved to the edge, and farther ones are left out.

Units and text:
    Positions are pixels, unless the header names a unit, as in "x [um]". They are then converted by the TIFF file's
    calibration or by --unit. tracks.csv always has pixels. The text may be Unicode or as Excel saves it, with a decimal
    comma and signs between thousands.
"""

import argparse
from contextlib import suppress
from pathlib import Path

import numpy as np
from tqdm import tqdm

from mdflow.applications.inputs import numbered_frames
from mdflow.applications.points import Given, read_points
from mdflow.applications.queries import checked_queries, grid_points
from mdflow.applications.track import SPEED, Numbered, both_ways
from mdflow.applications.trails import write_names, write_tracks
from mdflow.applications.units import chosen_scale
from mdflow.commands.applications import add_common_arguments, predictor_of
from mdflow.commands.flags import parse_pixel_size
from mdflow.data.decoding.calibration import Calibration, unit_named
from mdflow.data.limits import check_points
from mdflow.data.reading.footage import Footage, open_footage
from mdflow.errors import InputError
from mdflow.inference.outputs.disk import input_files
from mdflow.inference.outputs.measurements import get_sides, require_sides
from mdflow.inference.outputs.results import FRAMES_PER_SECOND
from mdflow.system.ownership import Layout, own_folder
from mdflow.system.storage import require_room

_REVERSED_BYTES = 2**27
FILES = "tracks.csv", "tracks.mp4", "track_names.csv"
ROW_BYTES = 24  # of a point in a frame, in the table
TRACKS = Layout("track")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """The flags of `mdflow track`."""
    parser.add_argument("-o", "--out", type=Path, required=True, metavar="OUT", help="output folder")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--grid", type=int, metavar="PIXELS", help="follow points so far apart (default 32)")
    which.add_argument(
        "--points",
        type=Path,
        metavar="CSV",
        help="follow these: columns x, y and optionally frame; or a table of ImageJ, napari or DeepLabCut",
    )
    parser.add_argument(
        "--unit", type=parse_pixel_size, metavar="SIZE", help="pixel size for --points: 0.32um, 0.32x0.48um or 1px"
    )
    add_common_arguments(parser, SPEED)


def run(arguments: argparse.Namespace) -> None:
    """Track, and say what was written."""
    if arguments.grid is not None and arguments.grid < 1:
        raise InputError(f"--grid {arguments.grid} is out of range; expected 1 pixel or more.")
    if arguments.out.suffix.lower() in (".csv", ".mp4"):
        raise InputError(f"'{arguments.out}' looks like a file; give a folder for tracks.csv and tracks.mp4.")
    if arguments.unit and not arguments.points:
        raise InputError("--unit is for the positions of --points; add that, or leave --unit out.")
    footage = open_footage(arguments.inputs)
    first = footage.frames[0]
    queries, names, notes = _points_of(arguments, footage, first)
    queries.require_inside(first)
    for number in np.unique(queries.frames).tolist():  # other frames may be unreadable, these may not
        footage._check_sizes((0, number), first, footage.frames[number])
    predict = predictor_of(arguments)
    table, video, legend = (arguments.out / name for name in FILES)
    inputs = [*input_files(footage), arguments.points]
    with own_folder(arguments.out, TRACKS, arguments.overwrite, vars(arguments), inputs) as folder:
        folder.require_free([table, video, legend] if any(names) else [table, video])
        if folder.files() and not arguments.overwrite:
            raise InputError(f"'{folder.files()[0]}' exists; use --overwrite to replace it.")
        rows = queries.track_count * len(footage.names)
        require_room(arguments.out, ROW_BYTES * rows, "Give a larger --grid, fewer --points, or -o on another disk.")
        for note in notes:
            print(note)
        backwards = _backwards(footage, int(queries.earliest().frames.max()), first)
        tracks = both_ways(numbered_frames(footage), backwards, queries, predict)
        write_tracks(tracks, table, video, footage, footage.steady_rate or FRAMES_PER_SECOND)
        if any(names):
            write_names(names, legend)
    length = len(footage.names) - len(footage.unreadable)
    print(f"Wrote {queries.track_count} track(s) through {length} frames to {table} and {video}.")
    if any(names):
        print(f"Their names are in {legend}.")


def _points_of(arguments: argparse.Namespace, footage: Footage, first: np.ndarray) -> Given:
    """The points of the table, or of the grid."""
    if not arguments.points:
        spacing = arguments.grid or 32
        check_points((len(first) // spacing) * (first.shape[1] // spacing), f"--grid {spacing}")
        return Given(checked_queries(grid_points(first, spacing)), [], [])
    stored, unit = footage.read_calibration(), arguments.unit
    typed = unit and Calibration(unit_named(unit.unit), get_sides(unit))
    if typed and chosen_scale(stored, typed) is typed:
        require_sides(unit, footage.read_pixel_aspect())
    return read_points(arguments.points, footage.names, first.shape[:2], footage.numbers, stored, typed)


def _backwards(footage: Footage, last: int, first: np.ndarray) -> Numbered:
    """The readable frames from `last` down to 0, read in blocks because a video decodes only forwards."""
    block: dict[int, np.ndarray] = {}
    for number in tqdm(range(last, -1, -1), "backwards", unit="frame", leave=False, disable=not last):
        if not block:
            for earlier in range(max(number - _REVERSED_BYTES // first.nbytes, 0), number + 1):
                with suppress(InputError):  # it is named on the way forwards
                    block[earlier] = footage.frames[earlier]
        if number in block:
            footage._check_sizes((0, number), first, block[number])
            yield number, block.pop(number)
