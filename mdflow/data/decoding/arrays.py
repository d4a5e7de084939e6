"""Pictures as programs hold them: NumPy arrays of any depth, gray or with alpha, and Pillow's images."""

import numpy as np

from mdflow.data.decoding.alpha import without_alpha
from mdflow.data.decoding.levels import choose_levels, to_8_bits
from mdflow.data.io import in_colour
from mdflow.data.limits import check_pixels
from mdflow.errors import InputError

CHANNELS = (1, 2, 3, 4)  # gray, gray and alpha, colour, colour and alpha
DEEP_MODES = ("I", "F")  # Pillow's, with a number that names the bits; it would clip them to 8


def rgb_arrays(*images: object) -> list[np.ndarray]:
    """Images that belong together as (H,W,3) uint8 RGB, by one stretch where they have more than 8 bits.

    Each is an array (H,W) or (H,W,C) or an image of Pillow's. Raises InputError for anything else.
    """
    arrays = [pixels_of(image) for image in images]
    if all(array.dtype == np.uint8 and array.ndim == 3 and array.shape[2] == 3 for array in arrays):
        return arrays
    levels = choose_levels(arrays)
    return [in_colour(to_8_bits(array, levels)) for array in arrays]


def pixels_of(image: object) -> np.ndarray:
    """The pixels (H,W) or (H,W,3) of an image, in its own depth."""
    if hasattr(image, "convert") and hasattr(image, "mode"):  # Pillow's, which is not imported for arrays
        check_pixels(getattr(image, "width", 0), getattr(image, "height", 0), "The image")  # before it is decoded
        mode = "RGBA" if getattr(image, "has_transparency_data", image.mode in ("RGBA", "LA")) else "RGB"
        image = np.asarray(image if image.mode.startswith(DEEP_MODES) else image.convert(mode))
    if not isinstance(image, np.ndarray):
        raise InputError(f"Expected an (H,W,3) uint8 array or a (B,3,H,W) tensor, got {type(image).__name__}.")
    fits = image.ndim == 2 or (image.ndim == 3 and image.shape[2] in CHANNELS)
    if not fits or image.dtype.kind not in "buif":
        hint = "; move its channels to the end" if image.ndim == 3 and len(image) in CHANNELS else ""
        raise InputError(f"Expected an (H,W,3) uint8 RGB array, got {image.shape} {image.dtype}{hint}.")
    if not image.size:
        raise InputError(f"Expected images with at least one pixel, got {image.shape}.")
    check_pixels(image.shape[1], image.shape[0], "The image")
    if image.dtype == bool:
        image = 255 * image.astype(np.uint8)
    pixels = without_alpha(image)
    return pixels[..., 0] if pixels.shape[2:] == (1,) else pixels
