"""The film that another program writes into a pipe: frames as they come, however many there will be."""

import os
import sys
from collections.abc import Iterator
from itertools import chain, dropwhile, islice
from math import ceil

import av
import numpy as np

from mdflow.data.decoding.cut_off import Ending, Pipe
from mdflow.data.decoding.levels import choose_levels
from mdflow.data.decoding.streams import CONTAINERS, PROBING, film, frames_or_gaps, read_pixel_aspect, refuse_unopened
from mdflow.data.decoding.upright import deep_gray, is_deep_gray, upright
from mdflow.data.limits import TOO_MANY_PIXELS, check_memory, check_pixels
from mdflow.data.reading.footage import Footage, Timing
from mdflow.errors import InputError

PIPE = "-"
SOURCE = "The pipe"
PICTURES = "png_pipe,ppm_pipe,pgm_pipe,bmp_pipe,tiff_pipe,jpeg_pipe,gif_pipe,apng"
HOW = "ffmpeg -i clip.mp4 -f yuv4mpegpipe - | mdflow predict - -o out"


class PipedFootage(Footage):
    """Frames from standard input; no more of them are kept than lie between the two of a pair.

    What FFmpeg can write into a pipe is read: uncompressed frames, films, pictures one after another. Raises InputError
    when nothing comes, or fewer than two frames, and at the end of a video that is shorter than it says.
    """

    def __init__(self) -> None:
        self.input = StandardInput()
        self.container = open_pipe(self.input)
        stream = film(self.container)
        check_pixels(stream.cctx.width, stream.cctx.height, SOURCE)
        rate = stream.average_rate or stream.guessed_rate
        super().__init__(SOURCE, [], [], float(rate) if rate else None)
        frames, head, first = self.decoded(), [], []
        for frame in dropwhile(lambda frame: frame is None, frames):  # a stream may begin before its first key frame
            head.append(frame)
            if len(first := list(filter(None, head))) == 2:
                break
        if len(first) < 2:
            check_memory(stream.cctx.width, stream.cctx.height, "the pipe")
            indexed = not first and "mp4" in self.container.format.name
            why = " An MP4 or MOV with its index at the end cannot come through a pipe; give the file." * indexed
            why += "" if stream.cctx.width else f" Its frames may have {TOO_MANY_PIXELS}."
            raise InputError(f"{SOURCE} gave {len(first)} frame(s); flow needs two or more.{why}")
        self._first_gap = _between(first[0].time, first[1].time) / (len(head) - 1)
        self.levels = choose_levels([deep_gray(first[0])]) if is_deep_gray(first[0].format.name) else None
        self.notes += [self.levels.sentence(SOURCE)] if self.levels else []
        self.coming, self._aspect = chain(head, frames), read_pixel_aspect(stream, first[0])

    def read_pixel_aspect(self) -> float:
        """How many times as wide as high the stream says that its pixels are."""
        return self._aspect

    def decoded(self) -> Iterator[av.VideoFrame | None]:
        """The frames as they come, None for a damaged one, until the pipe ends or its user ends it."""
        ending = Ending(self.container, self.input)
        for frame in frames_or_gaps(ending.read_packets()):
            if frame:
                check_pixels(frame.width, frame.height, SOURCE)
            yield frame
        self.input.pass_on()
        if ending.is_early():
            raise InputError(
                f"{SOURCE} is cut off after {ending.count} frames: it is shorter than its header says. Send the whole "
                f"video, or only the frames that it has, as in: {HOW}"
            )

    @property
    def pair_count(self) -> None:
        """Nobody knows how many pairs there will be."""

    def _gaps(self) -> np.ndarray:
        """What is known before the frames come: the first gap, and that of the frame rate if it is a part of that."""
        stated = 1 / self.rate if self.rate else 0.0
        return np.array([self._first_gap, *([stated] if stated < self._first_gap < 8 * stated else [])])

    @property
    def steady_rate(self) -> float | None:
        """The frame rate that the stream states."""
        return self.rate

    def _timing_at(self, number: int, start: float, lasted: float) -> Timing:
        place = (number - self.choice.first) // self.choice.every
        tick = round(start * self.rate / self.choice.every) if self.rate and start else place
        return Timing(place, tick, start, lasted)

    def _in_words(self, numbers: tuple[int, int]) -> str:
        return f"Frames {numbers[0]} and {numbers[1]} of the pipe"

    def frames_before(self, moment: int | float, at_it_too: bool = False) -> int:
        """How many frames come before a moment, or before and at it."""
        if isinstance(moment, int):
            return moment + at_it_too
        if not self.rate:
            raise InputError(f"{SOURCE} has no frame rate; give a frame number.")
        place = moment * self.rate
        return int(place + 1e-6) + 1 if at_it_too else ceil(place - 1e-6)

    def pairs(self) -> Iterator[tuple[str, np.ndarray, np.ndarray]]:
        """(name of frame 1, frame 1, frame 2) of all chosen pairs, each as soon as its second frame is there."""
        waiting: dict[int, tuple[np.ndarray, float | None]] = {}
        count, origin = 0, None
        for number, frame in enumerate(islice(self.coming, self.choice.end)):
            first, begins = number - self.choice.step, self.choice.begins(number)
            if not begins and first not in waiting:
                continue
            if frame is None:
                check_memory(film(self.container).cctx.width, film(self.container).cctx.height, "the pipe")
                self.unreadable.append(f"Frame {number} of the pipe does not decode: the stream is damaged there.")
                waiting.pop(first, None)
                continue
            image, origin = upright(frame, self.levels), frame.time if origin is None else origin
            if first in waiting:
                before, time = waiting.pop(first)
                self.timing = self._timing_at(first, _between(origin, time), _between(time, frame.time))
                if self._check_sizes((first, number), before, image):
                    yield f"{first:06d}", before, image
                count += 1
            if begins:
                waiting[number] = image, frame.time
        if not count:
            raise InputError(f"{SOURCE} ended before the first pair that is asked for; lower --from or --step.")


