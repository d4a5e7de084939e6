"""Pictures of flows, (H,W,3) uint8 RGB: by colour, occlusion, error, and panels of them with labels."""

from collections.abc import Sequence

import cv2
import numpy as np

from mdflow.data.sample import known_pixels
from mdflow.errors import InputError

# The colour wheel of Baker et al. (IJCV 2011): hues at these places of a circle of 55 steps, linear between.
# It is looked up at 4096 angles: interpolating at every pixel takes longer than some networks.
WHEEL_PLACES = np.array([0, 15, 21, 25, 36, 49, 55])
WHEEL_COLOURS = np.array(
    [[255, 0, 0], [255, 255, 0], [0, 255, 0], [0, 255, 255], [0, 0, 255], [255, 0, 255], [255, 0, 0]]
)
ANGLES = 4096
HUES = np.stack(
    [np.interp(np.linspace(0, WHEEL_PLACES[-1], ANGLES + 1), WHEEL_PLACES, c) for c in WHEEL_COLOURS.T],
    axis=-1,
).astype(np.float32)
_INKS = np.pad(255 - HUES, ((0, 0), (0, 1)))  # what each hue takes from white; rows of 16 bytes are copied fastest
_STRIP = 1 << 14  # pixels that are coloured at a time, so that they stay in the cache
UNKNOWN_COLOUR = (0, 0, 0)
SMALLEST_SCALE = 1.0  # pixels that have full colour at least, so that the noise of a still scene stays pale
SMALLEST_CAPTION = 16
GAP = 2


def flow_to_colour(flow: np.ndarray, largest: float | None = None, valid: np.ndarray | None = None) -> np.ndarray:
    """Flow (H,W,2) by colour: the hue is the direction, white is standing still (Baker et al. 2011).

    `largest` is the speed in pixels that has full colour, by default the fastest known pixel's; what is
    faster has it too (the original darkens it). Pixels that are unknown or not `valid` (H,W) are black.
    Vectors (...,2) in any other shape, such as a stack of flows, give colours (...,3).
    """
    known = known_pixels(flow)
    if valid is not None:
        known &= valid
    is_whole = known.all()
    flow = np.asarray(flow if is_whole else np.where(known[..., None], flow, 0), np.float32).reshape(1, -1, 2)
    if largest is None:
        largest = float(_polar(flow)[0].max())
    colour = np.empty((*known.shape, 3), np.uint8)
    for strip in (slice(first, first + _STRIP) for first in range(0, known.size, _STRIP)):
        speed, angle = _polar(flow[:, strip])
        ink = _INKS.take(np.rint(angle * (ANGLES / (2 * np.pi))).astype(np.intp), axis=0)
        ink *= cv2.merge([np.minimum(speed / np.float32(max(largest, 1e-6)), 1)] * 4)
        levels = cv2.convertScaleAbs(ink, alpha=-1, beta=255)
        colour.reshape(1, -1, 3)[:, strip] = cv2.cvtColor(levels, cv2.COLOR_RGBA2RGB)
    if not is_whole:
        colour[~known] = UNKNOWN_COLOUR
    return colour


def _polar(flow: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    x, y = cv2.split(flow)
    return cv2.cartToPolar(x, y)


def typical_speed(flow: np.ndarray) -> float:
    """The speed that 99 % of the known pixels stay below, in pixels, or SMALLEST_SCALE: for flow_to_colour."""
    # A picture's few thousand pixels tell it as well as all of them.
    step = max(round((flow.size / 20000) ** 0.5), 1)
    few = flow[::step, ::step]
    speed = np.linalg.norm(few[known_pixels(few)], axis=-1)
    return max(float(np.quantile(speed, 0.99)), SMALLEST_SCALE) if speed.size else SMALLEST_SCALE


def occlusion_image(visible: np.ndarray) -> np.ndarray:
    """Mask (H,W), 1 = visible, as a picture: the occluded pixels are white."""
    return gray_image(1 - visible.astype(np.float32))


def gray_image(share: np.ndarray) -> np.ndarray:
    """A map (H,W) in [0,1] as a picture from black to white."""
    return _gray_to_rgb((255 * share).round().astype(np.uint8))


def error_image(error: np.ndarray, valid: np.ndarray | None = None, largest: float = 10.0) -> np.ndarray:
    """Error (H,W) in pixels from black (0) over red to white (`largest` or more); unknown is gray."""
    known = np.isfinite(error)
    if valid is not None:
        known &= valid
    share = np.clip(np.where(known, error, 0) / largest, 0, 1)
    picture = cv2.applyColorMap((255 * share).round().astype(np.uint8), cv2.COLORMAP_HOT)[..., ::-1].copy()
    picture[~known] = 128
    return picture


def panel(
    rows: Sequence[Sequence[np.ndarray]], labels: Sequence[Sequence[str]] = (), *, _caption: int = SMALLEST_CAPTION
) -> np.ndarray:
    """One picture from rows of pictures (h,w,3) or (h,w), each cell resized to the first one's size.

    `labels` has the cells' captions in the same layout; rows or ends of rows may be missing. Rows of
    unequal length are filled with white.
    """
    if not rows or not rows[0]:
        raise InputError("A panel needs at least one row with one picture.")
    height, width = rows[0][0].shape[:2]
    columns = max(len(row) for row in rows)
    caption = max(_caption, height // 25, width // 40) if any(text for row in labels for text in row) else 0
    canvas = np.full((len(rows) * (height + caption + GAP) - GAP, columns * (width + GAP) - GAP, 3), 255, np.uint8)
    for i, row in enumerate(rows):
        for j, picture in enumerate(row):
            top, left = i * (height + caption + GAP), j * (width + GAP)
            cell = canvas[top : top + caption + height, left : left + width]
            cell[caption:] = _resized(picture, (height, width))
            if i < len(labels) and j < len(labels[i]):
                _write(cell[:caption], labels[i][j])
    return canvas


def _gray_to_rgb(picture: np.ndarray) -> np.ndarray:
    return np.repeat(picture[..., None], 3, axis=-1) if picture.ndim == 2 else picture


def _resized(picture: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    if picture.shape[:2] != size:
        picture = cv2.resize(picture, (size[1], size[0]), interpolation=cv2.INTER_AREA)
    return _gray_to_rgb(picture)


def _write(strip: np.ndarray, text: str) -> None:
    # The built-in font has no accents or Greek: a caption is plain ASCII. Drawn on a copy, since a slice of
    # the canvas is not contiguous.
    drawn, text = np.ascontiguousarray(strip), text.encode("ascii", "replace").decode()
    height, width = strip.shape[:2]
    place, font, scale = (2, round(0.7 * height)), cv2.FONT_HERSHEY_SIMPLEX, height / 42
    # The font's sizes are whole pixels, so the text's width does not follow the scale exactly.
    while (taken := cv2.getTextSize(text, font, scale, 1)[0][0]) > max(width - 4, 1) and scale > 0.01:
        scale *= min(max(width - 4, 1) / taken, 0.95)
    cv2.putText(drawn, text, place, font, scale, (0, 0, 0), max(1, round(scale)), cv2.LINE_AA)
    strip[:] = drawn
