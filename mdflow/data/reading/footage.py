"""Frames in order, from images, a folder or a video: one at a time, so that their number costs no memory."""

import re
import shlex
import sys
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from itertools import groupby
from math import lcm
from os.path import commonpath
from pathlib import Path
from typing import NamedTuple

import numpy as np

from mdflow.data.datasets.folders import entries, is_image, list_folders, natural, of_system
from mdflow.data.datasets.frames import films_in, frames_below, refuse_paired
from mdflow.data.datasets.left_out import say_left_out
from mdflow.data.datasets.videos import videos_below
from mdflow.data.decoding.calibration import Calibration, calibration_of
from mdflow.data.decoding.cut_off import is_cut_off
from mdflow.data.decoding.damage import refuse_stranger
from mdflow.data.decoding.endings import IMAGE_SUFFIXES
from mdflow.data.decoding.stacks import Stack, is_stack
from mdflow.data.decoding.times import shortest_gap, unevenness
from mdflow.data.decoding.video import Video
from mdflow.data.limits import folder_entries
from mdflow.data.reading.choice import Choice, frames_before
from mdflow.data.sequences.films import Films, arrange, listed
from mdflow.data.sequences.paired import as_pairs
from mdflow.data.sequences.stills import ImageFiles
from mdflow.errors import InputError
from mdflow.system.paths import at_home

LARGEST_UNREADABLE_SHARE = 0.1


class Timing(NamedTuple):
    """When a pair is. Pairs and frames that were skipped count, so that they shift no later one.

    place: its number among the chosen pairs, from 0. tick: its frame in a video of these pairs at a constant rate.
    start, lasted: the seconds since the first chosen frame and up to its second frame; 0 without a clock.
    """

    place: int = 0
    tick: int = 0
    start: float = 0.0
    lasted: float = 0.0


@dataclass
class Footage:
    """Named frames of one size; `rate` in frames a second is None for images.

    `starts`: numbers of the frames that do not follow the one before, as another film begins there. `notes`: a sentence
    for whatever was decided about the frames, for the person who gave them. `choice`: which pairs are wanted.
    `numbers`: of each frame from 0, where a missing file keeps its number. `timing`: of the pair that was given last.
    """

    source: str
    names: list[str]
    frames: ImageFiles | Video | Stack
    rate: float | None = None
    unreadable: list[str] = field(default_factory=list)
    starts: Collection[int] = ()
    notes: list[str] = field(default_factory=list)
    choice: Choice = field(default_factory=Choice)
    numbers: Sequence[int] = range(sys.maxsize)
    has_double_frames: bool = field(default=False, init=False)  # whether no pair is meant to begin at a second frame
    timing: Timing = field(default_factory=Timing, init=False)
    # If it is set, it is told of each pair across a change of size, and that pair is left out in place of an error.
    _on_other_size: Callable[[str], None] | None = field(default=None, init=False, repr=False, compare=False)

    @property
    def pair_count(self) -> int:
        """How many pairs there are, if all frames can be read."""
        return sum(self.choice.firsts(len(self.names), self.starts))

    def frames_before(self, moment: int | float, at_it_too: bool = False) -> int:
        """How many frames come before a frame's number or a time in seconds, or before and at it."""
        return frames_before(moment, self.names, getattr(self.frames, "seconds", None), self.source, at_it_too)

    def read_calibration(self) -> Calibration | None:
        """The size of a pixel, if the frames are TIFF files that state it."""
        return calibration_of(self.frames.paths[0] if isinstance(self.frames, ImageFiles) else self.frames.path)

    def read_pixel_aspect(self) -> float:
        """How many times as wide as high the file says that its pixels are."""
        if isinstance(self.frames, Video):
            return self.frames.read_pixel_aspect()
        stored = self.read_calibration()
        return stored.size[0] / stored.size[1] if stored else 1.0

    def _gaps(self) -> np.ndarray:
        """The seconds from each frame to the next by the file's clock; none of images."""
        return np.diff(getattr(self.frames, "seconds", [0.0]))

    @cached_property
    def gap(self) -> float:
        """The seconds that a frame lasts in a video of this footage at a constant rate; 0 without a clock."""
        return shortest_gap(self._gaps())

    @property
    def steady_rate(self) -> float | None:
        """The frames a second at which `ticks` count; None for images and stacks."""
        return 1 / self.gap if self.rate and self.gap else self.rate

    @cached_property
    def ticks(self) -> np.ndarray:
        """The time of each frame since the first, in frames of a constant rate."""
        if not self.gap or isinstance(self.frames, ImageFiles):
            return np.array(self.numbers[: len(self.names)], float)
        return (self.frames.seconds - self.frames.seconds[0]) / self.gap

    def _timing_of(self, number: int) -> Timing:
        first, every = self.choice.first, lcm(self.choice.every, 1 + self.has_double_frames)
        since, lasted = self.ticks[[number, number + self.choice.step]] - self.ticks[[first, number]]
        place = (self.numbers[number] - self.numbers[first]) // every
        return Timing(place, round(since / every), since * self.gap, lasted * self.gap)

    def pairs(self) -> Iterator[tuple[str, np.ndarray, np.ndarray]]:
        """(name of frame 1, frame 1, frame 2) of all chosen pairs that can be read, by default of all neighbours.

        A frame that cannot be read is left out with both its pairs and listed in `unreadable`. Raises
        InputError when these are more than a tenth of all frames, or when two frames differ in size.
        """
        step, firsts = self.choice.step, self.choice.firsts(len(self.names), self.starts)
        waiting: dict[int, np.ndarray | None] = {}
        for number, begins in enumerate(firsts):
            ends = number >= step and firsts[number - step]
            if not (begins or ends):
                continue
            frame = self._read(number)
            before = waiting.pop(number - step, None)
            if before is not None and frame is not None and self._check_sizes((number - step, number), before, frame):
                self.timing = self._timing_of(number - step)
                yield self.names[number - step], before, frame
            if begins:
                waiting[number] = frame

    def _read(self, number: int) -> np.ndarray | None:
        try:
            return self.frames[number]
        except MemoryError:  # which is no fault of this frame
            raise
        except InputError as error:
            self.unreadable.append(str(error))
            if len(self.unreadable) <= LARGEST_UNREADABLE_SHARE * len(self.names):
                return None
            if len(self.unreadable) == 1:
                raise
            raise InputError(
                f"More than a tenth of the frames cannot be read. The first: {self.unreadable[0]}"
            ) from error

    def _check_sizes(self, numbers: tuple[int, int], frame1: np.ndarray, frame2: np.ndarray) -> bool:
        """Whether two frames have the same size; InputError if not, unless such pairs are left out."""
        if frame1.shape == frame2.shape:
            return True
        sizes = " and ".join(f"{frame.shape[1]}x{frame.shape[0]}" for frame in (frame1, frame2))
        fault = f"{self._in_words(numbers)} differ in size ({sizes})"
        if self._on_other_size is None or self.pair_count == 1:
            raise InputError(f"{fault}; all frames must have the same size.")
        self._on_other_size(fault)
        return False

    def _in_words(self, numbers: tuple[int, int]) -> str:
        return " and ".join(f"'{self.names[number]}'" for number in numbers) + f" of {self.source}"


