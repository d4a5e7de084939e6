"""Two cases of made pictures and studios that need no judgement, and in which the learned steps of the review err.

Images are (H,W,3) uint8, flows (2,H,W) in pixels.
"""

from collections.abc import Sequence

import cv2
import numpy as np

from mdflow.inference.refiner.carrying import NOISE as FIT_NOISE
from mdflow.inference.refiner.carrying import WINDOW

PATTERN = 2  # gray levels within 3×3 pixels: a patch with less is found again anywhere
AROUND, EACH_SIDE = 0.75, 0.2  # shares of the frame's border that a ground covers: a sky or a wall has less
NOISE = 4.0  # a ground may vary by so many deviations of its noise
EVEN, NOISIEST = 2, 10  # gray levels: the least and the most that this allows
THINGS = 16  # more, such as particles, cells or stars, show a motion that goes on between them
_CROWD = 64  # things: up to so many the ground keeps a growing share of that motion, so that one more changes little
WIDE = 33  # pixels: narrower gaps move with what is around them
_COARSER = 0.25  # a moving ground counts things that are twice as far off by so much, area for area
FITS_BETTER = 0.8  # times the misfit of no motion: then the ground has a faint pattern that moves
# A vote is undone where the flow before it has this share of its misfit, at that share of a square of so many pixels.
_WORSE, _MANY, _AROUND = 0.9, 0.35, 41


def kept_where_exact(images: Sequence[np.ndarray], before: np.ndarray, voted: np.ndarray) -> np.ndarray:
    """A vote's flow, in place, without its changes to pixels whose pattern was found again to the last bit.

    The votes learned from frames with noise, and know nothing of a fit as good as that of a screen or a sprite.
    """
    rows, columns = np.nonzero((np.abs(voted - before) > 0.1).any(0))
    right, down = np.rint(np.nan_to_num(before[:, rows, columns])).astype(np.intp)
    alike = np.flatnonzero(
        (pixels_at(images[0], rows, columns) == pixels_at(images[1], rows + down, columns + right)).all(-1)
    )
    rows, columns, right, down = (one[alike] for one in (rows, columns, right, down))
    below, beside = np.indices((3, 3)).reshape(2, 9, 1) - 1
    own = pixels_at(images[0], rows + below, columns + beside)
    found = pixels_at(images[1], rows + below + down, columns + beside + right)
    exact = (own == found).all((0, 2)) & (np.ptp(own, axis=0).max(-1) >= PATTERN)
    voted[:, rows[exact], columns[exact]] = before[:, rows[exact], columns[exact]]
    return voted


def unless_worse(gray1: np.ndarray, gray2: np.ndarray, before: np.ndarray, voted: np.ndarray) -> np.ndarray:
    """A vote's flow (2,H,W), but the one before it where that fits better all around: votes smooth eddies away."""
    rows, columns = np.indices(gray2.shape, np.float32)
    old, new = (
        cv2.blur(
            np.abs(cv2.remap(gray2, columns + u, rows + v, cv2.INTER_LINEAR, borderMode=cv2.BORDER_REPLICATE) - gray1),
            (WINDOW, WINDOW),
        )
        for u, v in (before, voted)
    )
    worse = (old + FIT_NOISE < _WORSE * new).astype(np.float32)
    return np.where(cv2.blur(worse, (_AROUND, _AROUND)) > _MANY, before, voted)


def pixels_at(image: np.ndarray, rows: np.ndarray, columns: np.ndarray) -> np.ndarray:
    """The colours at these places; beyond the frame those of its border."""
    return np.asarray(image[rows.clip(0, image.shape[0] - 1), columns.clip(0, image.shape[1] - 1)])


def with_still_ground(images: Sequence[np.ndarray], flow: np.ndarray) -> np.ndarray:
    """The flow, in place, with no motion on one even colour that lies around all things.

    Nothing shows how such a ground moves, and the review would give it the motion of the things.
    """
    if min(flow.shape[1:]) < WIDE:
        return flow
    colours = ground_colours(images[0])
    if colours is None or ground_colours(images[1]) is None:
        return flow
    first, second = (cv2.blur(image, (3, 3)) for image in images)
    even = cv2.medianBlur(cv2.inRange(first, *colours), 3)
    kept = max(things_on(even) - THINGS, 0) / (_CROWD - THINGS)
    if kept < 1:
        ground = outside(even)
        if not shows_motion(first, second, flow, ground):
            np.copyto(flow, kept * flow if kept else 0, where=ground)
    return flow


