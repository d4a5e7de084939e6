"""Flow files that any program wrote for a video, found by the names of its frames."""

import logging
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import islice
from pathlib import Path

import numpy as np

from mdflow.data.batches import covering, nearest, reverse
from mdflow.data.decoding.formats import READERS
from mdflow.data.flow_fit import CHECKED, CHECKED_SIZE, contradicted, error_ratio, fault_of, refuse_faults
from mdflow.data.io import read_flow
from mdflow.data.limits import files_below
from mdflow.data.sample import Dataset, Sample, spread_order
from mdflow.errors import InputError
from mdflow.system import ranks

FORWARD, BACKWARD = {"flow", "flows", "forward", "fwd", "fw"}, {"backward", "bwd", "bw"}  # words beside a frame's name
TRIED = 256  # pairs without a file before the first with one, after which the names are taken not to match
BETTER = 0.9  # of the photometric error: files of other numbers that get below it are the ones meant
UNCHECKED = " If the files are right, as fog or moving shadows can hide, give --set check_labels=false."

Words = tuple[str, ...]

log = logging.getLogger(__name__)


class FlowFiles:
    """The flow files below a folder, each named as the first frame of its pair; a video's frames count from 0.

    Of several clips each has a folder of its name. A word of BACKWARD in a path marks the flow from the second frame.
    Words that all files have, such as "pred", do not count. Unless they `are_checked`, the files are not compared with
    their frames.
    """

    def __init__(self, folder: Path, are_checked: bool = True) -> None:
        self.folder, self.are_checked = folder, are_checked
        self.files: dict[Words, list[Path]] = defaultdict(list)
        self.owners: dict[Path, str] = {}
        found = list(files_below(folder))
        found = sorted(path for path in found if path.suffix.lower() in READERS and not path.name.startswith("."))
        # Beside other flow files, PNGs are frames or pictures.
        found = [path for path in found if path.suffix.lower() != ".png"] or list(filter(is_kitti_png, found))
        if not found:
            raise InputError(f"No flow files were found in '{folder}'; expected a folder of {', '.join(READERS)}.")
        self.example = found[0]
        shared = set.intersection(*(set(name_in(path.stem)) for path in found))
        self.ignored = {word for word in shared if not word.isdecimal()} | {"img", "image"}
        for path in found:
            self.files[self.key_of(path.stem)].append(path)
        self.offsets: dict[bool, int] = {}  # a file's number less its frame's, by whether it is backward flow

    def labelled(self, video: Dataset, places: Iterable[int]) -> Iterator[Sample]:
        """The pairs at these places that have a file; the first call does the `check`."""
        if not self.offsets:
            self.check(video)
        for pair in map(video.__getitem__, places):
            if forward := self.file_of(pair.name, backward=False):
                flow12, valid1 = read_for(forward, pair, pair)
                backward = self.file_of(pair.name, backward=True)
                flow21, valid2 = read_for(backward, pair, pair) if backward else (None, None)
                yield Sample(pair.name, pair.image1, pair.image2, flow12, valid1, flow21=flow21, valid2=valid2)

    def check(self, video: Dataset) -> None:
        """Find on a few pairs how the files are numbered, and raise InputError if they do not fit their frames.

        The pairs depend on the video alone, so that all ranks and a resumed run find the same.
        """
        pairs, ends = self.some_pairs(video), [video[0].name, video[len(video) - 1].name]
        if not self.are_checked:
            self.offsets = {False: 0, True: 0}
            return
        self.offsets = {backward: self.offset_of(pairs, ends, backward) for backward in (False, True)}
        for backward, offset in self.offsets.items():
            files = f"The {'backward ' if backward else ''}flow files in '{self.folder}'"
            found = [one for pair in pairs if (one := self.with_flow(pair, backward, offset))]
            if offset and ranks.number() == 0:
                example = f"'{self.find(found[0].name, backward, offset)}' is taken for the pair {found[0].name}"
                log.warning("%s are numbered %+d from their pairs' first frames, so %s.", files, offset, example)
            refuse_faults(list(map(fault_of, found)), files, backward, UNCHECKED)

    def some_pairs(self, video: Dataset) -> list[Sample]:
        """Up to CHECKED pairs with a file, from all over the video; InputError if there are none."""
        pairs = []
        for tried, place in enumerate(islice(spread_order(len(video), len(video)), TRIED + 2)):
            if self.find((pair := video[place]).name, False, 0):
                pairs.append(pair)
            if len(pairs) == CHECKED or (pairs and tried > 8 * CHECKED):
                break
        if not pairs:
            raise InputError(
                f"The flow files, such as '{self.example}', match none of the frames; name each as the first frame "
                f"of its pair, such as '{self.folder / video[0].name}.flo'."
            )
        return pairs

    def offset_of(self, pairs: Sequence[Sample], ends: Sequence[str], backward: bool) -> int:
        """What to add to a frame's number for its file's: programs count from 0, from 1, or by the second frame.

        Where the motion is too even to tell, it is what gives a file to both `ends`, the first and the last pair.
        """
        from_lowest = min(map(number_in, self.files)) - number_in(name_in(ends[0].rpartition("/")[2]))
        named = [self.with_flow(pair, backward, 0) for pair in pairs]
        complete = {offset: all(self.find(end, backward, offset) for end in ends) for offset in (0, 1, -1, from_lowest)}
        errors = {}
        for offset in filter(None, complete):
            moved = (self.with_flow(pair, backward, offset) for pair in pairs)
            ratios = [error_ratio(one, other) for one, other in zip(moved, named, strict=True) if one and other]
            error = float(np.median([ratio for ratio in ratios if ratio != 1] or [1]))
            if ratios and error <= (1 if complete[offset] and not complete[0] else BETTER):
                errors[offset] = error
        for offset in sorted(errors, key=errors.__getitem__):
            found = [one for pair in pairs if (one := self.with_flow(pair, backward, offset))]
            if 3 * sum(contradicted(one) is not None for one in found) <= len(found):  # not merely less wrong
                return offset
        return 0

    def with_flow(self, pair: Sample, backward: bool, offset: int) -> Sample | None:
        """The pair at the size of the check with a file's flow as flow12, so reversed for backward flow."""
        if not (path := self.find(pair.name, backward, offset)):
            return None
        small = covering(Sample(pair.name, pair.image1, pair.image2), CHECKED_SIZE)
        flow, known = read_for(path, pair, small)
        return replace(reverse(small) if backward else small, flow12=flow, valid1=known)

    def key_of(self, stem: str) -> Words:
        """What a file's name and its frame's have in common."""
        return tuple(word for word in name_in(stem) if word not in self.ignored)

    def find(self, name: str, backward: bool, offset: int) -> Path | None:
        """The file named as a pair's first frame, its clip and that, or both frames; InputError if several are."""
        *clip, frame = name.split("/")
        own, fitting = folders_in(clip), defaultdict(list)
        key = renumbered(self.key_of(frame), offset)
        keys = key, self.key_of("".join(clip[-1:])) + key, key + renumbered(key, 1)
        for path in next((self.files[one] for one in keys if one in self.files), []):
            below = path.relative_to(self.folder)
            folders = folders_in(below.parts[:-1])
            is_backward = marks(below.as_posix()) > marks("/".join([*clip[len(clip) - len(folders) :], frame]))
            if is_backward == backward and all(one == other for one, other in zip(folders, own, strict=False)):
                fitting[len(folders)].append(path)
        if not fitting:
            return None
        path, *others = fitting[max(fitting)]
        if others := [other for other in others if other.with_suffix("") != path.with_suffix("")]:
            raise InputError(f"Both '{path}' and '{others[0]}' fit the frame {name}; give a folder with one of them.")
        return path

    def file_of(self, name: str, backward: bool) -> Path | None:
        """The file of a pair; InputError if it is another pair's too."""
        path = self.find(name, backward, self.offsets[backward])
        if path and self.owners.setdefault(path, name) != name:
            raise InputError(
                f"'{path}' fits both the frames {self.owners[path]} and {name}; put each clip's flow into a folder "
                f"of its own, such as '{self.folder / name}{path.suffix}'."
            )
        return path