def open_footage(inputs: Sequence[str | Path]) -> Footage:
    """The footage in two or more images, in a folder of images, in a TIFF stack, or in a video.

    Of images, films and their frames are told by their names (mdflow.data.sequences.films), unless two are given, or
    more in an order that is nobody's but the user's. Raises InputError when there is no such file, or there are fewer
    than two frames.
    """
    paths = [path for given in inputs for path in expanded(at_home(given))]
    missing = [str(path) for path in paths if not path.exists()]
    if missing:
        raise InputError(f"There is no {listed(missing)}; give two images, a folder of frames or a video.")
    for path in filter(Path.is_file, paths):
        refuse_stranger(path)
    if len(paths) == 1 and is_stack(paths[0]):
        footage = _open_stack(paths[0])
    elif len(paths) == 1 and paths[0].is_file() and not is_image(paths[0]):
        footage = _open_video(paths[0])
    elif len(paths) == 1 and paths[0].is_dir():
        footage = _open_folder(paths[0])
    else:
        footage = _open_images(paths)
    if len(footage.names) < 2:
        found = f"{paths[0]} holds {len(footage.names)} frame(s); give two images, a folder of frames or a video."
        raise InputError(" ".join([found, *footage.notes]))
    footage.notes += unevenness(footage._gaps())
    if isinstance(footage.frames, ImageFiles | Stack):
        footage.frames.look_ahead()  # what there is to say of them comes before any progress bar
    return footage


def expanded(path: Path) -> list[Path]:
    """The files that a pattern stands for, where no shell has replaced it: *.png, or %04d.png as FFmpeg has it."""
    pattern = re.sub(r"%0?\d*d", "*", path.name)
    if path.exists() or not set("*?[") & set(pattern):
        return [path]
    with suppress(OSError):
        folder_entries(path.parent)  # for its limit
    return sorted(path.parent.glob(pattern)) or [path]


