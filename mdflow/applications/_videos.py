"""Tracking and interpolation of whole videos, a frame at a time."""

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from fractions import Fraction
from itertools import pairwise, repeat
from pathlib import Path

import cv2
import numpy as np

from mdflow.applications._inputs import Predict
from mdflow.applications._interpolate import Interpolator
from mdflow.applications._track import Tracker
from mdflow.data.decoding._times import usual_gap
from mdflow.inference.outputs.results import VideoFile
from mdflow.system.storage import writing

TRAIL = 16  # frames
ROUNDING = 1e-3  # seconds by which a container's times may be off


@contextmanager
def whole_file(path: Path) -> Iterator[Path]:
    """A file to write to, which becomes `path` once it is complete."""
    partial = path.with_suffix(f".partial{path.suffix}")
    with writing(path):
        try:
            yield partial
            partial.replace(path)
        finally:
            partial.unlink(missing_ok=True)


def write_tracks(frames: Iterable[tuple[int, np.ndarray]], tracker: Tracker, csv: Path, mp4: Path, rate: float) -> None:
    """Write the tracks through numbered frames as a table, and as a video with trails."""
    recent: deque[tuple[np.ndarray, np.ndarray]] = deque(maxlen=TRAIL)
    with (
        whole_file(csv) as table_path,
        whole_file(mp4) as video_path,
        table_path.open("w", encoding="utf-8") as table,
        closing(VideoFile(video_path, rate)) as video,
    ):
        table.write("frame,point,x,y,visible\n")
        for number, frame in frames:
            recent.append(tracker(frame))
            for point, ((x, y), visible) in enumerate(zip(*recent[-1], strict=True)):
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


def frame_rate(seconds: np.ndarray) -> Fraction:
    """The usual rate of frames with these times: a whole or an NTSC one, if rounding explains the difference."""
    gap = usual_gap(np.diff(seconds))
    whole = max(round(1 / gap), 1)
    common = min(Fraction(whole), Fraction(1000 * whole, 1001), key=lambda rate: abs(1 / rate - gap))
    return common if abs(1 / common - gap) * (len(seconds) - 1) < ROUNDING else Fraction(1 / gap)


def at_rate(frames: Iterable[tuple[float, np.ndarray]], rate: Fraction, predict: Predict) -> Iterator[np.ndarray]:
    """Evenly spaced frames from two or more with their times in seconds; across a cut the earlier one is held.

    The last frame is held as long as the one before it, so that the video lasts as long as its sound.
    """
    count, rounding = 0, min(ROUNDING, 0.25 / rate)
    for (start, image1), (end, image2) in pairwise(frames):
        between = None
        while (time := count / rate) < end - rounding:
            if time > start + rounding:
                between = between or Interpolator(image1, image2, predict)
            yield image1 if between is None or between.is_cut else between((time - start) / (end - start))
            count += 1
    yield from repeat(image2, round((end + end - start) * rate) - count)
