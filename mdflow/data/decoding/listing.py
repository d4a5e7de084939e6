"""Which packets of a film give its frames, in the order that they are shown, and where decoding can begin.

Time stamps tell this without decoding, but not always: some files have none, in others they begin anew or follow
the order of coding, and the first frames may need others that were cut off. Then the film is decoded once, a few
frames of it or all, and its frames are those that come. So a frame is known by the number of its packet in the file,
never by its time.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from itertools import chain
from pathlib import Path

import av
import numpy as np
from tqdm import tqdm

from mdflow.data.decoding.streams import film, open_video, packets
from mdflow.data.limits import TOO_MANY_PIXELS, check_memory
from mdflow.errors import InputError

UNKNOWN = np.iinfo(np.int64).min
FLAGS = ("key", "shown", "odd", "torn")
PACKET = np.dtype([(name, "i8") for name in ("time", "decoded", "place", "size")] + [(name, "?") for name in FLAGS])
"""time, decoded: when it is shown and when it is decoded, in the stream's unit. place: its first byte in the file.
key: decoding can begin there. shown: it gives a frame. odd: it may give none, or two. torn: bytes are missing there."""
START = np.dtype([("frame", "i8"), ("packet", "i8"), ("mark", "i8"), ("target", "i8")])

LOOKED_AT = 32  # frames that are decoded where time stamps are in doubt
RAW = ("mpegvideo", "h264", "hevc", "m4v", "mjpeg", "mpjpeg")
"""Containers that are none: what time stamps FFmpeg gives there it has counted itself."""
STREAMED = ("mpegts", "mpeg", *RAW)
"""Containers without an index of their own: one goes to a byte in them, and their clock may jump."""
LONGEST_PAUSE = 10.0  # seconds, as in FFmpeg: what is longer in a streamed container is a clock that was set anew
SOON = 4  # packets: the one before a gap, or the one before that, is the one that is marked
PAUSE = 2.5  # times the usual distance; films shown at another rate than filmed have 1.5
SMALLEST_PICTURE = 12  # bytes: a packet of MPEG-4 below that says that there is nothing new


@dataclass(frozen=True)
class Listing:
    """The frames of a film.

    packets: the number of each frame's packet. times: its time stamp, or UNKNOWN. seconds: when it is shown. starts:
    where decoding can begin, as the first frame that comes, the number and the mark of its packet, and the byte (if
    streamed) or time to seek to; the first of them is the beginning of the file. pixels: FFmpeg's name of their format.
    """

    packets: np.ndarray
    times: np.ndarray
    seconds: np.ndarray
    starts: np.ndarray
    streamed: bool
    pixels: str

    def __len__(self) -> int:
        return len(self.packets)

    @cached_property
    def frames(self) -> np.ndarray:
        """The frame of each packet, -1 for none."""
        return frames_of(self.packets, int(self.packets.max()) + 1)

    @cached_property
    def marks(self) -> np.ndarray:
        """The starts in the order of their marks."""
        return np.sort(self.starts, order="mark")

    def frame_of(self, packet: int) -> int:
        """The number of the frame that a packet holds, -1 for one that is not shown."""
        return int(self.frames[packet]) if packet < len(self.frames) else -1

    def start_before(self, frame: int) -> int:
        """The last start from which a frame is reached."""
        return int(np.searchsorted(self.starts["frame"], frame, side="right")) - 1

    def seek(self, container: av.container.InputContainer, start: int) -> Iterator[av.Packet]:
        """The numbered packets from a start on, or from another one if the container leads there."""
        target = int(self.starts["target"][start])
        container.seek(target, stream=film(container), unsupported_byte_offset=self.streamed)
        following = packets(container)
        for packet in following:
            mark = mark_of(place_of(packet), packet.size)
            found = np.searchsorted(self.marks["mark"], mark)
            if found < len(self.marks) and self.marks["mark"][found] == mark:
                return numbered(chain([packet], following), int(self.marks["packet"][found]))
        return iter(())


def numbered(packets: Iterator[av.Packet], number: int = 0) -> Iterator[av.Packet]:
    """The packets with their numbers in place of their times: decoded frames then say whose they are."""
    for packet in packets:
        if packet.size:
            packet.pts = number
            number += 1
        yield packet


def place_of(packet: av.Packet) -> int:
    """The packet's first byte in the file, -1 where several lie in one piece and it is not the first."""
    return -1 if packet.pos is None else packet.pos


