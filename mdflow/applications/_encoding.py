"""A video with new frames, and the sound, colour space and pixel shape of the one that they were made from."""

from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from fractions import Fraction
from heapq import merge
from itertools import chain
from pathlib import Path

import av
import numpy as np
from av.container import InputContainer, OutputContainer
from av.video.reformatter import ColorRange

from mdflow.data.decoding.streams import film, open_video
from mdflow.data.decoding.video import Video

BT709 = 1  # ITU-T H.273
PLAYED_EVERYWHERE = ("aac", "mp3", "ac3", "eac3", "alac")


def write_video(path: Path, frames: Iterator[np.ndarray], rate: Fraction, source: Video | None) -> None:
    """Write RGB frames as H.264; the first is shown when the first of `source` was."""
    first = next(frames)
    with ExitStack() as stack:
        output = stack.enter_context(av.open(str(path.absolute()), "w"))
        stream = _add_video(output, first, rate, source)
        tracks = [_pictures(stream, chain([first], frames))]
        if source is not None:
            for number in range(len(source.container.streams.audio)):
                container = stack.enter_context(open_video(source.path))
                tracks.append(_add_sound(output, container, number, float(source.seconds[0])))
        for packet in merge(*tracks, key=lambda packet: (packet.dts or 0) * packet.time_base):
            output.mux(packet)


def _add_video(output: OutputContainer, frame: np.ndarray, rate: Fraction, source: Video | None) -> av.VideoStream:
    stream = output.add_stream("libx264", rate, {"crf": "18", "preset": "veryfast"})
    stream.height, stream.width = frame.shape[:2]
    stream.pix_fmt = "yuv444p" if stream.height % 2 or stream.width % 2 else "yuv420p"
    codec = stream.codec_context
    codec.colorspace = codec.color_primaries = codec.color_trc = BT709
    codec.color_range = ColorRange.MPEG
    if source is not None:
        old = film(source.container)
        codec.colorspace = old.colorspace or BT709  # 0 is RGB
        codec.color_primaries, codec.color_trc = old.color_primaries, old.color_trc
        if aspect := old.sample_aspect_ratio:
            codec.sample_aspect_ratio = aspect if old.width == stream.width else 1 / aspect  # turned upright
    return stream


def _pictures(stream: av.VideoStream, images: Iterable[np.ndarray]) -> Iterator[av.Packet]:
    for image in images:
        frame = av.VideoFrame.from_ndarray(image, format="rgb24")
        frame.colorspace = stream.colorspace
        yield from stream.encode(frame.reformat(format=stream.pix_fmt, dst_color_range=ColorRange.MPEG, threads=1))
    yield from stream.encode()


def _add_sound(output: OutputContainer, source: InputContainer, number: int, start: float) -> Iterator[av.Packet]:
    """Add a sound track, and give its packets with their times from `start`: as they are, or else as AAC."""
    old = source.streams.audio[number]
    if old.codec_context is None:  # as a phone's spatial sound, which comes beside an ordinary track
        return iter(())
    packets = _earlier(source.demux(old), start)
    if old.codec.canonical_name in PLAYED_EVERYWHERE:
        new, convert = output.add_stream_from_template(old), _copied
    else:
        new, convert = output.add_stream("aac", 48000, layout=f"{old.channels}c"), _encoded
    new.metadata.update(old.metadata)
    return convert(packets, new)


def _earlier(packets: Iterable[av.Packet], seconds: float) -> Iterator[av.Packet]:
    """Where the clock is set back, as in recordings that were joined, the sound goes on without a break."""
    last, following, jump = -np.inf, 0, 0
    for packet in packets:
        if packet.size:
            time = following if packet.pts is None else packet.pts - round(seconds / packet.time_base) + jump
            if time <= last:
                time, jump = following, jump + following - time
            packet.pts = packet.dts = last = time
            following = time + (packet.duration or 1)
            yield packet


def _copied(packets: Iterable[av.Packet], stream: av.AudioStream) -> Iterator[av.Packet]:
    for packet in packets:
        packet.stream = stream
        yield packet


def _encoded(packets: Iterable[av.Packet], stream: av.AudioStream) -> Iterator[av.Packet]:
    for packet in packets:
        for frame in packet.decode():
            yield from stream.encode(frame)
    yield from stream.encode()
