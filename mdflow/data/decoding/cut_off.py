"""Whether a video file is shorter than its container says. FFmpeg reads such a file up to its end without a word."""

import re
import struct
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

HEAD = 4096  # bytes in which a header states the file's size
MOST_PARTS = 10_000  # boxes or chunks that are walked through
MATROSKA, SEGMENT = b"\x1a\x45\xdf\xa3", b"\x18\x53\x80\x67"
ASF_PROPERTIES = bytes.fromhex("a1dcab8c47a9cf118ee400c00c205365")
ZEROS = 1024  # so many at the end of a Matroska file are room that a download has reserved and not filled


def is_cut_off(path: Path) -> bool:
    """Whether a Matroska, WebM, AVI, MP4, MOV, ASF or FLV file lacks its end.

    A recording that was never closed states no size, and so does not count.
    """
    with suppress(OSError, struct.error, IndexError), path.open("rb") as file:
        head, size = file.read(HEAD), file.seek(0, 2)
        if head.startswith(MATROSKA):
            file.seek(max(size - ZEROS, 0))
            stated = _end_of_segment(head)
            return stated > size or (stated == size and not any(file.read()))
        if head.startswith(b"RIFF"):
            return _end_of_chunks(file, size) > size
        if head.startswith(b"FLV") and (found := re.search(rb"\0\x08filesize\0(.{8})", head, re.DOTALL)):
            return bool(struct.unpack(">d", found[1])[0] > size)
        if (place := head.find(ASF_PROPERTIES)) >= 0:
            stated, flags = struct.unpack_from("<Q40xI", head, place + 40)
            return bool(stated > size and not flags & 1)  # the size of a broadcast means nothing
        ends = dict(_boxes(file, size))
        return b"moov" in ends and b"moof" not in ends and ends.get(b"mdat", 0) > size
    return False


def lacks_index(path: Path) -> bool:
    """Whether a file is an MP4 or MOV without its `moov` box, which a camera writes when a recording ends."""
    with suppress(OSError), path.open("rb") as file:
        ends = dict(_boxes(file, file.seek(0, 2)))
        return b"mdat" in ends and b"moov" not in ends
    return False


def _end_of_segment(head: bytes) -> int:
    """Where a Matroska file says that it ends; 0 if it does not say (RFC 8794, sections 4 and 6.2)."""
    if (place := head.find(SEGMENT) + len(SEGMENT)) < len(SEGMENT):
        return 0
    length = 9 - head[place].bit_length()
    unknown = 2 ** (7 * length) - 1
    size = int.from_bytes(head[place : place + length]) & unknown
    return 0 if size == unknown else place + length + size


def _end_of_chunks(file: BinaryIO, size: int) -> int:
    """Where the RIFF chunks of an AVI say that they end; beyond a gigabyte it has several."""
    place = file.seek(0)
    for _ in range(MOST_PARTS):
        if place + 8 > size:
            break
        kind, length = struct.unpack("<4sI", file.read(8))
        if kind != b"RIFF" or length in (0, 2**32 - 1):
            break
        place = file.seek(place + 8 + length)
    return place


def _boxes(file: BinaryIO, size: int) -> Iterator[tuple[bytes, int]]:
    """The kind and the stated end of each outermost box of an MP4 or MOV."""
    place = file.seek(0)
    for _ in range(MOST_PARTS):
        if place + 8 > size:
            break
        length, kind = struct.unpack(">I4s", file.read(8))
        if length == 1:  # a box beyond 4 GB has its length behind its name
            (length,) = struct.unpack(">Q", file.read(8).ljust(8, b"\0"))
        yield kind, place + length
        if length < 8 or place + length > size:  # the first goes up to the end of the file
            break
        place = file.seek(place + length)
