"""Motion that no patch can tell, so that the learned steps guess it, but that a whole region or a single pixel does.

Images are (H,W,3) uint8; flows are (2,H,W) in pixels, and are changed in place. core/src/pipeline/ambiguities.h
computes the same.
"""

from collections.abc import Iterator, Sequence

import cv2
import numpy as np

from scripts.make_weights.refiner.special_cases import pixels_at

WAYS = np.array([(0, 1), (0, -1), (1, 0), (-1, 0)])  # down and right
FEWEST = 128  # cells of a region: in photographs the learned steps know smaller ones better than their outlines do
FLAT, SAME, SHARP = 3, 12, 36  # gray levels: between cells of one colour, between its pixels, and across an outline
POINTS, FARTHEST, REACH = 96, 16, 3  # at most on an outline; pixels to it from a flat cell; and around it
LATTICE = 4 * (np.indices((17, 17)).reshape(2, -1).T - 8)  # shifts to try where the flow on an outline is of no use
MOVING = 0.5  # pixels
WITNESSES = 2, 8  # with edges each way in 3×3 cells of 8 pixels: to stop a pixel that does not fit, and one that does
NOISE, CONTRAST = 8, 48  # gray levels: by which a still pixel may change, and the least of its pattern


def regions_of(mask: np.ndarray) -> Iterator[tuple[np.ndarray, np.ndarray]]:
    """The rows and columns of each large part of a mask, in the order of their first cells."""
    count, labels, boxes, _ = cv2.connectedComponentsWithStatsWithAlgorithm(mask.view(np.uint8), 4, cv2.CV_32S, 0)
    for label in range(1, count):
        left, top, width, height, area = boxes[label]
        if area >= FEWEST:
            rows, columns = np.nonzero(labels[top : top + height, left : left + width] == label)
            yield rows + top, columns + left


