"""Images, masks and flow files: the one place that reads and writes them.

A flow is (H,W,2) float32 in pixels, (dx, dy), with a mask (H,W) bool of the pixels whose flow is known; the
others are 0. How a format says "unknown": KITTI's PNG by its third channel, the others by a value above 1e9
(Middlebury) or NaN (Spring, FlyingThings3D); .flo and .pfm are written with the first, .flo5 and .npy with the second.
"""

from collections.abc import Sequence
from pathlib import Path

import cv2
import numpy as np

from mdflow.data.decoding.damage import Damage
from mdflow.data.decoding.formats import READERS, WRITERS
from mdflow.data.decoding.levels import Levels, choose_levels, to_8_bits
from mdflow.data.decoding.pixels import decode_picture, read_image_bytes, read_pixels, write_pixels
from mdflow.data.sample import known_pixels
from mdflow.errors import InputError
from mdflow.system.paths import at_home

DEEP_ENDINGS = {"uint16": (".png", ".tif", ".tiff", ".ppm", ".pgm", ".pnm"), "float32": (".tif", ".tiff")}


def read_image(path: Path | str) -> np.ndarray:
    """The picture in an image file as viewers show it, (H,W,3) RGB: uint8, or the file's type if that is deeper.

    PNG, JPEG, TIFF, BMP, WebP, GIF, PPM, PGM, PBM; of a stack or an animation the first. Gray becomes three equal
    channels, a palette its colours; an alpha channel is dropped, unless the picture lies in it. More than 8 bits are
    kept, because two frames must be stretched alike, as `mdflow.Predictor` and `read_images` do. Raises InputError
    naming the file when it is missing, damaged, of another kind, or claims more pixels than it can hold.
    """
    picture = read_picture(path)
    if picture.dtype == np.uint8:
        return as_shown(picture, None)
    return np.dstack([picture] * 3) if picture.ndim == 2 else picture[..., 2::-1].copy()


def read_images(paths: Sequence[Path | str]) -> list[np.ndarray]:
    """The images of one sequence as (H,W,3) uint8 RGB, by the same levels where they have more than 8 bits."""
    return alike([read_picture(path) for path in paths])


def read_picture(path: Path | str) -> np.ndarray:
    """The picture in its file's own depth, (H,W) or (H,W,C) with reversed channels."""
    return decode_picture(read_image_bytes(at_home(path)), path)


def alike(pictures: Sequence[np.ndarray]) -> list[np.ndarray]:
    """Pictures in their files' own depth as (H,W,3) uint8 RGB, by levels that are chosen for all of them."""
    levels = choose_levels(picture[..., :3] if picture.ndim == 3 else picture for picture in pictures)
    return [as_shown(picture, levels) for picture in pictures]


def as_shown(picture: np.ndarray, levels: Levels | None) -> np.ndarray:
    """A picture in its file's own depth as (H,W,3) uint8 RGB, by the levels of its sequence."""
    if picture.dtype == np.uint8 and picture.shape[2:] == (3,):  # NumPy would take as long as the decoding
        return cv2.cvtColor(picture, cv2.COLOR_BGR2RGB)
    return in_colour(to_8_bits(picture if picture.ndim == 2 else picture[..., 2::-1], levels))


def in_colour(pixels: np.ndarray) -> np.ndarray:
    """Pixels (H,W,3), or (H,W) as three equal channels, in a piece of memory."""
    return cv2.cvtColor(pixels, cv2.COLOR_GRAY2RGB) if pixels.ndim == 2 else np.ascontiguousarray(pixels)


def read_mask(path: Path | str) -> np.ndarray:
    """The pixels of an image that are not black, (H,W) bool: occlusion, invalid and object maps.

    Of one colour on a transparent ground, they are those that are not transparent.
    """
    pixels = read_pixels(at_home(path))
    if pixels.shape[2:] == (4,) and np.ptp(pixels[..., 3]) and not np.ptp(pixels[..., :3], axis=(0, 1)).any():
        return pixels[..., 3] > 0
    return pixels > 0 if pixels.ndim == 2 else (pixels[..., :3] > 0).any(axis=2)


def write_image(path: Path | str, image: np.ndarray) -> None:
    """Write (H,W,3) RGB or (H,W) gray in the format that the suffix names; stretched to 8 bits if that has no more."""
    path = at_home(path)
    if image.dtype != np.uint8 and path.suffix.lower() not in DEEP_ENDINGS.get(image.dtype.name, ()):
        image = to_8_bits(image, choose_levels([image]))
    write_pixels(path, image[..., ::-1] if image.ndim == 3 else image)


def read_flow(path: Path | str) -> tuple[np.ndarray, np.ndarray]:
    """Flow (H,W,2) float32 and its known pixels (H,W) bool of a .flo, .pfm, .flo5, .npy or KITTI .png file.

    Raises InputError naming the file when it is missing, damaged, or claims a size that it does not hold.
    """
    path = at_home(path)
    read = READERS.get(path.suffix.lower())
    if read is None:
        raise InputError(f"{path} is not a flow file: expected one of {', '.join(READERS)}.")
    if not path.is_file():
        raise InputError(f"{path} cannot be read: there is no such file.")
    try:
        flow, valid = read(path)
    except Damage as damage:
        raise InputError(f"{path} cannot be read as a flow: {damage}.") from damage
    flow[~valid] = 0
    return flow, valid


def write_flow(path: Path | str, flow: np.ndarray, valid: np.ndarray | None = None) -> None:
    """Write flow (H,W,2) with its known pixels in the format that the suffix names.

    By default those are known that are neither NaN nor beyond 1e9. Every format gives back the same float32, KITTI's
    .png the nearest 1/64 px. Raises InputError when the flow has another shape, is unknown everywhere or where it is
    said to be known, when KITTI's ±512 px do not hold it, or the file cannot be written.
    """
    path, flow = at_home(path), np.asarray(flow, np.float32)
    write = WRITERS.get(path.suffix.lower())
    if write is None:
        raise InputError(f"Cannot write a flow to {path}: expected one of {', '.join(WRITERS)}.")
    if flow.ndim != 3 or flow.shape[2] != 2 or (valid is not None and valid.shape != flow.shape[:2]):
        mask = "" if valid is None else f" with a mask {valid.shape}"
        raise InputError(f"Expected a flow (H,W,2) for {path}, got {flow.shape}{mask}.")
    finite = known_pixels(flow)
    if (not finite.any()) if valid is None else (valid.astype(bool) & ~finite).any():
        raise InputError(f"The flow for {path} has NaN or infinite values; mark those pixels as not valid.")
    write(path, flow, finite if valid is None else valid.astype(bool))
