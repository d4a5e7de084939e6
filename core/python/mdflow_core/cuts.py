"""Whether two frames have anything to do with each other, by block matching on thumbnails.

Frames are unrelated if most of the picture changes, and next to no changed block is found again anywhere in the other
frame with its neighbours around it. What stands still, as a banner or a laser's glare does, counts only by its area.
No network is asked, so the answer is the same for every preset and all weights.
"""

from typing import NamedTuple

import numpy as np
from numpy.lib.stride_tricks import sliding_window_view

CELLS = 3600  # of a thumbnail: 80x45 for a frame of 16:9
BLOCK, STRIDE = 8, 4  # cells: the side of a block, and the distance between two
SMALLEST = 4 * BLOCK  # cells a side; a smaller frame has too few blocks to search
AROUND = 1, 1, 1, 1, 1  # the weights of the cells from which one stands out
FAINT = 3.0  # gray levels by which a block's pixels must change
NOISE = 3.0  # times the change that white noise leaves in a cell, which a block's change must exceed
COARSE = 0.65  # the share of the pixels' change that must remain in the cells; a codec's smeared noise leaves less
SPECK = 20.0  # gray levels by which particles stand out
JUMP = 40.0  # gray levels between two blank frames of different shots
ALIKE = 0.65  # the correlation from which two blocks show the same
SLACK = 0.08  # by which a match may fall short of a block's best one: a blurred block is alike in many places
NEIGHBOURS = 4  # of a block's eight, so many must be found beside its match
MOST, FEW = 0.55, 5  # at a cut more than this share of the blocks changes, and fewer than so many are found again
# The degrees by which the camera may have rolled, and the factor by which it may have zoomed or come nearer.
VIEWS = (0, 1), (0, 1.17), (0, 1 / 1.17), (14, 1), (-14, 1), (0, 1.37), (0, 1 / 1.37), (28, 1), (-28, 1)


class Comparison(NamedTuple):
    """How two frames go together.

    is_cut: whether they are unrelated. motion: the median distance in pixels at which changed blocks are found again;
    0 if so much of the picture stays within a cell of the thumbnail that nothing is searched.
    """

    is_cut: bool
    motion: float = 0.0


def compare_frames(frame1: np.ndarray, frame2: np.ndarray, most: float = MOST) -> Comparison:
    """Compare two frames of one size, (H,W) or (H,W,C), of any depth. Colour counts as the mean of three channels.

    `most`: the share of the picture that may change without being found again.
    """
    cell = _choose_cell(*frame1.shape[:2])
    frames = _as_numbers(frame1, frame2)
    cells = np.stack([_shrink(frame, cell) for frame in frames])
    pixels = np.stack([_to_gray(frame[:: cell[0], :: cell[1]][: cells.shape[1], : cells.shape[2]]) for frame in frames])
    gains = _stretch(frames, cells, pixels)
    jumps = bool(abs(cells[0].mean() - cells[1].mean()) > JUMP)
    if min(cells.shape[1:]) < SMALLEST:
        return Comparison(jumps)
    picture, cell_noise = _find_picture(cells), _measure_noise(frames, gains, cell)
    cells, pixels = cells[picture].astype(np.float32), pixels[picture].astype(np.float32)
    detail = _extract_detail(cells, cell_noise)
    stands = np.vecdot(*_describe_blocks(detail, STRIDE)) > ALIKE
    changed = ~stands & ((jumps and not stands.any()) | _find_changes(cells, pixels, cell_noise))
    if changed.mean() <= most:
        return Comparison(False)
    shifts = _search(detail, ~stands)
    if len(shifts) < FEW:
        return Comparison(True)
    return Comparison(False, float(np.median(np.linalg.norm(shifts * cell, axis=1))))