def pixels_around(cells: tuple[np.ndarray, np.ndarray], side: int, more: int, size: Sequence[int]) -> np.ndarray:
    """A mask (H,W) of cells with so many pixels a side, and of so many `more` around them."""
    mask = np.zeros([-(-length // side) for length in size], np.uint8)
    mask[cells] = 1
    grown = cv2.dilate(mask, np.ones((2 * more + 1,) * 2, np.uint8))
    return np.asarray(grown.repeat(side, 0).repeat(side, 1)[: size[0], : size[1]] > 0)


def unlike(one: np.ndarray, other: np.ndarray) -> np.ndarray:
    """The largest difference of the channels of colours."""
    return np.asarray(np.abs(one.astype(np.int16) - other).max(-1))


def _misfit(images: Sequence[np.ndarray], y: np.ndarray, x: np.ndarray, motions: np.ndarray) -> np.ndarray:
    """Of pixels along their motions (2,n), in green; NaN for those that leave the frame."""
    (height, width), row, column = images[1].shape[:2], y + motions[1], x + motions[0]
    inside = (row >= 0) & (row < height - 1) & (column >= 0) & (column < width - 1)
    top, left = (np.where(inside, one, 0).astype(np.intp) for one in (row, column))
    green, right, down = images[1][..., 1], column - left, row - top
    above, under = ((1 - right) * green[one, left] + right * green[one, left + 1] for one in (top, top + 1))
    return np.where(inside, np.abs(above + down * (under - above) - images[0][y, x, 1]), np.nan)


class Outline:
    """Points (n,2) at which the colours (n,3) of a region end, and the `ways` (n,2) out of it: row and column."""

    def __init__(self, image: np.ndarray, starts: np.ndarray, ways: np.ndarray, colours: np.ndarray) -> None:
        steps = unlike(self.along(image, starts, ways, np.arange(FARTHEST + 2)), colours[:, None])
        first, each = (steps[:, :FARTHEST] > SAME).argmax(1), np.arange(len(starts))
        sharp = (first > 0) & (np.maximum(steps[each, first + 1], steps[each, first + 2]) > SHARP)
        self.points, self.ways, self.colours = (starts + first[:, None] * ways)[sharp], ways[sharp], colours[sharp]

    @staticmethod
    def along(image: np.ndarray, starts: np.ndarray, ways: np.ndarray, steps: np.ndarray) -> np.ndarray:
        """The colours (...,n,steps,3) on lines."""
        return pixels_at(image, *np.moveaxis(starts[..., None, :] + steps[:, None] * ways[:, None], -1, 0))

    def misses(self, image: np.ndarray, shifts: np.ndarray) -> np.ndarray:
        """By how many pixels (k,n), up to REACH, the colours end farther out in an image behind shifts (k,2)."""
        seen = self.along(image, self.points + shifts[:, None], self.ways, np.arange(-REACH, REACH))
        return np.asarray((unlike(seen, self.colours[:, None]) <= SAME).cumprod(-1).sum(-1) - REACH)

    def motion(self, image: np.ndarray, guesses: np.ndarray) -> np.ndarray | None:
        """The shift (down, right) that lays it on an image, if one does, from the best of the guesses (k,2) on."""
        around = np.indices((3, 3)).reshape(2, 9).T[[4, 0, 1, 2, 3, 5, 6, 7, 8]] - 1
        shift = guesses[np.abs(self.misses(image, guesses)).sum(1).argmin()]
        for _ in range(FARTHEST):
            if (best := np.abs(self.misses(image, shift + around)).sum(1).argmin()) == 0:
                break
            shift = shift + around[best]
        (misses,) = self.misses(image, shift[None])
        near = np.abs(misses) <= 1
        if 5 * near.sum() < 4 * len(near):
            return None
        ways = self.ways[near]
        return np.asarray(shift + misses[near] @ ways / np.maximum(np.abs(ways).sum(0), 1))


def follow_outlines(images: Sequence[np.ndarray], quarter: np.ndarray, flow: np.ndarray) -> None:
    """Move each region of flat colour with its outline, where that keeps its shape. `quarter`: image 1 at that size."""
    padded = np.pad(quarter[..., :3], ((1, 1), (1, 1), (0, 0)), "edge")
    height, width = quarter.shape[:2]
    beside = (padded[1 + down : 1 + down + height, 1 + right : 1 + right + width] for down, right in WAYS)
    flat = np.all([unlike(quarter[..., :3], other) <= FLAT for other in beside], 0)
    framed = np.pad(flat.view(np.uint8), 1, constant_values=2)
    for region in regions_of(flat):
        cells = np.stack(region, 1)
        beyond = framed[tuple((cells[:, None] + WAYS + 1).transpose(2, 0, 1))]
        rim, way = np.nonzero(beyond == 0)
        if 2 * (beyond == 2).sum() > len(rim):  # a background: the outlines in it are those of things
            continue
        taken = np.unique(np.arange(POINTS) * len(rim) // POINTS)
        starts = cells[rim[taken]]
        outline = Outline(images[0], 4 * starts + 2, WAYS[way[taken]], quarter[(*starts.T, np.s_[:3])])
        if 4 * len(outline.points) < 3 * len(taken):
            continue
        inner = np.minimum(outline.points - outline.ways, np.array(flow.shape[1:]) - 1).clip(0)
        guesses = np.rint(np.nan_to_num(flow[::-1, inner[:, 0], inner[:, 1]].T)).astype(np.intp)
        middle = np.sort(guesses, 0)[len(guesses) // 2]
        motion = outline.motion(images[1], np.vstack([middle, guesses[::2]]))
        if motion is None:
            motion = outline.motion(images[1], middle + LATTICE)
        if motion is not None:
            y, x = np.nonzero(pixels_around(region, 4, 3, flow.shape[1:]))
            colour = outline.colours[len(outline.colours) // 2]
            off = (unlike(images[0][y, x], colour) <= SAME) & (np.abs(flow[::-1, y, x].T - motion).max(1) > 1)
            flow[:, y[off], x[off]] = motion[::-1, None]


def hold_overlays(images: Sequence[np.ndarray], flow: np.ndarray) -> None:
    """Stop the pixels whose strong pattern stays in place, where many such do not fit their motion: letters and logos.

    An edge that moves along itself stays in place too, so those that do not fit must have edges both ways.
    """
    one, two = (np.ascontiguousarray(image[..., 1]) for image in images)
    square = np.ones((3, 3), np.uint8)
    stays = cv2.dilate(cv2.absdiff(one, two), square) <= NOISE
    stays &= cv2.morphologyEx(one, cv2.MORPH_GRADIENT, square) >= CONTRAST
    y, x = (one + 1 for one in np.nonzero((stays & (np.abs(flow).sum(0) > MOVING))[1:-1, 1:-1]))
    misfits = [_misfit(images, y + down, x + right, flow[:, y, x]) for down, right in WAYS]
    wrong = ~(np.max(misfits, 0) <= 2 * NOISE)
    across, downwards = (np.abs(one[y + a, x + b].astype(np.int16) - one[y - a, x - b]) for a, b in WAYS[::2])
    counts = np.zeros((2, *(-(-side // 8) for side in one.shape)), np.float32)
    for count, witness in zip(counts, (across > 2 * downwards + NOISE, downwards > 2 * across + NOISE), strict=True):
        np.add.at(count, (y[wrong & witness] // 8, x[wrong & witness] // 8), 1)
        count[:] = cv2.boxFilter(count, -1, (3, 3), normalize=False, borderType=cv2.BORDER_CONSTANT)
    held = counts.min(0)[y // 8, x // 8] >= np.where(wrong, *WITNESSES)
    down, right = np.indices((3, 3)).reshape(2, 9, 1) - 1
    flow[:, y[held] + down, x[held] + right] = 0
