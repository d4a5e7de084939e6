"""Tracks through all frames: forwards from the frame in which a point is given, and backwards from it."""

from collections.abc import Iterable, Iterator
from itertools import chain, islice
from pathlib import Path

import numpy as np
from numpy.typing import ArrayLike

from mdflow.applications.inputs import Predict, checked_frame, open_predictor
from mdflow.applications.queries import Queries, checked_queries
from mdflow.applications.tracker import Tracker
from mdflow.errors import InputError

SPEED = "fast"
Numbered = Iterable[tuple[int, np.ndarray]]
Points = tuple[np.ndarray, np.ndarray]  # positions and visibility


def track(
    frames: Iterable[np.ndarray],
    points: ArrayLike,
    *,
    query_frames: ArrayLike = 0,
    speed: str | None = None,
    checkpoint: Path | str | None = None,
    camera_step: bool = True,
) -> tuple[np.ndarray, np.ndarray]:
    """Positions (T,N,2) float32 and visibility (T,N) bool of points (N,2), (x, y) in pixels.

    frames: RGB or gray arrays, read once and in order, so a generator will do. query_frames: the frame, counted from 0,
    in which the points are given, or one for each (N); frames up to the last of them are kept, to track backwards. The
    position of a point that is hidden or has left the frame is a guess. `speed`, `checkpoint` and `camera_step` are
    those of `Predictor`; without the first two the preset is "fast". Raises InputError for points outside the frames,
    NaN, fewer than two frames, and a changing size.
    """
    if isinstance(frames, str | Path):
        raise InputError(f"Expected frames as arrays, got the path '{frames}'; read it first, or run `mdflow track`.")
    if isinstance(frames, np.ndarray) and min(frames.shape[2:3], default=0) <= 4:
        raise InputError(f"Expected two or more frames, (T,H,W,C) or (T,H,W); got one array of {frames.shape}.")
    queries, rest = checked_queries(points, query_frames), _numbered(frames)
    last = int(queries.frames.max(initial=0))
    head = list(islice(rest, max(last + 1, 2)))
    if len(head) < 2:
        raise InputError(f"Expected two or more frames to track through, got {len(head)}.")
    if last >= len(head):
        raise InputError(f"A point is given in frame {last}; expected `query_frames` from 0 to {len(head) - 1}.")
    queries.require_inside(head[0][1])
    tracks = both_ways(
        chain(head, rest), head[last::-1], queries, open_predictor(speed, checkpoint, camera_step, SPEED)
    )
    positions, visible = map(np.stack, zip(*(found for _, _, found in tracks), strict=True))
    return positions, visible


def _numbered(frames: Iterable[np.ndarray]) -> Iterator[tuple[int, np.ndarray]]:
    first, stored = None, isinstance(frames, list | tuple | np.ndarray)
    for number, given in enumerate(frames):
        frame = checked_frame(given, f"Frame {number}", first)
        first = frame if first is None else first
        yield number, frame if stored else frame.copy()  # a camera's reader may reuse its buffer


def both_ways(
    forwards: Numbered, backwards: Numbered, queries: Queries, predict: Predict
) -> Iterator[tuple[int, np.ndarray, Points]]:
    """Each numbered frame with its points; `backwards` are the frames from where the last track begins to the first."""
    earliest = queries.earliest()
    tracker = Tracker(earliest, predict)
    before = {number: tracker(number, frame) for number, frame in backwards}
    tracker = Tracker(queries, predict)
    for number, frame in forwards:
        positions, visible = tracker(number, frame)
        if (later := earliest.frames > number).any():
            positions[later], visible[later] = (each[later] for each in before.pop(number))
        yield number, frame, (positions, visible)
