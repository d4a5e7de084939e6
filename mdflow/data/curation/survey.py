"""Pass over a clip once, frame by frame, and measure what curation decides by."""

from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

import cv2
import numpy as np
from tqdm import tqdm

from mdflow.data.curation.small_things import contrast_of, detailed, travel
from mdflow.data.cuts import compare_frames
from mdflow.errors import InputError

SMALL_WIDTH = 320
SMALLEST = 32  # pixels a side: on fewer OpenCV's DIS, preset fast, ends the process or gives NaN
BORDER_EVERY = 8
REACH = 8
FAR_EVERY = 4
_CALM = 1 / 256  # of the width: below such motion in REACH frames small things are looked for


@dataclass
class Survey:
    """What one pass over a clip of n frames found; the arrays have one entry a frame.

    change: gray levels by which the most changed 5×5 part differs from the last distinct frame, at small
    size. motion: from the last distinct frame, the mean length of flow over the fastest tenth, in pixels of
    the frames. far_motion: the same from REACH distinct frames before, as a share of the width; NaN where
    not measured. cut: whether the frame has nothing to do with the last distinct one.
    spread: deviation of the gray levels.
    brightest_row, brightest_column: the brightest 99th percentile that each row and column ever had.
    """

    change: np.ndarray
    motion: np.ndarray
    far_motion: np.ndarray
    cut: np.ndarray
    spread: np.ndarray
    unreadable: dict[int, str] = field(default_factory=dict)
    brightest_row: np.ndarray | None = None
    brightest_column: np.ndarray | None = None


def survey_clip(frames: Sequence[np.ndarray], same: float, blank: float) -> Survey:
    """Measure every frame of a clip.

    In gray levels: a change below `same` is a repetition, a spread below `blank` an empty picture. A frame of
    another size than the first, or one that cannot be read, is unreadable.
    """
    count = len(frames)
    survey = Survey(*(np.full(count, start) for start in (np.inf, 0.0, np.nan, False, 0.0)))
    distinct: deque[np.ndarray] = deque(maxlen=REACH)
    details: deque[np.ndarray] = deque(maxlen=REACH)  # of the same frames
    seen, last = 0, None
    for number, image in readable(frames, survey.unreadable):
        gray = cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)
        if number % BORDER_EVERY == 0 or survey.brightest_row is None:
            watch_borders(survey, gray)
        small = shrink(gray)
        survey.spread[number] = contrast_of(small)
        if survey.spread[number] < blank:
            # Flow to or from an empty picture means nothing: what follows starts afresh.
            distinct.clear()
            continue
        detail = detailed(gray)
        if distinct:
            survey.cut[number], fast = compare_frames(last, gray)
            slow = _motion(dis_flow(distinct[-1], small), details[-1], detail, _CALM / REACH) * gray.shape[1]
            survey.motion[number] = max(slow, fast)  # DIS loses fast motion
            survey.change[number] = largest_change(distinct[-1], small)
        if survey.change[number] >= same:
            if len(distinct) == REACH and seen % FAR_EVERY == 0:
                far = _motion(dis_flow(distinct[0], small), details[0], detail, _CALM)
                # In REACH frames a quick thing may have left the range of the search.
                survey.far_motion[number] = far if far >= _CALM else max(far, REACH * travel(details[-1], detail))
            distinct.append(small)
            details.append(detail)
            seen, last = seen + 1, gray
    return survey


def _motion(flow: np.ndarray, before: np.ndarray, after: np.ndarray, calm: float) -> float:
    """The motion as a share of the width: by the flow, or where that is below `calm`, by a small thing."""
    motion = fastest(flow) / flow.shape[1]
    return motion if motion >= calm else max(motion, travel(before, after))


def readable(frames: Sequence[np.ndarray], unreadable: dict[int, str]) -> Iterator[tuple[int, np.ndarray]]:
    """The frames that can be read and have the first one's size, with their numbers; why not for the others."""
    shape = None
    for number in tqdm(range(len(frames)), desc="looking at frames", leave=False, disable=None):
        try:
            image = frames[number]
        except InputError as error:
            unreadable[number] = str(error)
            continue
        shape = shape or image.shape
        if image.shape == shape:
            yield number, image
        else:
            unreadable[number] = f"it is {image.shape[1]}x{image.shape[0]}, the first is {shape[1]}x{shape[0]}"


def shrink(gray: np.ndarray) -> np.ndarray:
    """The frame at SMALL_WIDTH or its own width, whichever is less, but no side below SMALLEST."""
    height, width = gray.shape
    scale = max(min(SMALL_WIDTH / width, 1), SMALLEST / min(height, width))
    size = (round(width * scale), round(height * scale))
    return cv2.resize(gray, size, interpolation=cv2.INTER_AREA)


def dis_flow(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """The flow of OpenCV's DIS at its preset fast."""
    return cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_FAST).calc(before, after, None)


def fastest(flow: np.ndarray) -> float:
    """Mean length of the flow over the fastest tenth of the pixels: small movers count, noise hardly."""
    length = np.sort(np.linalg.norm(flow, axis=2), axis=None)
    return float(length[-max(length.size // 10, 1) :].mean())


def largest_change(before: np.ndarray, small: np.ndarray) -> float:
    """The gray levels by which the most changed 5×5 pixels of two small frames differ."""
    return float(cv2.blur(cv2.absdiff(before, small).astype(np.float32), (5, 5)).max())


def watch_borders(survey: Survey, gray: np.ndarray) -> None:
    """Remember how bright each row and column has been."""
    row, column = np.percentile(gray, 99, axis=1), np.percentile(gray, 99, axis=0)
    if survey.brightest_row is None:
        survey.brightest_row, survey.brightest_column = row, column
    else:
        survey.brightest_row = np.maximum(survey.brightest_row, row)
        survey.brightest_column = np.maximum(survey.brightest_column, column)