def mark_of(place: np.ndarray | int, size: np.ndarray | int) -> np.ndarray | int:
    """A number made of a packet's place and size, by which it is known again."""
    return (place << 20) + (size & 0xFFFFF)


def frames_of(order: np.ndarray, count: int) -> np.ndarray:
    """Of `count` packets the place of each in the order, -1 for those that are not in it."""
    frames = np.full(count, -1)
    frames[order] = np.arange(len(order))
    return frames


def list_frames(path: Path) -> Listing:
    """The frames of a film; InputError when it has none."""
    with open_video(path) as container:
        stream, kind = film(container), container.format.name
        rows = (describe(packet, stream.cctx.name) for packet in packets(container) if packet.size)
        seen = np.fromiter(rows, PACKET)
        unit, rate = float(stream.time_base), float(stream.guessed_rate or 25)
        reorders, pixels = stream.cctx.has_b_frames, stream.cctx.format  # .pix_fmt crashes on none
        has_size = bool(stream.cctx.width)
    if not seen["shown"].any():
        raise InputError(f"{path} holds no frame; it is empty or truncated.")
    if not has_size:
        decoded_order(path, 1)  # refuses frames that are too large for FFmpeg
    streamed = kind in STREAMED
    if streamed:
        seen["torn"] |= before_pauses(seen["decoded"])
    order = decoded_order(path)[0] if kind in RAW else order_of_frames(path, seen, kind == "avi", reorders)
    times = seen["time"][order]
    seconds, starts = seconds_of(times, unit, rate, streamed), starts_of(seen, order, streamed)
    return Listing(order, times, seconds, starts, streamed, pixels.name if pixels else "")


def describe(packet: av.Packet, codec: str) -> tuple:
    """The packet as a row of PACKET."""
    times = (UNKNOWN if time is None else time for time in (packet.pts, packet.dts))
    # The fifth bit of a VP8 frame says whether it is shown (RFC 6386, 9.1).
    shown = not packet.is_discard and (codec != "vp8" or bool(memoryview(packet)[0] & 16))
    pictures = bytes(packet).count(b"\0\0\1\xb6") if codec == "mpeg4" else 1
    odd = pictures != 1 or (codec == "mpeg4" and packet.size < SMALLEST_PICTURE)
    return *times, place_of(packet), packet.size, packet.is_keyframe, shown, odd, packet.is_corrupt


def order_of_frames(path: Path, seen: np.ndarray, coded_times: bool, reorders: bool) -> np.ndarray:
    """The numbers of the packets that give frames, in the order that these are shown.

    coded_times: the container has no times of showing, FFmpeg guesses them.
    """
    order = order_by_time(seen)
    if order is None:
        return decoded_order(path)[0]
    first = np.flatnonzero(seen["shown"])[0]
    complete = seen["key"][first] and order[0] == first
    in_doubt = coded_times or len(order) < seen["shown"].sum() or (reorders and (np.diff(order) > 0).all())
    if complete and not in_doubt:
        return order
    found, damaged = decoded_order(path, LOOKED_AT)
    if not complete and found[0] in order:
        order = order[np.flatnonzero(order == found[0])[0] :]
    expected = [number for number in order[: len(found) + len(damaged)] if number not in damaged]
    return order if np.array_equal(expected[: len(found)], found) else decoded_order(path)[0]