def words_in(text: str) -> list[str]:
    """Its words and numbers, without case and leading zeros."""
    return [word.lstrip("0") or "0" for word in re.findall(r"\d+|[^\W\d_]+", text.casefold())]


def marks(text: str) -> int:
    """How often it says backward; a clip may be called so too."""
    return sum(word in BACKWARD for word in words_in(text))


def name_in(text: str) -> Words:
    """What names a frame or a clip in it: frame_0007 and flow_7 are the same."""
    return tuple(word for word in words_in(text) if word not in FORWARD | BACKWARD | {"frame"})


def number_in(name: Words) -> int:
    """Its last number, or 0."""
    return next((int(word) for word in reversed(name) if word.isdecimal()), 0)


def renumbered(name: Words, offset: int) -> Words:
    """The name with so much added to its last number."""
    last = max((place for place, word in enumerate(name) if word.isdecimal()), default=None)
    return tuple(str(int(word) + offset) if offset and place == last else word for place, word in enumerate(name))


def folders_in(parts: Sequence[str]) -> list[Words]:
    """The folders that name a clip, the innermost first."""
    return [name for name in map(name_in, reversed(parts)) if name]


def is_kitti_png(path: Path) -> bool:
    """Whether a PNG has three channels of 16 bits."""
    with path.open("rb") as file:
        return file.read(26)[24:] == b"\x10\x02"


def read_for(path: Path, pair: Sample, small: Sample) -> tuple[np.ndarray, np.ndarray]:
    """A file's flow and known pixels at the size of the shrunk pair; InputError unless it has the frames' shape."""
    flow, known = read_flow(path)
    (height, width), (rows, columns) = pair.image1.shape[:2], flow.shape[:2]
    if abs(rows * width - columns * height) > max(height, width):
        raise InputError(
            f"'{path}' is {rows}x{columns}, but its frames are {height}x{width}; expected that size, or one in "
            "proportion. Undo the padding or resizing of the program that wrote it."
        )
    size = small.image1.shape[1], small.image1.shape[0]
    factor = np.array([size[0] / columns, size[1] / rows], np.float32)
    return nearest(flow, size) * factor, nearest(known.astype(np.uint8), size) > 0