def with_moving_ground(images: Sequence[np.ndarray], flow: np.ndarray) -> np.ndarray:
    """The flow, in place, with the motion of the nearest things on one even colour that lies around all of them."""
    colours = None if min(flow.shape[1:]) < WIDE else ground_colours(images[0])
    if colours is None or ground_colours(images[1]) is None:
        return flow
    things = cv2.medianBlur(cv2.inRange(cv2.blur(images[0], (3, 3)), *colours), 3) == 0
    sums = _spread(np.dstack([*(flow * things), things]).astype(np.float32)).transpose(2, 0, 1)
    return np.asarray(np.divide(sums[:2], sums[2], out=flow, where=~things & (sums[2] > 0)))


def _spread(maps: np.ndarray) -> np.ndarray:
    """Maps (H,W,3) plus ever coarser and fainter copies of them, so that each value reaches every place."""
    height, width = maps.shape[:2]
    if height == width == 1:
        return maps
    even = cv2.copyMakeBorder(maps, 0, height % 2, 0, width % 2, cv2.BORDER_REPLICATE)
    coarse = _spread(cv2.resize(even, None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA))
    return np.asarray(maps + _COARSER * cv2.resize(coarse, even.shape[1::-1])[:height, :width])


def ground_colours(image: np.ndarray) -> tuple[np.ndarray, np.ndarray] | None:
    """The lowest and the highest colour of an even ground along the frame's border, if there is one."""
    strips = image[:3], image[-3:], image[:, :3].swapaxes(0, 1), image[:, -3:].swapaxes(0, 1)
    sides = [cv2.blur(np.ascontiguousarray(strip), (3, 3))[1, ::4].astype(np.float32) for strip in strips]
    border = np.concatenate(sides)
    colour = np.median(border, axis=0)
    deviation = float(np.median(np.abs(np.diff(border, axis=0))))  # of neighbours: a slope is no noise
    reach = min(max(NOISE * deviation, EVEN), NOISIEST)
    even = [(np.abs(side - colour) <= reach).all(-1) for side in sides]
    if np.concatenate(even).mean() < AROUND or min(side.mean() for side in even) < EACH_SIDE:
        return None
    return colour - reach, colour + reach


def things_on(even: np.ndarray) -> int:
    """How many things interrupt a mask (H,W) uint8; those within a few pixels of each other are one."""
    covered = cv2.resize(even, None, fx=0.25, fy=0.25, interpolation=cv2.INTER_AREA) < 200
    return cv2.connectedComponents(cv2.dilate(covered.view(np.uint8), np.ones((3, 3), np.uint8)))[0] - 1


def outside(even: np.ndarray) -> np.ndarray:
    """Of a mask (H,W) uint8 the wide parts that reach the frame's border, as bool."""
    wide = cv2.morphologyEx(even, cv2.MORPH_OPEN, np.ones((WIDE, WIDE), np.uint8))
    framed = cv2.copyMakeBorder(wide, 1, 1, 1, 1, cv2.BORDER_CONSTANT, value=(255,))
    cv2.floodFill(framed, None, (0, 0), (1,))
    return np.asarray(framed[1:-1, 1:-1] == 1)


def shows_motion(first: np.ndarray, second: np.ndarray, flow: np.ndarray, where: np.ndarray) -> bool:
    """Whether the frames fit clearly better along the flow than without, where a mask is set."""
    rows, columns = (8 * one for one in np.nonzero(where[::8, ::8]))
    right, down = np.rint(np.nan_to_num(flow[:, rows, columns])).astype(np.intp)
    own = first[rows, columns].astype(np.int16)
    # To whole pixels, since what is interpolated has less noise; and not where a thing has come to lie.
    along, still = (
        np.abs(pixels_at(second, *at) - own).max(-1) for at in ((rows + down, columns + right), (rows, columns))
    )
    bare = np.maximum(along, still) <= 2 * NOISIEST
    return bool(along[bare].sum() < FITS_BETTER * still[bare].sum())
