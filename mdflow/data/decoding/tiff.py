"""TIFF files by their directories: which pictures are in them, how large, whether whole.

OpenCV decodes the pixels, but it allocates what a header claims and mixes up some layouts without a word. (TIFF 6.0;
BigTIFF as libtiff has it.)
"""

import math
import struct
from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np

from mdflow.data.decoding.damage import Damage, check_claim
from mdflow.data.decoding.levels import say_once

MAGICS = (b"II*\0", b"MM\0*", b"II+\0", b"MM\0+")
TYPES = {1: "B", 2: "c", 3: "H", 4: "I", 5: "I", 6: "b", 7: "B", 8: "h", 9: "i", 11: "f", 12: "d", 13: "I", 16: "Q"}
"""How struct reads the values of a tag, by the type that a directory gives it."""
FRACTION = 5  # the type whose values are two numbers each

SUBFILE, WIDTH, HEIGHT, BITS, COMPRESSION, PHOTOMETRIC, DESCRIPTION = 254, 256, 257, 258, 259, 262, 270
SAMPLES, PLANAR, FORMAT, NO_DATA, DNG_VERSION = 277, 284, 339, 42113, 50706  # the last but one is GDAL's
X_RESOLUTION, Y_RESOLUTION, RESOLUTION_UNIT = 282, 283, 296
STRIPS, STRIP_SIZES, TILES, TILE_SIZES = 273, 279, 324, 325
SMALLER_COPY, IN_PLANES, FLOATS, WHITE_IS_ZERO = 1, 2, 3, 0  # values of SUBFILE, PLANAR, FORMAT, PHOTOMETRIC

DECODED = {1, 2, 3, 4, 5, 7, 8, 32773, 32946}
"""The compressions that OpenCV's libtiff knows: none, fax, LZW, JPEG, deflate, PackBits."""

OTHERS = {6: "JPEG of the old kind", 34925: "LZMA", 50000: "Zstandard", 50001: "WebP", 50002: "JPEG XL"}
RATIOS = {1: 1, 2: math.inf, 3: math.inf, 4: math.inf}
"""Most bytes that one byte can stand for; a white line of a fax is one bit."""

LZW_RATIO = 2560  # 12 bits name a string of up to 3,840 bytes; the others stay below


class Directories:
    """The directories of a TIFF or BigTIFF file, one after the other."""

    def __init__(self, data: bytes | memoryview) -> None:
        self.data = memoryview(data)
        self.order = "<" if self.data[:1] == b"I" else ">"
        big = 43 in (self.data[2], self.data[3])
        self.count, self.word = ("Q", "Q") if big else ("H", "I")  # types of a directory's length, and of offsets
        self.first = struct.calcsize(self.word)  # where the offset of the first directory stands

    def __iter__(self) -> Iterator[Page]:
        left, offset = len(self.data), self.unpack(self.word, self.first)[0]
        while offset:
            page, after = self.page(offset)
            left -= after - offset
            if left < 0:  # or a list that runs in a circle would have no end
                raise Damage("its directories take more than the file has")
            yield page
            offset = self.unpack(self.word, after)[0]

    def unpack(self, form: str, offset: int) -> tuple:
        """Numbers at a place of the file; Damage beyond its end."""
        try:
            return struct.unpack_from(self.order + form, self.data, offset)
        except struct.error as error:
            raise Damage("it is truncated") from error

    def page(self, offset: int) -> tuple[Page, int]:
        """The directory at an offset, and where it ends."""
        count = self.unpack(self.count, offset)[0]
        start, length = offset + struct.calcsize(self.count), 4 + 2 * struct.calcsize(self.word)
        end = start + count * length
        if end > len(self.data):
            raise Damage("it is truncated")
        return Page(self, offset, {self.unpack("H", place)[0]: place for place in range(start, end, length)}), end


