"""TIFF stacks, as microscopes and ImageJ save films: the pictures of one file are the frames of a sequence."""

import mmap
import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from itertools import islice
from math import prod
from pathlib import Path

import cv2
import numpy as np

from mdflow.data.decoding.alpha import without_alpha
from mdflow.data.decoding.damage import Damage
from mdflow.data.decoding.levels import Levels, levels_of_sequence
from mdflow.data.decoding.noise import structure
from mdflow.data.decoding.pixels import silent
from mdflow.data.decoding.stack_order import order_of
from mdflow.data.decoding.tiff import BITS, COMPRESSION, MAGICS, SAMPLES, STRIPS, Directories, Page, finished, pages_of
from mdflow.data.io import as_shown
from mdflow.data.limits import check_memory
from mdflow.data.sample import evenly
from mdflow.errors import InputError
from mdflow.system.paths import at_home, utf8_name

STACK_SUFFIXES = (".tif", ".tiff")
LARGEST_DECODED = 2**31 - 1
"""Bytes of the largest file whose pictures are found by their offsets: OpenCV counts bytes in 32 bits. In a larger one
it looks for each picture from the first on."""

MOMENTS, MOST_TRIED = 3, 32  # at which a channel is looked at; channels and depths that are, if the first is noise


def is_stack(path: Path) -> bool:
    """Whether a file is a TIFF with several pictures."""
    if path.suffix.lower() not in STACK_SUFFIXES or not path.is_file():
        return False
    try:
        pages = list(islice(Directories(mapped(path)), 2))
        return len(pages) > 1 or any(_in_a_row(page) > 1 for page in pages)
    except Damage:
        return False


def _in_a_row(page: Page) -> int:
    """How many pictures a file's only directory stands for: ImageJ and tifffile save large stacks so, back to back."""
    start, length = _extent(page)
    plain = page.one(COMPRESSION, 1) == 1 and page.offset < start
    if not plain or not length or start + 2 * length > len(page.file.data):
        return 1
    if page.description.startswith("ImageJ="):
        images = re.search(r"^images=(\d{1,9})$", page.description, re.MULTILINE)
        return int(images[1]) if images else 1
    shape = re.search(r'"shape": \[([\d, ]{1,99})\].*"truncated": true', page.description)
    return prod(map(int, re.findall(r"\d+", shape[1]))) * page.one(BITS, 1) // (8 * length) if shape else 1


