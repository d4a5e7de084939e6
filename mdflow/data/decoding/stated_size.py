"""Whether a video file has all the bytes that its container states."""

import re
import struct
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

HEAD = 4096  # bytes in which a header states the file's size
MOST_PARTS = 10_000  # boxes or chunks that are walked through
HEADER = 8  # bytes of the length and kind of a box or chunk
MATROSKA, SEGMENT = b"\x1a\x45\xdf\xa3", b"\x18\x53\x80\x67"
ASF_PROPERTIES = bytes.fromhex("a1dcab8c47a9cf118ee400c00c205365")
ZEROS = 1024  # so many at the end of a file may be room that a download has reserved and not filled


def lacks_bytes(path: Path) -> bool | None:
    """Whether a video file lacks its end, by the sizes in its container and by zeros; None where those cannot tell."""
    with suppress(OSError, struct.error), path.open("rb") as file:
        head, size = file.read(HEAD), file.seek(0, 2)
        file.seek(max(size - ZEROS, 0))
        has_zeros, stated = not any(file.read()), _read_stated_size(file, head, size)
        if stated > size:
            return True
        if not has_zeros:
            return False if stated else None
        if head.startswith((MATROSKA, b"FLV")) and stated == size:  # which never end in zeros
            return True
    return None


def _read_stated_size(file: BinaryIO, head: bytes, size: int) -> int:
    """The bytes that a Matroska, AVI, FLV, ASF or MP4 file of this size says it has; 0 if it does not say."""
    if head.startswith(MATROSKA):
        return end_of_element(head, head.find(SEGMENT))
    if head.startswith(b"RIFF"):
        return _end_of_chunks(file, size)
    if head.startswith(b"FLV"):
        found = re.search(rb"\0\x08filesize\0(.{8})", head, re.DOTALL)
        return int(stated) if found and 0 < (stated := struct.unpack(">d", found[1])[0]) < 2**63 else 0
    if (place := head.find(ASF_PROPERTIES)) >= 0:
        stated, flags = struct.unpack_from("<Q40xI", head, place + 40)
        return 0 if flags & 1 else int(stated)  # the size of a broadcast means nothing
    return _end_of_boxes(dict(_boxes(file, size)), size)


def _end_of_boxes(ends: dict[bytes, int], size: int) -> int:
    """Where an MP4 or MOV says that it ends, by the last box of each kind; 0 if it does not say.

    Other kinds do not count, since cameras append data that are no boxes.
    """
    if b"moov" not in ends:
        return 0
    end = max(ends.get(kind, 0) for kind in (b"moov", b"moof", b"mdat"))
    if b"moof" in ends and b"mfra" not in ends:
        lacks_data = 0 < ends.get(b"mdat", 0) < ends[b"moof"]
        has_torn_header = 0 < size - end < HEADER
        has_zeros = bytes(4) in ends  # in place of the next fragment
        if lacks_data or has_torn_header or has_zeros:
            return size + 1
    may_go_on = b"moof" in ends or not ends.get(b"mdat")
    return 0 if may_go_on and end <= size else end


def lacks_index(path: Path) -> bool:
    """Whether a file is an MP4 or MOV without its `moov` box, which a camera writes when a recording ends."""
    with suppress(OSError), path.open("rb") as file:
        ends = dict(_boxes(file, file.seek(0, 2)))
        return b"mdat" in ends and b"moov" not in ends
    return False


def end_of_element(data: bytes, place: int) -> int:
    """Where a Segment or Cluster of Matroska that begins at `place` says that it ends; 0 if it does not say.

    RFC 8794, sections 4 and 6.2.
    """
    start = place + len(SEGMENT)
    if place < 0 or start >= len(data):
        return 0
    length = 9 - data[start].bit_length()
    unknown = 2 ** (7 * length) - 1
    size = int.from_bytes(data[start : start + length]) & unknown
    return 0 if size == unknown else start + length + size


def _end_of_chunks(file: BinaryIO, size: int) -> int:
    """Where the RIFF chunks of an AVI say that they end; beyond a gigabyte it has several."""
    place = file.seek(0)
    for _ in range(MOST_PARTS):
        if place + HEADER > size:
            break
        kind, length = struct.unpack("<4sI", file.read(HEADER))
        if kind != b"RIFF" or length in (0, 2**32 - 1):
            break
        place = file.seek(place + HEADER + length)
    return place


def _boxes(file: BinaryIO, size: int) -> Iterator[tuple[bytes, int]]:
    """The kind and the stated end of each outermost box of an MP4 or MOV; 0 for one that states no length."""
    place = file.seek(0)
    for _ in range(MOST_PARTS):
        if place + HEADER > size:
            break
        length, kind = struct.unpack(">I4s", file.read(HEADER))
        if length == 1:  # a box beyond 4 GB has its length behind its name
            (length,) = struct.unpack(">Q", file.read(8).ljust(8, b"\0"))
        yield kind, place + length if length else 0
        if length < HEADER or place + length > size:  # the first goes up to the end of the file
            break
        place = file.seek(place + length)
