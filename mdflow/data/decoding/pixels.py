"""Encoded images and their bytes: between files and the arrays that OpenCV gives."""

import mmap
import re
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import cv2
import numpy as np

from mdflow.data.decoding.alpha import may_have_alpha, with_alpha, without_alpha
from mdflow.data.decoding.containers import check_image_bytes
from mdflow.data.decoding.damage import Damage
from mdflow.data.decoding.endings import IMAGE_SUFFIXES
from mdflow.data.decoding.exr import MAGIC, decode_exr
from mdflow.data.decoding.tiff import MAGICS, Directories, finished
from mdflow.data.limits import check_memory
from mdflow.errors import InputError
from mdflow.system.storage import write_whole

AS_SHOWN = cv2.IMREAD_COLOR | cv2.IMREAD_ANYDEPTH
WRITTEN = tuple(ending for ending in IMAGE_SUFFIXES if ending not in (".exr", ".pbm"))  # a PBM has no gray
ENCODED_AS = {".jfif": ".jpg", ".ppm": ".pnm", ".pgm": ".pnm"}
"""Endings that OpenCV does not write, or for colour or gray alone."""

NETPBM_TEXTS = b"P1", b"P2", b"P3"
NUMBER = rb"(?:(?:\s|#[^\r\n]*[\r\n])++(\d+))"
NETPBM = re.compile(rb"P[14]%b{2}|P[2356]%b{3}" % (NUMBER, NUMBER))  # a PBM's size; a PGM's or PPM's size and white
LARGE_FILE = 2**27  # bytes from which an image is checked before it is read, since it may be far beyond the limit


def read_bytes(path: Path) -> bytes:
    """The whole file; InputError when it cannot be read."""
    try:
        return path.read_bytes()
    except OSError as error:
        raise InputError(f"{path} cannot be read: {error.strerror or error}.") from error


def beginning(file: Path) -> bytes:
    """The first bytes of a file; none if it cannot be read."""
    try:
        with file.open("rb") as opened:
            return opened.read(2048)
    except OSError:
        return b""


def read_image_bytes(path: Path) -> bytes:
    """The whole of an image file; InputError when it cannot be read, or is large and its header is refused."""
    with suppress(OSError):  # which the reading reports
        if path.stat().st_size > LARGE_FILE:
            with path.open("rb") as file, as_image(path):
                if (data := mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ))[:4] != MAGIC:
                    check_image_bytes(data)
    return read_bytes(path)


def write_bytes(path: Path, data: bytes) -> None:
    """Write an image or a flow whole. Of so many files none waits for the disk."""
    write_whole(path, data, sync=False)


def read_pixels(path: Path) -> np.ndarray:
    """The pixels as they are stored: channels reversed, in the file's own depth.

    Raises InputError when the file is missing, damaged, or claims more pixels than it can hold.
    """
    return decode(read_image_bytes(path), path, cv2.IMREAD_UNCHANGED)


def decode_picture(data: bytes, path: Path | str) -> np.ndarray:
    """The picture as viewers show it, turned as its EXIF data say: (H,W,3), channels reversed, in its own depth.

    A gray TIFF or PGM is (H,W). OpenCV turns a TIFF in any case.
    """
    return without_alpha(decode(data, path, cv2.IMREAD_UNCHANGED if data.startswith((b"P", *MAGICS)) else AS_SHOWN))


@contextmanager
def silent() -> Iterator[None]:
    """Keep OpenCV from writing about each tag that it does not know; what it refuses is said by whoever asked."""
    logging = cv2.utils.logging
    before = logging.setLogLevel(logging.LOG_LEVEL_SILENT)
    try:
        yield
    finally:
        logging.setLogLevel(before)


@contextmanager
def as_image(path: Path | str) -> Iterator[None]:
    """Turn Damage into an InputError that names the path, what is wrong, and the way out."""
    try:
        yield
    except Damage as damage:
        raise InputError(f"{path} cannot be read as an image: {damage}; {damage.remedy}.") from damage


def decode(data: bytes, path: Path | str, flags: int) -> np.ndarray:
    """Check an image's bytes and decode them; InputError if that fails."""
    with as_image(path):
        if data.startswith(MAGIC):
            return decode_exr(data)
        if netpbm := NETPBM.match(data):  # OpenCV wants a space behind each number, and no comment
            end = len(data) if data[:2] in NETPBM_TEXTS else netpbm.end()
            data = b"".join([re.sub(rb"#[^\r\n]*", b" ", data[:end]), data[end:], b"\n" * (end == len(data))])
        size, pixels = check_image_bytes(data), None
        with silent(), suppress(cv2.error):
            pixels = with_alpha(data) if flags == AS_SHOWN and may_have_alpha(data) else None
            pixels = cv2.imdecode(np.frombuffer(data, np.uint8), flags) if pixels is None else pixels
        if pixels is None:
            check_memory(*size, path)
            raise Damage("its pixels do not decode")
        if netpbm and netpbm[2]:
            return with_white(pixels, int(netpbm[2]), is_text=data[:2] in NETPBM_TEXTS)
        return finished(pixels, next(iter(Directories(data)))) if data[:4] in MAGICS else pixels


def with_white(pixels: np.ndarray, white: int, is_text: bool) -> np.ndarray:
    """A PGM's or PPM's pixels with its white as their type's largest number. OpenCV scales only texts of 8 bits."""
    largest = np.iinfo(pixels.dtype).max
    if white == largest or (is_text and pixels.dtype == np.uint8):
        return pixels
    return ((np.minimum(pixels, white).astype(np.uint32) * largest + white // 2) // white).astype(pixels.dtype)


def write_pixels(path: Path, pixels: np.ndarray) -> None:
    """Encode pixels, channels reversed, in the format that the suffix names."""
    if path.suffix.lower() not in WRITTEN:
        raise InputError(f"Cannot write an image to {path}: expected one of {', '.join(WRITTEN)}.")
    ending = ENCODED_AS.get(path.suffix.lower(), path.suffix)
    write_bytes(path, cv2.imencode(ending, np.ascontiguousarray(pixels))[1].tobytes())
