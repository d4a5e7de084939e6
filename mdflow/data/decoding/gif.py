"""GIF files by their blocks: whether one is a picture or a film (GIF89a's specification)."""

from collections.abc import Iterator
from itertools import islice
from pathlib import Path

from mdflow.data.decoding.damage import Damage

HEADER, DESCRIPTOR = 13, 10  # bytes before a table of colours: the file's, a picture's


def pictures_in(data: bytes) -> Iterator[int]:
    """The place behind each picture; Damage where the file breaks off."""
    place = HEADER + colours(data, HEADER - 3)
    while data[place : place + 1] != b";":
        if data[place : place + 1] == b",":
            place = behind_blocks(data, place + DESCRIPTOR + colours(data, place + DESCRIPTOR - 1) + 1)
            yield place
        elif data[place : place + 1] == b"!":
            place = behind_blocks(data, place + 2)
        else:
            raise Damage("it is truncated")


def colours(data: bytes, place: int) -> int:
    """The bytes of a table of colours, by the flags at a place."""
    flags = data[place] if place < len(data) else 0
    return 3 * 2 ** ((flags & 7) + 1) if flags & 128 else 0


def behind_blocks(data: bytes, place: int) -> int:
    """Where a chain of blocks ends, each of which begins with its length."""
    while place < len(data) and data[place]:
        place += data[place] + 1
    if place >= len(data):
        raise Damage("it is truncated")
    return place + 1


def is_still(path: Path) -> bool:
    """Whether a file is a GIF of one picture."""
    if path.suffix.lower() != ".gif" or not path.is_file():
        return False
    try:
        return len(list(islice(pictures_in(path.read_bytes()), 2))) == 1
    except (OSError, Damage):
        return False