def _extent(page: Page) -> tuple[int, int]:
    """The first byte of an uncompressed picture, and how many it has."""
    width, height = page.size
    return page.one(STRIPS, 0), height * -(-width * page.one(SAMPLES, 1) * page.one(BITS, 1) // 8)


def stacks_among(paths: Iterable[Path]) -> list[Path]:
    """The stacks among files; none if the first TIFF is one picture, as then the files themselves are frames."""
    found = sorted(path for path in paths if path.suffix.lower() in STACK_SUFFIXES)
    return [path for path in found if is_stack(path)] if found and is_stack(found[0]) else []


def mapped(path: Path) -> np.ndarray:
    """The bytes of a TIFF file, read as they are used; what is changed in them does not reach the file."""
    try:
        with path.open("rb") as file:
            # The system refuses a copy that is larger than its memory.
            access = mmap.ACCESS_READ if path.stat().st_size > LARGEST_DECODED else mmap.ACCESS_COPY
            data = np.frombuffer(mmap.mmap(file.fileno(), 0, access=access), np.uint8)
    except (OSError, ValueError) as error:
        raise Damage(f"{getattr(error, 'strerror', None) or 'it is empty'}") from error
    if bytes(data[:4]) not in MAGICS:
        raise Damage("it is not a TIFF file")
    return data


class Stack:
    """The frames of a TIFF file by number, (H,W,3) uint8 RGB, as a Video gives them; all by the same levels.

    Of several channels, depths or positions the first is taken, unless it is noise and another is not. Raises
    InputError for a file that is damaged.
    """

    def __init__(self, path: Path | str) -> None:
        self.path = at_home(path)
        self.data: np.ndarray | None = None
        try:
            if not (pages := pages_of(self.bytes)):
                raise Damage("it holds no picture")
            self.in_a_row = _in_a_row(pages[0]) if len(pages) == 1 else 1
            if self.in_a_row > 1:
                start, length = _extent(pages[0])
                if start + self.in_a_row * length > len(self.bytes):
                    raise Damage("it is truncated")
                pages *= self.in_a_row
            self.order = order_of(pages[0].description, len(pages), self.path.name)
            self.offsets = [page.offset for page in pages]
        except Damage as damage:
            raise self.refused(damage) from damage
        self.chosen = self._leave_noise() if self.order.others else ""

    def _leave_noise(self) -> str:
        """Take the clearest other channel or depth if the first shows only noise; gives a sentence if it does so."""
        shown, _ = self._structure(self.order.places)
        names = list(self.order.others) if shown < min(MOMENTS, len(self) - 1) else []
        found = {names[at]: self._structure(self.order.others[names[at]]) for at in evenly(len(names), MOST_TRIED)}
        if not found or found[best := max(found, key=found.__getitem__)][0] <= shown:
            return ""
        places = self.order.others[best][: len(self)]
        note = self.order.note.replace("the first is taken", f"the first shows only noise, so {best} is taken")
        self.order = replace(self.order, places=places, note=note, times=self.order.times[: len(places)])
        return note

    def _structure(self, places: Sequence[int]) -> tuple[int, float]:
        """At how many of some moments the pictures at these places show more than noise, and how clearly."""
        found = []
        for number in evenly(len(places) - 1, MOMENTS):
            with suppress(InputError):  # which is said when the frame's turn comes
                found.append(structure(*(self._at(places[one], one) for one in (number, number + 1))))
        return int(np.count_nonzero(found)), sum(found)

    def __len__(self) -> int:
        return len(self.order.places)

    def __getitem__(self, number: int) -> np.ndarray:
        picture = self.picture(number)
        return as_shown(picture, None if picture.dtype == np.uint8 else self.levels)

    def __getstate__(self) -> dict[str, object]:
        return self.__dict__ | {"data": None}

    def look_ahead(self) -> None:
        """Choose the levels now, so that each worker of a training need not."""
        _ = self.levels

    @cached_property
    def levels(self) -> Levels | None:
        """What is black and white in all frames, None where their type says it."""
        return levels_of_sequence(self.path, len(self), self.picture)

    @property
    def bytes(self) -> np.ndarray:
        """The file, open."""
        if self.data is None:
            self.data = mapped(self.path)
        return self.data

    def picture(self, number: int) -> np.ndarray:
        """A frame in the file's own depth, (H,W) or (H,W,C) with reversed channels."""
        return self._at(self.order.places[number], range(len(self))[number])

    def _at(self, place: int, number: int) -> np.ndarray:
        """The picture at a place in the file, which is of the frame with this number."""
        try:
            directories = Directories(self.bytes)
            page, _ = directories.page(self.offsets[place])
            page.check()
            found = None
            with silent(), suppress(cv2.error):
                found = self._behind(page, place) if self.in_a_row > 1 else self.decode(page)
        except Damage as error:
            raise self.refused(error, number) from error
        if found is None:
            check_memory(*page.size, self.path)
            raise self.refused(Damage("its pixels do not decode"), number)
        return without_alpha(finished(found, page))

    def _behind(self, page: Page, place: int) -> np.ndarray | None:
        """One of the pictures in a row, decoded in the place of the first."""
        start, length = _extent(page)
        alone = np.concatenate([self.bytes[:start], self.bytes[start + place * length :][:length]])
        return cv2.imdecode(alone, cv2.IMREAD_UNCHANGED)

    def decode(self, page: Page) -> np.ndarray | None:
        """Let OpenCV take the picture for the first of the file, which it decodes without looking at the others."""
        if len(self.bytes) > LARGEST_DECODED:
            place = [one.offset for one in page.file].index(page.offset)
            with utf8_name(self.path) as name:
                found, pictures = cv2.imreadmulti(name, place, 1, flags=cv2.IMREAD_UNCHANGED)
            return pictures[0] if found else None
        first = page.file.first
        self.bytes[first : 2 * first] = np.array([page.offset], f"{page.file.order}u{first}").view(np.uint8)
        return cv2.imdecode(self.bytes, cv2.IMREAD_UNCHANGED)

    def refused(self, damage: Damage, number: int | None = None) -> InputError:
        """What to raise for a damaged file or frame."""
        where = self.path if number is None else f"Frame {number} of {self.path}"
        return InputError(f"{where} cannot be read: {damage}; {damage.remedy}.")

    def close(self) -> None:
        """Let the file go; it opens by itself when it is needed."""
        self.data = None

    @cached_property
    def seconds(self) -> np.ndarray:
        """The time of each frame; one second each where the file does not say."""
        return np.array(self.order.times)

    def notes(self) -> list[str]:
        """What a person should know about the clip."""
        return [self.order.note] if self.order.note else []