def _between(time1: float | None, time2: float | None) -> float:
    """The seconds from one frame to another; 0 in a raw stream, whose frames have no times."""
    return 0.0 if time1 is None or time2 is None else max(time2 - time1, 0.0)


class StandardInput(Pipe):
    """Bytes as they come: Python's own reader waits for whole blocks, and FFmpeg's does not hear Ctrl+C."""

    def __init__(self) -> None:
        super().__init__(self._read_some)
        self.interrupted = False

    def _read_some(self, count: int) -> bytes:
        """Up to so many bytes, at least one unless the pipe has ended."""
        try:
            return os.read(sys.stdin.fileno(), count)
        except KeyboardInterrupt:  # PyAV passes over what is raised here, and reads on
            self.interrupted = True
            return b""

    def pass_on(self) -> None:
        """Raise what was caught."""
        if self.interrupted:
            raise KeyboardInterrupt


def open_pipe(source: StandardInput) -> av.container.InputContainer:
    """Standard input, opened for decoding its film; InputError when that is not possible."""
    if sys.stdin is not None and sys.stdin.isatty():
        raise InputError(f"'{PIPE}' reads a video that another program writes into a pipe. For example: {HOW}")
    # Without this FFmpeg waits for twenty frames before it gives the first, to measure how fast they come.
    options = {"fpsprobesize": "0", "format_whitelist": f"{CONTAINERS},{PICTURES}", "protocol_whitelist": ""}
    try:
        container = av.open(source, "r", options=options | PROBING)
    except (av.error.FFmpegError, OSError) as error:
        source.pass_on()
        refuse_unopened(SOURCE, error)
        raise InputError(f"{SOURCE} is empty, or holds no video that says its own size. For example: {HOW}") from error
    if not container.streams.video or film(container).cctx is None:
        raise InputError(f"{SOURCE} holds no video that can be decoded. For example: {HOW}")
    return container
