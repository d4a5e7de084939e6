"""Tracks as a table, and as a video with trails."""

import csv
from collections import deque
from collections.abc import Iterable, Sequence
from pathlib import Path

import cv2
import numpy as np

from mdflow.applications.track import Points
from mdflow.data.reading.footage import Footage
from mdflow.inference.outputs.results import VideoFile
from mdflow.system.storage import whole_file
from mdflow.system.text import as_cell

TRAIL = 16  # frames


def write_names(names: Sequence[str], path: Path) -> None:
    """Write the name of each track beside its number."""
    with whole_file(path) as partial, partial.open("w", encoding="utf-8", newline="") as table:
        csv.writer(table).writerows([("point", "name"), *enumerate(map(as_cell, names))])


def write_tracks(
    tracks: Iterable[tuple[int, np.ndarray, Points]], path: Path, mp4: Path, footage: Footage, rate: float
) -> None:
    """Write the points in the footage's frames as a table, and as a video with trails."""
    recent: deque[Points] = deque(maxlen=TRAIL)
    index = 0
    with (
        whole_file(path) as table_path,
        VideoFile(mp4, rate, lambda: round(footage.ticks[index])) as video,
        table_path.open("w", encoding="utf-8") as table,
    ):
        table.write("frame,point,x,y,visible\n")
        for index, frame, points in tracks:
            number = footage.numbers[index]
            recent.append(points)
            for point, ((x, y), visible) in enumerate(zip(*points, strict=True)):
                table.write(f"{number},{point},{x:.3f},{y:.3f},{int(visible)}\n")
            video.write("", with_trails(frame, recent))


def with_trails(frame: np.ndarray, recent: Sequence[tuple[np.ndarray, np.ndarray]]) -> np.ndarray:
    """An RGB frame with its visible points, each with its path since it was last hidden."""
    positions, visible = map(np.stack, zip(*reversed(recent), strict=True))
    lengths, pixels = visible.cumprod(0).sum(0), np.rint(positions).astype(np.int32)
    colours = cv2.applyColorMap(np.linspace(0, 220, len(lengths)).astype(np.uint8), cv2.COLORMAP_HSV).reshape(-1, 3)
    picture, width = frame.copy(), 1 + max(frame.shape) // 1000
    for point in np.flatnonzero(lengths):
        path, colour = pixels[: lengths[point], point].copy(), colours[point].tolist()
        cv2.polylines(picture, [path], False, colour, width, cv2.LINE_AA)
        cv2.circle(picture, path[0].tolist(), 2 * width, colour, cv2.FILLED, cv2.LINE_AA)
    return picture
