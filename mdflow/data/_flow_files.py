"""Flow files that any program wrote for a video, found by the names of its frames."""

import os
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import numpy as np

from mdflow.data.batches import _covering, nearest
from mdflow.data.decoding.formats import READERS
from mdflow.data.io import read_flow
from mdflow.data.sample import Dataset, Sample
from mdflow.errors import InputError

FORWARD, BACKWARD = {"flow", "flows", "forward", "fwd", "fw"}, {"backward", "bwd", "bw"}  # words beside a frame's name
TRIED = 256  # pairs without a file before the first with one, after which the names are taken not to match

Words = tuple[str, ...]


class FlowFiles:
    """The flow files below a folder, each named as the first frame of its pair; a video's frames count from 0.

    Of several clips each has a folder of its name. A word of BACKWARD in a path marks the flow from the second frame.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.files: dict[Words, list[Path]] = defaultdict(list)
        self.owners: dict[Path, str] = {}
        found = [Path(place, name) for place, _, names in os.walk(folder, followlinks=True) for name in names]
        found = sorted(path for path in found if path.suffix.lower() in READERS and not path.name.startswith("."))
        # Beside other flow files, PNGs are frames or pictures.
        found = [path for path in found if path.suffix.lower() != ".png"] or list(filter(is_kitti_png, found))
        if not found:
            raise InputError(f"No flow files were found in '{folder}'; expected a folder of {', '.join(READERS)}.")
        self.example = found[0]
        for path in found:
            self.files[name_in(path.stem)].append(path)

    def labelled(self, video: Dataset, places: Iterable[int], size: tuple[int, int]) -> Iterator[Sample]:
        """The pairs at these places that have a file, shrunk to cover `size`; InputError if there are none."""
        any_found = False
        for tried, place in enumerate(places):
            pair = video[place]
            if forward := self.file_of(pair.name, backward=False):
                small = _covering(Sample(pair.name, pair.image1, pair.image2), size)
                flow12, valid1 = read_for(forward, pair, small)
                backward = self.file_of(pair.name, backward=True)
                flow21, valid2 = read_for(backward, pair, small) if backward else (None, None)
                any_found = True
                yield replace(small, flow12=flow12, valid1=valid1, flow21=flow21, valid2=valid2)
            elif tried > TRIED and not any_found:
                break
        if not any_found:
            raise InputError(
                f"The flow files, such as '{self.example}', match none of the frames; name each as the first frame "
                f"of its pair, such as '{self.folder / video[0].name}.flo'."
            )

    def file_of(self, name: str, backward: bool) -> Path | None:
        """The file of a pair; InputError if several fit it, or one fits several pairs."""
        *clip, frame = name.split("/")
        own, fitting = folders_in(clip), defaultdict(list)
        for path in self.files.get(name_in(frame), []):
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
        if self.owners.setdefault(path, name) != name:
            raise InputError(
                f"'{path}' fits both the frames {self.owners[path]} and {name}; put each clip's flow into a folder "
                f"of its own, such as '{self.folder / name}{path.suffix}'."
            )
        return path


def words_in(text: str) -> list[str]:
    """Its words and numbers, without case and leading zeros."""
    return [word.lstrip("0") for word in re.findall(r"\d+|[^\W\d_]+", text.casefold())]


def marks(text: str) -> int:
    """How often it says backward; a clip may be called so too."""
    return sum(word in BACKWARD for word in words_in(text))


def name_in(text: str) -> Words:
    """What names a frame or a clip in it: frame_0007 and flow_7 are the same."""
    return tuple(word for word in words_in(text) if word not in FORWARD | BACKWARD | {"frame"})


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
