"""Transparency: dropped, unless the picture lies in it, as that of black line art on a transparent ground does."""

import cv2
import numpy as np

from mdflow.data.decoding.levels import full_range, say_once

ALIKE = 4 / 255  # of white: colours that compression has hardly left different
PLAIN = 0.9  # the share of a plain ground that has its colour
LOST = 0.5  # the share of what is seen that must have that colour too, for the picture to lie in alpha
NOTICED = 0.02  # the share from which that is said
LOOKED_AT = 2**16  # pixels


def without_alpha(pixels: np.ndarray) -> np.ndarray:
    """Pixels (H,W,4) as (H,W,3) and (H,W,2) as (H,W,1), in their own depth; others as they are.

    Where most of what is seen has the colour of its transparent ground, it is laid on white, or on black if it is
    bright. Elsewhere alpha may be a mask or a depth: the colours stay as they are stored.
    """
    if pixels.ndim != 3 or pixels.shape[2] not in (2, 4):
        return pixels
    colour, alpha = pixels[..., :-1], pixels[..., -1]
    clearest, densest = alpha.min(), alpha.max()
    if not clearest < densest:
        return colour
    white = full_range(pixels.dtype).white
    under, seen = (some(colour, where) / white for where in (alpha == clearest, alpha > clearest / 2 + densest / 2))
    ground = np.median(under, axis=0)
    plain, lost = ((np.abs(part - ground).max(axis=1) <= ALIKE).mean() for part in (under, seen))
    if plain >= PLAIN and lost > LOST:
        cover = np.clip(alpha[..., None] / np.float32(max(white, densest)), 0, 1)
        shown = cover * colour + (1 - cover) * (white if ground.mean() < 0.5 else 0)
        return (shown if pixels.dtype.kind == "f" else np.rint(shown)).astype(pixels.dtype)
    if plain < PLAIN or lost > NOTICED:
        say_once(
            "Transparency (alpha) is not read: the flow is that of the colours under it. Flatten such frames first."
        )
    return colour


def some(colour: np.ndarray, where: np.ndarray) -> np.ndarray:
    """The colours (n,C) of some of the pixels of a mask, from all over it."""
    places = np.flatnonzero(where)
    return colour[np.unravel_index(places[:: 1 + len(places) // LOOKED_AT], where.shape)]


def may_have_alpha(data: bytes) -> bool:
    """Whether a PNG, WebP, GIF or BMP file can have transparent pixels, by its header."""
    if data.startswith(b"\x89PNG"):
        return data[25:26] in (b"\x04", b"\x06") or b"tRNS" in data[: data.find(b"IDAT")]
    if data.startswith(b"RIFF"):
        return data[12:16] != b"VP8 "
    return data.startswith(b"GIF8") or (data.startswith(b"BM") and data[28:29] == b"\x20")


def with_alpha(data: bytes) -> np.ndarray | None:
    """The pixels (H,W,4) of an image file, turned as its EXIF data say; None if it has no alpha after all."""
    pixels, kinds, notes = cv2.imdecodeWithMetadata(np.frombuffer(data, np.uint8), flags=cv2.IMREAD_UNCHANGED)
    if pixels is None or pixels.ndim != 3 or pixels.shape[2] != 4:
        return None
    exif = next(
        (note for kind, note in zip(np.ravel(kinds), notes, strict=False) if kind == cv2.IMAGE_METADATA_EXIF), None
    )
    if exif is None:
        return pixels
    # OpenCV turns only what it reads without alpha: so the channels go through it in two pictures.
    parts = [
        cv2.imencodeWithMetadata(".png", np.ascontiguousarray(part), [cv2.IMAGE_METADATA_EXIF], [exif])[1]
        for part in (pixels[..., :3], pixels[..., 3])
    ]
    return np.dstack([np.asarray(cv2.imdecode(part, cv2.IMREAD_ANYCOLOR | cv2.IMREAD_ANYDEPTH)) for part in parts])
