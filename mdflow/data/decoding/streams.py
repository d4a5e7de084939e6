"""The film in a video file: its stream, packets and frames as FFmpeg gives them (PyAV)."""

import errno
from collections.abc import Iterator
from pathlib import Path

import av
from av.stream import Disposition

from mdflow.data.decoding.endings import VIDEO_ENDINGS
from mdflow.data.decoding.stated_size import lacks_bytes, lacks_index
from mdflow.data.decoding.upright import is_sideways
from mdflow.data.limits import MOST_PIXELS, SHRINK, TOO_MANY_PIXELS, check_pixels
from mdflow.errors import InputError

# Containers that hold their frames themselves. FFmpeg also knows text files that name other files or addresses,
# and takes them for what they are whatever their name: those are not opened.
CONTAINERS = ",".join(VIDEO_ENDINGS)

BESIDE = Disposition.attached_pic | Disposition.timed_thumbnails | Disposition.still_image | Disposition.dependent
# FFmpeg decodes a few frames to learn about a stream. This keeps it from doing so far beyond the limit.
PROBING = {"max_pixels": str(MOST_PIXELS * 9 // 8)}
STILLS = ("mjpeg", "png", "bmp", "gif", "webp", "tiff")


def open_video(path: Path) -> av.container.InputContainer:
    """The file opened for decoding its film; InputError when there is none, or its frames are beyond the limit."""
    container = open_file(path, PROBING)
    if not film(container).cctx.width:  # which is all that some decoders say of a frame beyond PROBING
        container.close()
        container = open_file(path, {})
    try:
        check_pixels(film(container).cctx.width, film(container).cctx.height, path)
    except InputError:
        container.close()
        raise
    return container


def refuse_unopened(source: object, error: Exception) -> None:
    """Raise InputError if FFmpeg's error is the one for uncompressed frames that are too large for it."""
    if getattr(error, "errno", None) == errno.EBUSY:
        raise InputError(f"{source} is busy, or has {TOO_MANY_PIXELS}; if so, {SHRINK}.") from error


def open_file(path: Path, options: dict[str, str]) -> av.container.InputContainer:
    """The file opened with further options of FFmpeg; InputError when it has no video stream."""
    options = options | {"format_whitelist": CONTAINERS, "protocol_whitelist": "file"}
    try:
        # Absolute: FFmpeg takes what stands before a colon for a protocol.
        container = av.open(str(path.absolute()), "r", options=options)
    except (av.error.FFmpegError, OSError) as error:
        refuse_unopened(path, error)
        if lacks_index(path):
            raise InputError(
                f"{path} has no index: it was cut off while it was recorded or copied. Copy it again, or rebuild the "
                "index with a repair tool such as untrunc and another video of the same camera."
            ) from error
        if lacks_bytes(path):
            raise InputError(
                f"{path} is cut off after {path.stat().st_size:,} bytes: it is shorter than its header says. "
                "Copy it again."
            ) from error
        raise InputError(f"{path} cannot be opened as a video: {error.strerror or error}.") from error
    if not container.streams.video or film(container).cctx is None:
        container.close()
        raise InputError(f"{path} has no video stream that can be decoded; save it as .mp4 (H.264).")
    # Threads do not survive a fork: freeing a decoder or converter in a loader's worker would wait for ever.
    film(container).cctx.thread_count = 1
    return container


def film(container: av.container.InputContainer) -> av.VideoStream:
    """The first video stream that decodes and is no cover or thumbnail; the first of all when there is none."""
    streams = container.streams.video
    decodable = [stream for stream in streams if stream.cctx and stream.cctx.width]
    films = [stream for stream in decodable if not stream.disposition & BESIDE]
    return next((stream for stream in films if not is_still(stream, films)), streams[0])


def is_still(stream: av.VideoStream, streams: list[av.VideoStream]) -> bool:
    """Whether a stream is a picture beside others, as its length says or, where that is not known, its codec."""
    others = [other for other in streams if other is not stream]
    if stream.frames:
        return stream.frames == 1 and any(other.frames != 1 for other in others)
    return stream.cctx.name in STILLS and any(other.cctx.name not in STILLS for other in others)


def read_pixel_aspect(stream: av.VideoStream, frame: av.VideoFrame | None) -> float:
    """How many times as wide as high a stream's pixels are, once its frame is turned upright."""
    aspect = float(stream.sample_aspect_ratio or 1)
    return 1 / aspect if frame is not None and is_sideways(frame) else aspect


def duration(path: Path) -> float | None:
    """How many seconds the file says that it lasts, without reading its frames; None when it does not say."""
    with open_video(path) as container:
        return None if container.duration is None else container.duration / av.time_base


def packets(container: av.container.InputContainer) -> Iterator[av.Packet]:
    """The packets of the film up to where the file breaks off, the flushing one included."""
    try:
        yield from container.demux(film(container))
    except av.error.FFmpegError:
        # The rest is not there: those frames are not listed, or raise InputError when they are asked for.
        return


def decode(container: av.container.InputContainer) -> Iterator[av.VideoFrame]:
    """The frames from here on, those of damaged packets left out."""
    yield from frames_of(packets(container))


def frames_of(packets: Iterator[av.Packet]) -> Iterator[av.VideoFrame]:
    """What the packets decode to, without damaged frames."""
    return (frame for frame in frames_or_gaps(packets) if frame is not None)


def frames_or_gaps(packets: Iterator[av.Packet]) -> Iterator[av.VideoFrame | None]:
    """What the packets decode to, with None for each damaged frame."""
    for packet in packets:
        # A transport stream's reader marks what stands before a gap or a join, whole or not; the decoder sees which.
        packet.is_corrupt = False
        try:
            frames = packet.decode()
        except av.error.FFmpegError:
            # Whoever asks for this frame is told; the others are still good.
            yield from [None] if packet.size else []
        else:
            yield from (None if frame.is_corrupt else frame for frame in frames)