def _open_folder(folder: Path) -> Footage:
    """The films of a folder's images, or the pairs of its folders of first and second frames."""
    films = films_in([folder])
    folders, files = list_folders(folder), sorted(path for path in entries(folder) if path.is_file())
    if not films.images and (below := films_in(inner := frames_below(folder))).pairs:
        if videos_below(folder):
            refuse_paired(inner)
        return _footage_of(str(folder), below)
    if not films.images and folders:
        raise InputError(f"{folder} holds folders and no frame of its own; give one of them, such as {folders[0]}.")
    if not films.images and files:
        refuse_stranger(files[0])
        raise InputError(f"{folder} holds no images; if its files are videos, give one of them, such as {files[0]}.")
    refuse_stacks(films.images)
    say_left_out(folder, [folder])
    return _footage_of(str(folder), films)


def _open_images(paths: Sequence[Path]) -> Footage:
    """The films of images given one by one, or those images as they were given."""
    paths = [path for path in paths if not of_system(path)]
    strange = [path for path in paths if not is_image(path)]
    listing = is_listing(paths)
    if strange and not (listing and len(paths) > len(strange) + 2):
        given = listed(list(map(str, strange)))
        raise InputError(f"Several inputs must be images ({', '.join(IMAGE_SUFFIXES)}), got {given}.")
    paths = [path for path in paths if path not in strange]
    refuse_stacks(paths)
    if len(paths) > 2 and listing:
        footage = _footage_of(str(paths[0].parent), as_pairs(arrange(paths)))
        if strange:
            footage.notes.append(f"Left out {listed(strange)}: not images.")
        if paths != sorted(paths, key=natural):
            footage.notes.append(f"The frames are taken by number, not as listed: {', '.join(footage.names[:3])} ...")
        return footage
    notes = []
    if paths != sorted(paths, key=natural):
        notes.append(f"The order of the images is as given: {listed(paths)}.")
    return Footage(str(paths[0].parent), names_of(paths), ImageFiles(paths), notes=notes)


def refuse_stacks(images: Sequence[Path]) -> None:
    """Raise InputError where images are films themselves, as the first of each would pass for a frame."""
    if images and is_stack(images[0]):
        raise InputError(f"{images[0]} is a stack of several frames; give one such file at a time.")


def is_listing(paths: Sequence[Path]) -> bool:
    """Whether images are in an order in which shells and folders list them, so that nobody chose it: 1 10 11 2.

    Of images that have a folder each no listing is known: they are as given.
    """
    orders: tuple[Callable[[Path], object], ...] = (natural, str, lambda path: str(path).casefold(), letters)
    folders = [list(group) for _, group in groupby(paths, key=lambda path: path.parent)]
    return len(folders) < len(paths) == len(set(paths)) and all(
        any(group == sorted(group, key=order) for order in orders) for group in folders
    )


def letters(path: Path) -> str:
    """Letters and digits alone, by which some languages sort."""
    return "".join(character for character in path.name.casefold() if character.isalnum())


def _footage_of(source: str, films: Films) -> Footage:
    """The films as one footage, one after the other."""
    images = films.images
    footage = Footage(
        source, names_of(images), ImageFiles(images), starts=films.starts, notes=films.notes, numbers=films.numbers
    )
    footage.has_double_frames = len(images) == 2 * films.pairs
    return footage


def names_of(images: Sequence[Path]) -> list[str]:
    """What results are named after: the names of the images, with their folders' where those of two are alike.

    A pair is named after its first image, so the last one's name is free. Raises InputError for an image given twice.
    """
    names = [image.stem for image in images]
    if len(set(names[:-1])) == len(names[:-1]):
        return names
    above = commonpath([image.absolute().parent for image in images])
    longer = [image.absolute().relative_to(above).with_suffix("").as_posix() for image in images]
    twice = [name for name, count in Counter(longer[:-1]).items() if count > 1]
    if twice:
        raise InputError(
            f"Several of the images are named {', '.join(twice[:5])}; results are named after them, so rename them."
        )
    return longer


def _open_stack(path: Path) -> Footage:
    stack = Stack(path)
    return Footage(str(path), [f"{number:06d}" for number in range(len(stack))], stack, notes=stack.notes())


def _open_video(path: Path) -> Footage:
    # Frames are asked for in order: none need be remembered for later, and memory stays flat.
    video = Video(path, remembered=0)
    if is_cut_off(path):
        remux = shlex.join(["ffmpeg", "-i", str(path), "-c", "copy", f"part{path.suffix}"])
        raise InputError(
            f"{path} is cut off after {len(video)} frames: it is shorter than its header says. Copy it again, or "
            f"keep what is there by `{remux}`."
        )
    duration = float(video.seconds[-1] - video.seconds[0])
    rate = (len(video) - 1) / duration if duration > 0 else None
    notes = [f"{path.name}: {note}." for note in video.notes() if "square" in note]  # which would falsify lengths
    return Footage(str(path), [f"{number:06d}" for number in range(len(video))], video, rate, notes=notes)
