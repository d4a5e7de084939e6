"""Things too small to count in a frame's statistics: an animal under a fixed camera, a bird in an empty sky."""

import cv2
import numpy as np

WIDEST = 960  # pixels, to which frames are shrunk
RADIUS, SPECK, SEARCH = 8, 5, 40  # of a patch, of one with less background, and how far it is looked for
PLACES = 4  # of the largest change, that are tried
CONTRAST = 8  # gray levels, and times the median deviation, by which a thing stands out
ALIKE = 0.7  # correlation of a patch with itself in the other frame


def detailed(gray: np.ndarray) -> np.ndarray:
    """A frame as the functions here take it: smoothed, float32, at most WIDEST wide."""
    if gray.shape[1] > WIDEST:
        gray = cv2.resize(gray, (WIDEST, max(len(gray) * WIDEST // gray.shape[1], 1)), interpolation=cv2.INTER_AREA)
    return cv2.blur(gray.astype(np.float32), (3, 3))


def standing_out(values: np.ndarray) -> np.ndarray:
    """How far each value is from the median; 0 where noise explains that."""
    distance = np.abs(values - np.median(values[::8, ::8]))
    return distance * (distance > CONTRAST * max(float(np.median(distance[::8, ::8])), 1))


def contrast_of(gray: np.ndarray) -> float:
    """The deviation of the gray levels; of a nearly empty frame a sixteenth of what stands out in it."""
    deviation = float(gray.std())
    return deviation if deviation >= CONTRAST else max(deviation, min(standing_out(gray).max() / 16, CONTRAST))


def travel(before: np.ndarray, after: np.ndarray) -> float:
    """How far the small thing that changed the frame most has moved, as a share of the width; 0 if none has."""
    change = standing_out(after - before)
    if np.count_nonzero(change) > change.size / 10:
        return 0.0
    for _ in range(PLACES):
        _, largest, _, (x, y) = cv2.minMaxLoc(change)
        if not largest:
            break
        # The thing is there in one of the frames; the other has the background, which may fit anywhere.
        there, other = sorted((before, after), key=lambda frame: -patch(frame, x, y).std())
        if distance := distance_to_match(there, other, x, y, RADIUS) or distance_to_match(there, other, x, y, SPECK):
            return distance / before.shape[1]
        cv2.circle(change, (x, y), 2 * RADIUS, (0,), -1)
    return 0.0


def distance_to_match(frame: np.ndarray, other: np.ndarray, x: int, y: int, radius: int) -> float:
    """Pixels from a patch to its like in the other frame; 0 if it changed in place, as a lamp or a clock does."""
    thing = patch(frame, x, y, radius)
    now, then = (cv2.matchTemplate(patch(one, x, y, radius + SEARCH), thing, cv2.TM_SQDIFF) for one in (frame, other))
    in_place = then[SEARCH, SEARCH]
    then[now < 2 * then + in_place / 4] = np.inf  # a twin that was there already
    row, column = np.unravel_index(then.argmin(), then.shape)
    right, down = int(column) - SEARCH, int(row) - SEARCH
    alike = cv2.matchTemplate(patch(other, x + right, y + down, radius), thing, cv2.TM_CCOEFF_NORMED).item()
    distance = float(np.hypot(right, down))
    # A speck of one digit is much like the next digit a few pixels away. A thing that moves so little fits better.
    fit = in_place / (4 if distance <= radius == SPECK else 2)
    return distance if then[row, column] < fit and alike > ALIKE else 0.0


def patch(frame: np.ndarray, x: int, y: int, radius: int = RADIUS) -> np.ndarray:
    """The square around a pixel."""
    return cv2.getRectSubPix(frame, (2 * radius + 1, 2 * radius + 1), (x, y))
