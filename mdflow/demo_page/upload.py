"""What a person drops on the page: taken as footage, or refused in a sentence before any work is done."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import cv2
import numpy as np

from mdflow.data.datasets.folders import is_film, is_image
from mdflow.data.decoding.endings import IMAGE_SUFFIXES, VIDEO_SUFFIXES
from mdflow.data.decoding.stacks import is_stack
from mdflow.data.decoding.streams import duration
from mdflow.data.io import read_picture
from mdflow.data.reading.footage import Footage, ImageFiles, Video, open_footage
from mdflow.errors import InputError

MEGABYTE = 10**6


@dataclass(frozen=True)
class Limits:
    """What the page takes: megabytes a file, seconds a video, frames at one go."""

    megabytes: int = 500
    seconds: float = 600
    frames: int = 300


@dataclass
class Excerpt:
    """`count` frames (H,W,3) uint8 from number `first` on, reduced so that no side is longer than `longest`."""

    frames: ImageFiles | Video
    first: int
    count: int
    longest: int

    def __len__(self) -> int:
        return self.count

    def __getitem__(self, number: int) -> np.ndarray:
        frame = self.frames[self.first + number]
        height, width = frame.shape[:2]
        scale = self.longest / max(height, width)
        if scale >= 1:
            return frame
        size = max(round(scale * width), 1), max(round(scale * height), 1)
        return cv2.resize(frame, size, interpolation=cv2.INTER_AREA)


def is_single_frame(path: Path) -> bool:
    """Whether a file is an image by its name, and no stack."""
    return is_image(path) and not is_stack(path)


def image_size(path: Path) -> str:
    """Such as "640×480"; InputError for an image that cannot be read."""
    height, width = read_picture(path).shape[:2]
    return f"{width}×{height}"


def open_upload(paths: Sequence[Path], limits: Limits) -> Footage:
    """All frames of a video, or of images in the given order.

    Raises InputError for nothing, another kind of file, a file or a video beyond the limits, or one frame only.
    """
    if not paths:
        raise InputError("No input yet; drop a video, or two or more images.")
    for path in paths:
        check_file(path, limits)
    videos = [path for path in paths if is_film(path)]
    if videos and len(paths) > 1:
        raise InputError(f"{videos[0].name} cannot be combined with other files; drop one video, or images only.")
    if len(paths) == 1 and not videos and not is_stack(paths[0]):
        raise InputError(f"{paths[0].name} is a single frame; drop the second image, or a video.")
    if videos and (seconds := duration(videos[0]) or 0) > limits.seconds:  # by its header
        raise InputError(
            f"{videos[0].name} lasts {seconds:.0f} s, and this page takes videos of up to {limits.seconds:g} s; "
            "cut it, or use `mdflow predict`, which has no limit."
        )
    return open_footage(paths)


def frame_size(footage: Footage) -> str:
    """Such as "640×480". All images are read: InputError if they differ in size, or too many of them are damaged."""
    shapes = [footage.frames[0].shape]
    if isinstance(footage.frames, ImageFiles):
        shapes += (image.shape for _, image, _ in footage.pairs())
    size, *others = dict.fromkeys(f"{width}×{height}" for height, width, _ in shapes)
    if others:
        raise InputError(f"The images differ in size ({size} and {others[0]}); drop images of one size.")
    return size


def check_file(path: Path, limits: Limits) -> None:
    """Raise InputError for a file that is neither a video nor an image by its name, or is too large."""
    if path.suffix.lower() not in (*VIDEO_SUFFIXES, *IMAGE_SUFFIXES):
        raise InputError(
            f"{path.name} is neither a video nor an image; "
            f"drop a video ({', '.join(VIDEO_SUFFIXES[:5])} ...) or images ({', '.join(IMAGE_SUFFIXES[:3])} ...)."
        )
    if not path.exists():
        raise InputError(f"{path.name} is no longer kept on the server; drop it again.")
    check_size(path.name, path.stat().st_size / MEGABYTE, limits)


def check_size(name: str, megabytes: float, limits: Limits) -> None:
    """Raise InputError for a file that is too large."""
    if megabytes > limits.megabytes:
        raise InputError(
            f"{name} has {megabytes:.0f} MB, and this page takes up to {limits.megabytes} MB; "
            "cut it, or use `mdflow predict`, which has no limit."
        )


def excerpt(footage: Footage, first: int, count: int, longest: int, limits: Limits) -> Footage:
    """`count` frames of the footage from number `first` on, or as many as there are, reduced to `longest` pixels.

    Its notes say what was left out or shrunk. Raises InputError when that leaves fewer than two,
    or asks for more than the limit.
    """
    if count > limits.frames:
        raise InputError(f"{count} frames are too many at once; choose at most {limits.frames}.")
    names = footage.names[first : first + count] if first >= 0 else []
    if len(names) < 2:
        raise InputError(
            f"Frames {first} to {first + count - 1} do not include two of the {len(footage.names)} frames; "
            'lower "First frame" under "Frames and size".'
        )
    starts = {start - first for start in footage.starts}
    frames, notes = Excerpt(footage.frames, first, len(names), longest), list(footage.notes)
    if len(names) < len(footage.names):
        notes.append(
            f"Only frames {first} to {first + len(names) - 1} of {len(footage.names)} are taken; "
            'choose others under "Frames and size".'
        )
    whole, shrunk = (f"{frame.shape[1]}×{frame.shape[0]}" for frame in (footage.frames[first], frames[0]))
    if shrunk != whole:
        notes.append(f"The frames were shrunk from {whole} to {shrunk}; shown and saved vectors are in these pixels.")
    return Footage(footage.source, names, frames, footage.rate, starts=starts, notes=notes)


def without_folders(sentence: str, paths: Sequence[Path]) -> str:
    """The sentence with the files called as the person knows them, not by where the page keeps them."""
    for path in paths:
        sentence = sentence.replace(str(path), path.name)
    for path in paths:
        sentence = sentence.replace(str(path.parent), "the upload")
    return sentence