def order_by_time(seen: np.ndarray) -> np.ndarray | None:
    """The numbers of the packets in the order of their time stamps; None where these cannot tell."""
    numbers = np.flatnonzero(seen["shown"] & (seen["time"] != UNKNOWN))
    times, decoded = seen["time"][numbers], seen["decoded"][seen["decoded"] != UNKNOWN]
    unclear = len(np.unique(times)) < len(times) or (np.diff(decoded) < 0).any()
    if not len(numbers) or unclear or seen["odd"].any() or lost_frames(seen):
        return None
    return numbers[np.argsort(times)]


def lost_frames(seen: np.ndarray) -> bool:
    """Whether bytes are missing somewhere and no key frame follows at once, as it does where streams were joined."""
    torn = np.flatnonzero(seen["torn"][:-SOON])
    return any(not seen["key"][number : number + SOON].any() for number in torn)


def before_pauses(times: np.ndarray) -> np.ndarray:
    """Of packets by the time that they are decoded, those after which a few seem to be missing."""
    known = np.flatnonzero(times != UNKNOWN)
    gaps = np.diff(times[known])
    found = np.zeros(len(times), bool)
    if len(gaps):
        found[known[:-1][gaps > PAUSE * np.median(gaps)]] = True
    return found


def decoded_order(path: Path, enough: int | None = None) -> tuple[np.ndarray, set[int]]:
    """The numbers of the packets that give frames, as the frames come, up to `enough`; and of damaged packets."""
    found, damaged = {}, set()
    with open_video(path) as container:
        following = numbered(packets(container))
        for packet in tqdm(following, desc="counting frames", delay=2, leave=False, disable=None):
            try:
                found |= dict.fromkeys(frame.pts for frame in packet.decode())
            except av.error.FFmpegError:
                damaged.add(packet.pts)
            if enough and len(found) >= enough:
                break
        if not found:
            check_memory(film(container).cctx.width, film(container).cctx.height, path)
        too_large = "" if film(container).cctx.width else f", or has {TOO_MANY_PIXELS}"
    if not found:
        raise InputError(f"No frame of {path} decodes: it is damaged, or ends before its first key frame{too_large}.")
    return np.array(list(found)), damaged


def seconds_of(times: np.ndarray, unit: float, rate: float, streamed: bool) -> np.ndarray:
    """When each frame is shown; where time stamps are missing, or the clock was set anew, at the usual distance."""
    known = times != UNKNOWN
    if not streamed and known.all():
        return np.sort(times) * unit
    gaps = np.where(known[1:] & known[:-1], np.diff(np.where(known, times, 0)) * unit, 0)
    good = (gaps > 0) & (gaps < LONGEST_PAUSE)
    if good.all():
        return times * unit
    gaps[~good] = np.median(gaps[good]) if good.any() else 1 / rate
    return np.concatenate([[0.0], np.cumsum(gaps)])


def starts_of(seen: np.ndarray, order: np.ndarray, streamed: bool) -> np.ndarray:
    """Where decoding can begin, as START."""
    frames = frames_of(order, len(seen))
    marks = mark_of(seen["place"], seen["size"])
    targets = seen["place"] if streamed else np.where(seen["time"] == UNKNOWN, seen["decoded"], seen["time"])
    _, first, count = np.unique(marks, return_index=True, return_counts=True)
    alone = np.zeros(len(seen), bool)
    alone[first[count == 1]] = True
    usable = np.flatnonzero(seen["key"] & alone & (frames > 0) & (seen["place"] >= 0) & (targets != UNKNOWN))
    starts = np.zeros(len(usable) + 1, START)
    starts[0] = 0, 0, UNKNOWN, 0
    starts["frame"][1:], starts["packet"][1:] = frames[usable], usable
    starts["mark"][1:], starts["target"][1:] = marks[usable], targets[usable]
    return np.sort(starts, order="frame")
