"""PBM, PGM and PPM images: numbers as text or as bytes, with any white (netpbm's manuals)."""

import re
import warnings
from dataclasses import dataclass

import numpy as np

from mdflow.data.decoding.damage import Damage

NUMBER = re.compile(rb"(?:\s|#[^\r\n]*[\r\n])*(\d{1,10})")
AS_TEXT, AS_BITS, OF_COLOURS = b"123", b"14", b"36"


@dataclass(frozen=True)
class Header:
    """What the first lines say; the pixels begin at `offset`."""

    kind: bytes
    width: int
    height: int
    white: int
    offset: int

    @property
    def channels(self) -> int:
        """Numbers a pixel."""
        return 3 if self.kind in OF_COLOURS else 1

    @property
    def bytes_needed(self) -> int:
        """The least that the pixels take in the file."""
        if self.kind == b"4":
            return self.height * ((self.width + 7) // 8)
        numbers = self.width * self.height * self.channels
        if self.kind == b"1":
            return numbers  # digits need nothing between them
        return 2 * numbers - 1 if self.kind in AS_TEXT else numbers * (1 if self.white < 256 else 2)


def read_header(data: bytes) -> Header:
    """The header of a file that begins with P1 to P6."""
    kind, numbers, position = data[1:2], [], 2
    for _ in range(2 if kind in AS_BITS else 3):
        found = NUMBER.match(data, position)
        if found is None:
            raise Damage("its header is not that of a PPM or PGM image")
        numbers.append(int(found[1]))
        position = found.end()
    width, height, white = (*numbers, 1)[:3]
    if not 0 < white < 2**16:
        raise Damage(f"its white is {white}, and 65535 is the largest there is")
    return Header(kind, width, height, white, position + 1)


def decode_netpbm(data: bytes) -> np.ndarray:
    """The pixels (H,W) or (H,W,3) of a file whose header was checked, channels reversed as OpenCV has them.

    uint8 where white is below 256, else uint16; white becomes the largest number of either.
    """
    header = read_header(data)
    body = memoryview(data)[header.offset :]
    if header.kind == b"4":
        rows = np.frombuffer(body, np.uint8, header.bytes_needed).reshape(header.height, -1)
        return np.where(np.unpackbits(rows, axis=1)[:, : header.width], np.uint8(0), np.uint8(255))
    kind = np.uint8 if header.white < 256 else np.uint16
    count = header.width * header.height * header.channels
    if header.kind in AS_TEXT:
        numbers = numbers_in(bytes(body), count, header.kind == b"1")
    else:
        numbers = np.frombuffer(body, np.dtype(kind).newbyteorder(">"), count)
    largest = np.iinfo(kind).max
    if header.white != largest:
        numbers = (np.minimum(numbers, header.white).astype(np.uint32) * largest + header.white // 2) // header.white
    if header.kind == b"1":
        numbers = largest - numbers  # of bits, 1 is black
    pixels = numbers.astype(kind).reshape(header.height, header.width, header.channels)
    return pixels[..., 0] if header.channels == 1 else np.ascontiguousarray(pixels[..., ::-1])


def numbers_in(text: bytes, count: int, as_digits: bool) -> np.ndarray:
    """So many numbers of a text, which may have comments; each digit is one where `as_digits`."""
    if b"#" in text:
        text = re.sub(rb"#[^\r\n]*", b" ", text)
    if as_digits:
        digits = np.frombuffer(text, np.uint8)
        numbers = digits[(digits == ord("0")) | (digits == ord("1"))] - ord("0")
    else:
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("error")  # NumPy before 2.4 warned of what is no number, and gave the rest
                numbers = np.fromstring(text, np.int64, count, sep=" ")
        except (ValueError, DeprecationWarning) as error:
            raise Damage("it has something else among its numbers") from error
    if len(numbers) < count or (len(numbers) and numbers.min() < 0):
        raise Damage(f"it has {len(numbers)} of {count} numbers")
    return numbers[:count]
