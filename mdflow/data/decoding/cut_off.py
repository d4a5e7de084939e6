"""Whether a video ends before its container says. FFmpeg reads such a file or pipe up to its end without a word."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from math import inf
from pathlib import Path
from typing import Any

import av

from mdflow.data.decoding.stated_size import end_of_element, lacks_bytes
from mdflow.data.decoding.streams import PROBING, film, open_video

# FFmpeg's names of the containers that state a duration: of the video track, or of the longest track.
OF_VIDEO, OF_LONGEST = ("mov", "mxf", "avi", "ivf"), ("matroska", "flv", "asf")
UNKNOWN_COUNT = 2**30  # frames, from which on an AVI or IVF header says that its writer could not go back to it
TOLERANCE = 1.5  # times the duration of the longest frame, or of the gap before the last one
CLUSTER, CLUSTER_HEADER = b"\x1f\x43\xb6\x75", 12  # the ID of a Matroska cluster; the most bytes of its ID and size
FRAMING = (
    44  # the most bytes of an FLV or Matroska stream, from the place of its last packet on, beside that packet's data
)


class Pipe:
    """A source of bytes for FFmpeg that cannot seek. It counts them, and notes where the last Matroska cluster ends."""

    def __init__(self, read: Callable[[int], bytes]) -> None:
        self._read, self._tail, self.size, self.end_of_cluster = read, b"", 0, 0

    def read(self, count: int) -> bytes:
        """Up to so many bytes."""
        data = self._read(count)
        window, self.size = self._tail + data, self.size + len(data)
        if end := end_of_element(window, window.rfind(CLUSTER)):
            self.end_of_cluster = self.size - len(window) + end
        self._tail = window[-CLUSTER_HEADER:]
        return data


def is_cut_off(path: Path) -> bool:
    """Whether a video file lacks bytes or frames that its container states.

    A recording that was never closed may state neither, and then does not count.
    """
    if (lacks := lacks_bytes(path)) is not None:
        return lacks
    with open_video(path) as container:
        if (kind := _get_kind(container)) not in OF_LONGEST:
            return kind in OF_VIDEO and _ends_early(container)
    # Read as a pipe, or FFmpeg would guess a missing duration from the file's size.
    with suppress(OSError, av.error.FFmpegError), path.open("rb") as file:
        pipe: Any = Pipe(file.read)
        with av.open(pipe, "r", format=kind, options=PROBING) as container:
            return bool(container.streams.video) and _ends_early(container, pipe)
    return False


def _ends_early(container: av.container.InputContainer, pipe: Pipe | None = None) -> bool:
    ending = Ending(container, pipe)
    for _ in ending.read_packets():
        pass
    return ending.is_early()


def _get_kind(container: av.container.InputContainer) -> str:
    return container.format.name.split(",")[0]


class Ending:
    """Reads the packets of a container, and then tells whether they have ended before its stated duration."""

    def __init__(self, container: av.container.InputContainer, pipe: Pipe | None) -> None:
        self.pipe = pipe
        self.container, self.video, self.kind = container, film(container), _get_kind(container)
        self.first, self.end, self.end_of_all = inf, -inf, -inf  # seconds: of the video, and of all tracks
        self.longest_frame, self.count = 1 / float(self.video.guessed_rate or 25), 0
        self.latest_starts = [-inf, -inf]  # of the video's last two frames, whose packets may state no duration
        self.last_byte, self.is_torn, self.is_blank = 0, False, False

    def read_packets(self) -> Iterator[av.Packet]:
        """The video's packets up to where the container breaks off, the flushing one included."""
        with suppress(av.error.FFmpegError):
            for packet in self.container.demux():
                if packet.size:
                    self._note(packet)
                if packet.stream is self.video:
                    yield packet

    def _note(self, packet: av.Packet) -> None:
        self.last_byte = max(self.last_byte, (packet.pos or 0) + packet.size)
        self.is_torn = packet.is_corrupt
        if (time := packet.dts if packet.pts is None else packet.pts) is None:
            return
        start, duration = float(time * packet.time_base), float((packet.duration or 0) * packet.time_base)
        if packet.stream is self.video:
            self.count, self.longest_frame = self.count + 1, max(self.longest_frame, duration)
            self.first, self.end = min(self.first, start), max(self.end, start + duration)
            self.latest_starts = sorted([*self.latest_starts, start])[1:]
            self.is_blank = self.video.cctx.name != "rawvideo" and not any(memoryview(packet))
        self.end_of_all = max(self.end_of_all, start + duration)

    def is_early(self) -> bool:
        """Whether frames are missing, after all packets were read."""
        if not (stated := self._get_stated_seconds()):
            return False
        if self.is_torn or self.is_blank:
            return True
        last_gap = self.latest_starts[1] - self.latest_starts[0] if self.count > 1 else 0
        tolerance = TOLERANCE * max(self.longest_frame, last_gap)
        if self.kind in OF_LONGEST:
            return stated - self.end_of_all > tolerance and not self._is_closed()
        missing = stated - (self.end - (0 if self.kind == "avi" else self.first))
        if self.kind == "ivf":  # some writers state a number of frames, and others one of ticks
            return self.count < self.video.frames and abs(missing) > tolerance
        return missing > tolerance

    def _is_closed(self) -> bool:
        """Whether a Matroska stream ends with a whole cluster, or an FLV with a whole packet; a broken copy does not.

        Into a pipe FFmpeg writes these with the duration of its input or of `-t`, even if it writes fewer frames.
        """
        if self.pipe is None or self.pipe.size - self.last_byte > FRAMING:
            return False
        return self.kind == "flv" or self.pipe.size == self.pipe.end_of_cluster

    def _get_stated_seconds(self) -> float:
        """The duration that the container states; 0 for none."""
        tick = float(self.video.time_base or 0)
        if self.kind in ("avi", "ivf"):
            return self.video.frames * tick if self.video.frames < UNKNOWN_COUNT else 0
        if self.kind in ("matroska", "flv"):
            return (self.container.duration or 0) / av.time_base
        return (self.video.duration or 0) * tick if self.kind in OF_VIDEO + OF_LONGEST else 0
