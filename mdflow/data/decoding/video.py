"""Frames of a video file by number, exact, whatever its frame rate and its key frames (PyAV)."""

import os
from collections import OrderedDict
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path

import av
import numpy as np

from mdflow.data.decoding.levels import Levels, levels_of_sequence
from mdflow.data.decoding.listing import UNKNOWN, list_frames, numbered
from mdflow.data.decoding.streams import decode, film, frames_of, open_video, packets, read_pixel_aspect
from mdflow.data.decoding.upright import deep_gray, is_deep_gray, turned, upright
from mdflow.data.limits import check_memory, check_pixels
from mdflow.errors import InputError
from mdflow.system.paths import at_home

REMEMBERED_BYTES = 2**27


class Video:
    """A sequence of frames (H,W,3) uint8 RGB: len(video), video[number].

    The frames are those that decoding the whole file gives (mdflow.data.decoding.listing). One is reached by seeking to
    the key frame before it and decoding until it comes, or by decoding on where that is nearer. Frames passed on the
    way are remembered, up to `remembered` bytes.

    Rotation and mirror flags are followed; of interlaced frames the first field is used, its lines interpolated. Gray
    of more than 8 bits is stretched, all frames alike (mdflow.data.decoding.levels). Pixels are taken as square.

    Opened on first use, in whichever process that is. Raises InputError when the file is no video, and at a frame that
    does not decode.
    """

    def __init__(self, path: Path | str, remembered: int = REMEMBERED_BYTES):
        self.path = at_home(path)
        self.remembered = remembered
        self.listing = list_frames(self.path)
        self.levels: Levels | None = None
        self.close()
        if is_deep_gray(self.listing.pixels):
            self.levels = levels_of_sequence(self.path, len(self), lambda number: deep_gray(self.frame(number)))
            self.close()

    def close(self) -> None:
        """Give back the file, the decoder and the remembered frames; the next use opens the file again."""
        if "container" in self.__dict__:
            self.__dict__.pop("container").close()
        self.frames: OrderedDict[int, av.VideoFrame] = OrderedDict()
        self.decoded: Iterator[av.VideoFrame] = iter(())
        self.position = -1
        self.process = os.getpid()

    def __getstate__(self) -> dict:
        return {key: self.__dict__[key] for key in ("path", "remembered", "listing", "levels")}

    def __setstate__(self, state: dict) -> None:
        self.__dict__.update(state)
        self.close()

    @cached_property
    def container(self) -> av.container.InputContainer:
        """The open file."""
        return open_video(self.path)

    @property
    def seconds(self) -> np.ndarray:
        """The time of each frame."""
        return self.listing.seconds

    def read_pixel_aspect(self) -> float:
        """How many times as wide as high the pixels of its frames are."""
        with open_video(self.path) as container:
            return read_pixel_aspect(film(container), next(decode(container), None))

    def notes(self) -> list[str]:
        """What a person should know about the clip: where its frames are not simply what the file holds."""
        with open_video(self.path) as container:
            frame, aspect = next(decode(container), None), film(container).sample_aspect_ratio
        turn = turned(frame) if frame else ""
        gaps = np.diff(self.seconds)
        found = {
            "interlaced: the first field of each frame is used": frame is not None and frame.interlaced_frame,
            f"{turn}, as its flag says": turn,
            f"its pixels are {aspect} times as wide as high; they are taken as square": aspect not in (None, 0, 1),
            "variable frame rate": gaps.size > 0 and gaps.max() > 1.5 * np.median(gaps),
        }
        return [note for note, holds in found.items() if holds]

    def __len__(self) -> int:
        return len(self.listing)

    def __getitem__(self, number: int) -> np.ndarray:
        return upright(self.frame(number), self.levels)

    def frame(self, number: int) -> av.VideoFrame:
        """The frame as decoded: not rotated, not converted, with its flags."""
        if not 0 <= number < len(self):
            raise IndexError(number)
        if self.process != os.getpid():
            # A forked process shares the place in the file with its parent: it opens the file for itself.
            self.close()
        if number not in self.frames:
            self._decode(number)
        if number not in self.frames:
            check_memory(film(self.container).cctx.width, film(self.container).cctx.height, self.path)
            raise InputError(f"Frame {number} of {self.path} does not decode: the file is damaged there.")
        check_pixels(self.frames[number].width, self.frames[number].height, f"Frame {number} of {self.path}")
        self.frames.move_to_end(number)
        return self.frames[number]

    def _decode(self, number: int) -> None:
        """Bring the frame into `frames` if it decodes."""
        start = self.listing.start_before(number)
        if not self.listing.starts["frame"][start] <= self.position < number:
            self._seek(start)
        # A seek may end after the frame that it was asked for: then from the start before, at last from the file's.
        while self._decode_until(number) > number and start > 0:
            start -= 1
            self._seek(start)

    def _seek(self, start: int) -> None:
        """Go on decoding from a start of the listing; from the first by opening the file anew, which never fails."""
        if start == 0:
            frames = self.frames
            self.close()
            self.frames = frames
            self.decoded = frames_of(numbered(packets(self.container)))
        else:
            self.decoded = frames_of(self.listing.seek(self.container, start))

    def _decode_until(self, number: int) -> int:
        """Decode up to the frame of that number; gives the number of the first that came, or the length."""
        first = len(self)
        for frame in self.decoded:
            place = -1 if frame.pts is None else self.listing.frame_of(frame.pts)
            if place < 0:
                continue
            time = int(self.listing.times[place])
            frame.pts = None if time == UNKNOWN else time
            first = min(first, place)
            self.position = place
            self._remember(place, frame)
            if place >= number:
                return first
        self.position = len(self)
        return first

    def _remember(self, number: int, frame: av.VideoFrame) -> None:
        """Keep a decoded frame, and let the least recently used ones go."""
        self.frames[number] = frame
        self.frames.move_to_end(number)
        while len(self.frames) > max(self.remembered // sum(plane.buffer_size for plane in frame.planes), 2):
            self.frames.popitem(last=False)