@dataclass(frozen=True)
class Page:
    """One picture of a file: where its directory lies, and where in it the tags are."""

    file: Directories
    offset: int
    tags: dict[int, int]

    def values(self, tag: int) -> tuple:
        """The values of a tag, none if it is missing or of a type that no program needs."""
        if tag not in self.tags:
            return ()
        place = self.tags[tag] + 2
        kind, count = self.file.unpack("H" + self.file.word, place)
        form, room = TYPES.get(kind), struct.calcsize(self.file.word)
        if form is None:
            return ()
        place += 2 + room
        count *= 2 if kind == FRACTION else 1
        if count * struct.calcsize(form) > room:
            place = self.file.unpack(self.file.word, place)[0]
        if count * struct.calcsize(form) > len(self.file.data):
            raise Damage("it is truncated")
        return self.file.unpack(f"{count}{form}", place)

    def one(self, tag: int, otherwise: int) -> int:
        """The first value of a tag."""
        try:
            return int((self.values(tag) or (otherwise,))[0])
        except (ValueError, OverflowError) as error:
            raise Damage(f"its tag {tag} is no number") from error

    @property
    def size(self) -> tuple[int, int]:
        """Width and height."""
        return self.one(WIDTH, 0), self.one(HEIGHT, 0)

    @property
    def description(self) -> str:
        """What a program wrote about the file, such as ImageJ about the order of a stack.

        Micro-Manager writes two: OME's, which knows the stage positions, and behind it one for ImageJ.
        """
        before = self.tags.get(DESCRIPTION, 0) - 4 - 2 * struct.calcsize(self.file.word)
        if before > self.offset and self.file.unpack("H", before)[0] == DESCRIPTION:
            first = Page(self.file, self.offset, {DESCRIPTION: before}).text(DESCRIPTION)
            if "DimensionOrder" in first:
                return first
        return self.text(DESCRIPTION)

    def text(self, tag: int) -> str:
        """The text of a tag, empty if there is none."""
        return b"".join(one for one in self.values(tag) if isinstance(one, bytes)).decode(errors="replace").rstrip("\0")

    def check(self) -> tuple[int, int]:
        """Width and height; Damage for a picture that is cut off, or that OpenCV would misread."""
        refuse_layout(self)
        width, height = self.size
        offsets, lengths = (
            self.values(STRIPS) or self.values(TILES),
            self.values(STRIP_SIZES) or self.values(TILE_SIZES),
        )
        if any(sum(part) > len(self.file.data) for part in zip(offsets, lengths, strict=False)):
            raise Damage("it is truncated")
        needed = width * height * self.one(SAMPLES, 1) * self.one(BITS, 1) / 8
        held = sum(lengths) * RATIOS.get(self.one(COMPRESSION, 1), LZW_RATIO)
        return check_claim(width, height, needed, held if lengths else len(self.file.data))


def finished(pixels: np.ndarray, page: Page) -> np.ndarray:
    """The pixels as OpenCV decodes them, with what it leaves out beyond 8 bits.

    Where black is stored as white they are turned over; missing pixels, as maps and radar have them, become NaN.
    """
    if page.one(SAMPLES, 1) == 2 and not np.ptp(pixels):
        say_once("A gray TIFF is blank but for its alpha channel, which is not read; save it as PNG.")
    if pixels.dtype == np.uint16:  # its ends, which mark missing pixels there, mdflow.data.decoding.levels passes over
        return np.iinfo(np.uint16).max - pixels if page.one(PHOTOMETRIC, 1) == WHITE_IS_ZERO else pixels
    if pixels.dtype == np.uint8 or NO_DATA not in page.tags:
        return pixels
    try:
        missing = float(page.text(NO_DATA))
    except ValueError:
        return pixels
    return np.where(pixels == missing, np.nan, pixels).astype(np.float32)


def refuse_layout(page: Page) -> None:
    """Raise Damage for pixels that OpenCV does not decode, or decodes wrongly."""
    bits, compression = page.one(BITS, 1), page.one(COMPRESSION, 1)
    if DNG_VERSION in page.tags or page.one(SUBFILE, 0) & SMALLER_COPY:
        raise Damage("it is a camera's raw file", "develop it first, and save it as TIFF or PNG")
    if compression not in DECODED:
        name = OTHERS.get(compression, f"method {compression}")
        raise Damage(f"it is compressed by {name}", "save it with LZW or without compression")
    if page.one(FORMAT, 1) == FLOATS and bits < 32:
        raise Damage(f"its floats have {bits} bits", "save it with 32")
    if page.one(PLANAR, 1) == IN_PLANES and page.one(SAMPLES, 1) > 1 and bits > 8:
        raise Damage("each of its colours lies in a plane of its own", "save it with its colours interleaved")


def check_tiff(data: bytes | memoryview) -> tuple[int, int]:
    """Width and height of the first picture of a file."""
    first = next(iter(Directories(data)), None)
    if first is None:
        raise Damage("it holds no picture")
    return first.check()


def pages_of(data: bytes | memoryview) -> list[Page]:
    """The pictures of a file, without the smaller copies that some programs put beside them."""
    return [page for page in Directories(data) if not page.one(SUBFILE, 0) & SMALLER_COPY]