def _choose_cell(height: int, width: int) -> tuple[int, int]:
    """The height and width of a thumbnail's cell in pixels: a square, unless the frame is a narrow strip."""
    area, most = height * width / CELLS, max(min(height, width) // SMALLEST, 1)
    side = max(round(area**0.5), 1)
    short, long = (side, side) if side <= most else (most, round(area / most))
    return (short, long) if height <= width else (long, short)


def _as_numbers(*frames: np.ndarray) -> list[np.ndarray]:
    """Frames as (H,W,C), with 0 for NaN and infinity."""
    return [np.atleast_3d(np.where(np.isfinite(one), one, 0) if one.dtype.kind == "f" else one) for one in frames]


def _to_gray(pixels: np.ndarray, across: int = 1) -> np.ndarray:
    """The gray means (...,w) over so many pixels of rows (...,W,C), without alpha; exact enough for any depth."""
    weights = np.tile(np.arange(pixels.shape[-1]) < (3 if pixels.shape[-1] >= 3 else 1), across)
    kind = np.float32 if pixels.itemsize <= 2 else np.float64
    means = pixels.astype(kind).reshape(-1, len(weights)) @ (weights / weights.sum()).astype(kind)
    return means.reshape(*pixels.shape[:-2], -1)


def _shrink(frame: np.ndarray, cell: tuple[int, int]) -> np.ndarray:
    """A frame's gray means (h,w) over cells. The last rows and columns may be left out."""
    (down, across), (height, width) = cell, np.floor_divide(frame.shape[:2], cell)
    total = np.uint16 if frame.dtype == np.uint8 and down <= 257 else np.float64  # the first is much faster
    rows = frame[: height * down, : width * across].reshape(height, down, width * across, -1).sum(1, total)
    return _to_gray(rows, across) / down


def _stretch(frames: list[np.ndarray], cells: np.ndarray, pixels: np.ndarray) -> np.ndarray:
    """Bring the `cells` and `pixels` of deep frames to levels of 8 bits in place, and return each frame's gain.

    They are stretched alike over the range that they use, without outliers such as a hot spot.
    """
    gains = np.ones(2)
    if deep := [number for number, frame in enumerate(frames) if frame.dtype != np.uint8]:
        black, white = np.percentile(pixels[deep], (1, 99))
        gains[deep] = gain = 255 / (white - black or 1)
        for levels in (cells, pixels):
            levels[deep] = ((levels[deep] - black) * gain).clip(-255, 510)
    return gains


def _measure_noise(frames: list[np.ndarray], gains: np.ndarray, cell: tuple[int, int]) -> float:
    """The deviation in gray levels that a frame's white noise leaves in a cell; what stands still does not count.

    It follows Immerkaer's "Fast noise variance estimation" (1996), with the median over a sample of the pixels.
    """
    samples = (sliding_window_view(frame, (3, 3, frame.shape[2]))[:: 3 * cell[0], :: 3 * cell[1]] for frame in frames)
    one, two = (gain * _to_gray(sample) for gain, sample in zip(gains, samples, strict=True))
    curvature = (one - two).reshape(-1, 9) @ np.outer([1, -2, 1], [1, -2, 1]).ravel()
    return float(np.median(np.abs(curvature)) / 5.7 / np.sqrt(np.prod(cell)))  # 5.7 for a deviation of 1 in each frame


def _find_picture(cells: np.ndarray) -> tuple[slice, ...]:
    """The part of thumbnails (2,h,w) between two even bars, left and right or else above and below."""
    for axis in (2, 1):
        is_even, length = np.ptp(cells, (0, 3 - axis)) < 1, cells.shape[axis]
        if bar := min(is_even.argmin(), is_even[::-1].argmin(), (length - 3 * BLOCK) // 2):
            return (*[slice(None)] * axis, slice(bar, length - bar))
    return (slice(None),)


def _extract_detail(cells: np.ndarray, cell_noise: float) -> np.ndarray:
    """The detail of thumbnails at an even contrast, so that no bright edge decides for a whole block."""
    smooth = _blur(cells, (1, 2, 1))  # or a shift by half a cell would change fine texture
    detail = smooth - _blur(smooth, AROUND)
    return detail / np.sqrt(_blur(detail**2, AROUND) + (0.1 + cell_noise / 2) ** 2)


def _find_changes(cells: np.ndarray, pixels: np.ndarray, cell_noise: float) -> np.ndarray:
    """The blocks that change by more than noise and exposure."""
    coarse, fine = (_cut_blocks(one - two, STRIDE).std(-1) for one, two in (cells, pixels))
    is_coarse = _has_particles(pixels - cells) | (coarse > COARSE * fine)
    return (fine > FAINT) & (coarse > NOISE * 2**0.5 * cell_noise) & is_coarse


def _has_particles(specks: np.ndarray) -> bool:
    """Whether pixels (2,h,w) that stand out of their cells in one frame alone are mostly brighter, or mostly darker.

    Particles are as fine as smeared noise, but noise goes both ways.
    """
    passing = specks * (np.abs(specks[0] - specks[1]) > np.abs(specks).min(0))
    lesser, greater = np.sort(np.diff(np.sort(passing, None)[np.multiply(passing.size, (1, 50, 99)) // 100]))
    return bool(greater > max(SPECK, 1.5 * lesser))


def _search(detail: np.ndarray, wanted: np.ndarray) -> np.ndarray:
    """The shifts (N,2), down and across in cells, of those `wanted` blocks of frame 1 that frame 2 has."""
    candidates, size = _describe_blocks(detail[1], 1), detail.shape[1:]
    for view in VIEWS:
        turned = _sample(detail[0], _turn(np.indices(size), size, *view))
        origins = _turn(STRIDE * np.indices(wanted.shape) + (BLOCK - 1) / 2, size, *view) - (BLOCK - 1) / 2
        blocks = _describe_blocks(turned, STRIDE) * (_sample(wanted, origins / STRIDE) > 0.5)[..., None]
        matches, found = _match_blocks(blocks, candidates)
        if found.sum() >= FEW:
            break
    return np.transpose((matches - origins)[:, found])


def _match_blocks(blocks: np.ndarray, candidates: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """For blocks (h,w,D), the places (2,h,w) of the best candidates (H,W,D), and whether the neighbours confirm them.

    A neighbour confirms a match if it fits beside it nearly as well as anywhere, as on a repeating pattern too.
    """
    scores = blocks.reshape(-1, BLOCK**2) @ candidates.reshape(-1, BLOCK**2).T
    best = np.stack(np.unravel_index(scores.argmax(1), candidates.shape[:2])).reshape(2, *blocks.shape[:2])
    alike = (scores > np.maximum(scores.max(1, keepdims=True) - SLACK, ALIKE)).reshape(
        *blocks.shape[:2], *candidates.shape[:2]
    )
    around = np.indices((3, 3)).reshape(2, 9, 1, 1) - 1
    neighbours = (np.indices(blocks.shape[:2])[:, None] + around * (BLOCK // STRIDE))[:, :, None]
    beside = (best[:, None] + around * BLOCK)[:, :, None] + around[:, None]  # give or take a cell
    index = np.stack(np.broadcast_arrays(*neighbours, *beside))
    inside = ((index >= 0) & (index < np.reshape(alike.shape, (4, 1, 1, 1, 1)))).all(0)
    fits = (alike[tuple(index * inside)] & inside).any(1)
    return best, fits[4] & (fits.sum(0) > NEIGHBOURS)  # the fifth of the nine is the block itself


def _cut_blocks(planes: np.ndarray, stride: int) -> np.ndarray:
    """The blocks (...,h,w,BLOCK²) of planes (...,H,W)."""
    windows = sliding_window_view(planes, (BLOCK, BLOCK), (-2, -1))[..., ::stride, ::stride, :, :]  # type: ignore[call-overload]
    return np.asarray(windows).reshape(*windows.shape[:-2], -1)


def _describe_blocks(detail: np.ndarray, stride: int) -> np.ndarray:
    """Blocks as vectors whose product is their correlation. That of a blank block is 0."""
    blocks = _cut_blocks(detail, stride)
    blocks = blocks - blocks.mean(-1, keepdims=True)
    return blocks / np.sqrt(np.vecdot(blocks, blocks) + 1e-3)[..., None]


def _turn(places: np.ndarray, size: tuple[int, ...], degrees: float, zoom: float) -> np.ndarray:
    """Places (2,h,w), turned and shrunk about the middle of a plane of that size."""
    middle, angle = (np.reshape(size, (2, 1, 1)) - 1) / 2, np.radians(degrees)
    rotation = [[np.cos(angle), -np.sin(angle)], [np.sin(angle), np.cos(angle)]]
    return np.tensordot(rotation, places - middle, 1) / zoom + middle


def _sample(plane: np.ndarray, places: np.ndarray) -> np.ndarray:
    """The bilinear values of a plane at places (2,h,w), rows first; 0 outside."""
    framed = np.pad(plane.astype(np.float32), ((1, 2), (1, 2)))
    (down, across), corner = np.modf((places + 1).clip(0, np.reshape(plane.shape, (2, 1, 1)) + 1).astype(np.float32))
    y, x = corner.astype(int)
    upper, lower = ((1 - across) * framed[row, x] + across * framed[row, x + 1] for row in (y, y + 1))
    return (1 - down) * upper + down * lower


def _blur(planes: np.ndarray, weights: tuple[int, ...]) -> np.ndarray:
    """The weighted means of planes (...,h,w), down and across; the border goes on beyond them."""
    for _ in range(2):
        height = planes.shape[-2]
        padded = planes.take(np.arange(height + len(weights) - 1) - len(weights) // 2, axis=-2, mode="clip")
        rows = [weight / sum(weights) * padded[..., row : row + height, :] for row, weight in enumerate(weights)]
        planes = np.add.reduce(rows).mT
    return planes
