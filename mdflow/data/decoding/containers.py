"""What an image file claims in its header, held against the bytes it has, before anything is decoded.

Decoders allocate what a header asks for and some return half a picture for half a file: both are refused.
Pillow reads the headers, but not those of PNG files, since it refuses a picture with a megabyte of text beside it.
"""

import io
import re
import struct
import warnings
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from importlib import import_module
from mmap import mmap
from pathlib import Path
from typing import IO, Any, NamedTuple

from mdflow.data.decoding.damage import DEFLATE_RATIO, Damage, check_claim, name_of
from mdflow.data.decoding.tiff import MAGICS, check_tiff

Size = tuple[int, int]  # width and height

JPEG_PIXELS_PER_BYTE = 512
"""A Huffman-coded JPEG spends at least one bit on each 8×8 block (ITU-T T.81, section F)."""


def check_image_bytes(data: bytes | mmap) -> Size:
    """The size of an image; Damage unless it is whole, of a kind that is read and of a size that it can hold."""
    head = data[:1000]
    for form in IMAGE_FORMATS.values():
        if re.match(form.beginning, head, re.DOTALL):
            return form.check(data)
    *names, last = IMAGE_FORMATS
    raise name_of(head) or Damage(f"it is not a {', '.join(names)} or {last}", "save it as one of these")


@contextmanager
def header_of(form: str, source: bytes | mmap | IO[bytes]) -> Iterator[Any]:
    """An image of Pillow's whose pixels are not read yet; Damage for whatever Pillow cannot read within.

    The format's class is called directly, since Image.open imports all formats and has its own limit of pixels.
    """
    from PIL.Image import DecompressionBombError

    kind = getattr(import_module(f"PIL.{form}ImagePlugin"), f"{form}ImageFile")
    try:
        with warnings.catch_warnings(action="ignore"):  # of EXIF data, which OpenCV reads
            yield kind(io.BytesIO(source) if isinstance(source, bytes) else source)
    except (OSError, SyntaxError, ValueError, LookupError, struct.error, DecompressionBombError) as error:
        raise Damage("it is truncated, or its header is wrong") from error


def check_png(data: bytes | mmap) -> Size:
    """The size of a PNG whose chunks are all there with the right checksums."""
    if data[12:16] != b"IHDR" or len(data) < 33:
        raise Damage("it is truncated")
    width, height = int.from_bytes(data[16:20]), int.from_bytes(data[20:24])
    channels = {0: 1, 2: 3, 3: 1, 4: 2, 6: 4}.get(data[25], 4)
    size = check_claim(width, height, height * (width * channels * data[24] // 8), DEFLATE_RATIO * len(data))
    position = 8
    while position + 12 <= len(data):
        end = position + 12 + int.from_bytes(data[position : position + 4])
        if end > len(data):
            break
        if zlib.crc32(memoryview(data)[position + 4 : end - 4]) != int.from_bytes(data[end - 4 : end]):
            raise Damage("a checksum in it is wrong")
        if data[position + 4 : position + 8] == b"IEND":
            return size
        position = end
    raise Damage("it is truncated")


def check_jpeg(data: bytes | mmap) -> Size:
    """The size of a JPEG that ends after its first scan.

    Phones put a thumbnail before it, and a video, a depth map or a second picture behind it.
    """
    with header_of("Jpeg", data) as image:
        size = check_claim(image.width, image.height, image.width * image.height, JPEG_PIXELS_PER_BYTE * len(data))
        if data.find(b"\xff\xd9", image.fp.tell()) < 0:  # in a scan, FF stands only before 00 and restart markers
            raise Damage("it is truncated")
    return size


def check_netpbm(data: bytes | mmap) -> Size:
    """The size of a PPM, PGM or PBM image whose pixels are all there."""
    with header_of("Ppm", data) as image:
        bits = 1 if image.mode == "1" else 16 if image.mode == "I" else 8 * len(image.getbands())
        needed = image.width * image.height * bits / 8 - 1  # in a text the last number needs no space behind it
        return check_claim(image.width, image.height, needed, len(data) - image.tile[0][2])


def check_bmp(data: bytes | mmap) -> Size:
    """The size of a Windows bitmap whose rows are all there, unless they are compressed."""
    with header_of("Bmp", data) as image:
        codec, _, offset, (_, row_bytes, *_) = image.tile[0]
        return check_claim(image.width, image.height, image.height * row_bytes * (codec == "raw"), len(data) - offset)


def check_by(form: str) -> Callable[[bytes | mmap], Size]:
    """The check of a format whose decoder notices by itself when a file is cut off."""

    def check(data: bytes | mmap) -> Size:
        with header_of(form, data) as image:
            return check_claim(image.width, image.height, 0, len(data))

    return check


def is_still(path: Path) -> bool:
    """Whether a file is a GIF of one picture."""
    if path.suffix.lower() == ".gif" and path.is_file():
        with suppress(OSError, Damage), path.open("rb") as file, header_of("Gif", file) as image:
            return not image.is_animated
    return False


class ImageFormat(NamedTuple):
    """A format that is read: a pattern of its first bytes, their check, and the endings by which folders are listed."""

    beginning: bytes
    check: Callable[[Any], Size]
    endings: tuple[str, ...]


IMAGE_FORMATS = {
    "PNG": ImageFormat(rb"\x89PNG\r\n\x1a\n", check_png, (".png",)),
    "JPEG": ImageFormat(rb"\xff\xd8\xff", check_jpeg, (".jpg", ".jpeg", ".jpe", ".jfif")),
    "TIFF": ImageFormat(b"|".join(map(re.escape, MAGICS)), check_tiff, (".tif", ".tiff")),
    "BMP": ImageFormat(rb"BM", check_bmp, (".bmp", ".dib")),
    "WebP": ImageFormat(rb"RIFF....WEBP", check_by("WebP"), (".webp",)),
    "GIF": ImageFormat(rb"GIF8", check_by("Gif"), ()),  # may be a video, so `is_still` decides
    "PPM": ImageFormat(rb"P[36]", check_netpbm, (".ppm", ".pnm")),
    "PGM": ImageFormat(rb"P[25]", check_netpbm, (".pgm",)),
    "PBM": ImageFormat(rb"P[14]", check_netpbm, (".pbm",)),
}
"""All but OpenEXR, which mdflow.data.decoding.exr checks and decodes."""
