"""A sound track in a new file, in step with the frames: copied where that works, else encoded again."""

from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from fractions import Fraction
from io import BytesIO
from itertools import chain, groupby, islice
from typing import Any

import av
import numpy as np
from av.container import OutputContainer

from mdflow.applications.source import Source
from mdflow.data.decoding.listing import LONGEST_PAUSE
from mdflow.data.decoding.streams import open_video
from mdflow.errors import InputError

PLAYED_EVERYWHERE = ("aac", "mp3", "ac3", "eac3", "alac")
COPIED = {"mp4": PLAYED_EVERYWHERE, "mov": (*PLAYED_EVERYWHERE, "pcm_"), "matroska": ("",)}  # how codecs' names begin
ENCODERS = ("aac", "ac3", "flac", "pcm_s24le")
SAME_LAYOUTS = {"5.0(side)": "5.0", "5.1(side)": "5.1"}
CHANNELS = [channel.name for channel in av.AudioLayout(hex(2**41 - 1)).channels]  # in FFmpeg's order
AAC_LAYOUTS = ("mono", "stereo", "3.0", "4.0", "5.0", "5.1", "7.1")  # those that all decoders know
IN_STEP = 0.04  # seconds by which sound may be off its time stamps


class Sound:
    """A track that was decoded once, to learn when it begins, its formats, its gaps and its damaged packets."""

    def __init__(self, source: Source, stream: av.AudioStream) -> None:
        self.source, self.stream = source, stream
        self.order: list[int] = []
        self.damaged: set[int] = set()
        self.formats: Counter[tuple[int, int, str]] = Counter()
        self.start, self.has_gaps, length = 0.0, False, 0.0
        for frame in self._frames() if stream.cctx else ():
            time = frame.time or 0.0
            if not self.formats:
                self.start = time
            self.formats[frame.layout.nb_channels, frame.sample_rate, _layout(frame)] += 1
            self.has_gaps |= abs(time - self.start - length) > IN_STEP
            length += frame.samples / frame.sample_rate

    def add_to(self, output: OutputContainer, delay: float) -> tuple[av.AudioStream, Iterator[av.Packet], str]:
        """The new track, its packets `delay` seconds later, and the end of a sentence if it is no copy."""
        (_, rate, layout), kind = max(self.formats), output.format.name
        if len(self.formats) == 1 and not self.has_gaps and self._layout_of_copy(kind, delay) == layout:
            new = output.add_stream_from_template(self.stream)
            return new, self._copied(new, delay), ""
        codec, stored = _choose_encoder(kind, rate, layout)
        new = _add_encoder(output, codec, rate, layout)
        how = f"was encoded again as {codec}, {stored}, {new.cctx.sample_rate} Hz"
        if len(self.formats) > 1:
            how += ", since its format changes"
        if stored != layout:
            how += f"; its channel layout was {layout}"
        return new, self._encoded(new, delay), how

    def _packets(self) -> Iterator[av.Packet]:
        """The packets with their times from the first frame; where the clock is set anew, they follow the frames."""
        clocks, clock, last, following = self.source.clocks, self.source.clocks[0], -LONGEST_PAUSE, 0.0
        with open_video(self.source.path) as container, suppress(av.FFmpegError):  # the file may break off
            stream = next(one for one in container.streams.audio if one.index == self.stream.index)
            self.order = _sort_channels(stream)
            for packet in container.demux(stream):
                if packet.size:
                    unit = float(packet.time_base)
                    stamp = following + clock if packet.pts is None else packet.pts * unit
                    if self.source.streamed and not last < stamp - clock < following + LONGEST_PAUSE:
                        clock = clocks[np.abs(stamp - clocks - following).argmin()]
                        if not following - LONGEST_PAUSE < stamp - clock < self.source.end + LONGEST_PAUSE:
                            clock = stamp - following
                    last = stamp - clock
                    following = last + (packet.duration or 0) * unit
                    packet.pts = packet.dts = round(last / unit)
                yield packet

    def _frames(self) -> Iterator[av.AudioFrame]:
        following = 0.0
        for number, packet in enumerate(self._packets()):
            try:
                frames = packet.decode()
            except av.FFmpegError:
                self.damaged.add(number)
                continue
            for place, frame in enumerate(frames):
                time = following if place or frame.time is None else frame.time
                frame.pts, frame.time_base = round(time * frame.sample_rate), Fraction(1, frame.sample_rate)
                following = time + frame.samples / frame.sample_rate
                yield frame

    def _copied(self, new: av.AudioStream, delay: float) -> Iterator[av.Packet]:
        """Of what was trimmed away only one packet stays, which the decoder needs for the first that is heard."""
        last = -np.inf
        for number, packet in enumerate(self._packets()):
            if packet.pts is None or number in self.damaged:
                continue
            first = round(max(self.start, -delay) / packet.time_base)
            if packet.pts + 2 * (packet.duration or 1) <= first or (packet.is_discard and packet.pts > first):
                continue
            if last == -np.inf:
                _limit_padding(new, float((first - packet.pts) * packet.time_base))
            packet.pts = packet.dts = last = int(max(packet.pts + round(delay / packet.time_base), last + 1))
            packet.stream = new
            yield packet

    def _layout_of_copy(self, kind: str, delay: float) -> str:
        """What a trial reads back. Containers have limits: MP4 takes no MP3 of 11 kHz, Matroska no PCM's layout."""
        if self.stream.cctx.codec.canonical_name.startswith(COPIED[kind]):
            with suppress(av.FFmpegError, ValueError):
                with av.open(file := BytesIO(), "w", kind) as trial:
                    trial.mux(list(islice(self._copied(trial.add_stream_from_template(self.stream), delay), 8)))
                return _layout_in(file)
        return ""

    def _encoded(self, new: av.AudioStream, delay: float) -> Iterator[av.Packet]:
        """Gaps become silence, and what overlaps is cut."""
        written, rate, channels = 0, new.cctx.sample_rate, new.cctx.channels
        for frame in self._resampled(new):
            samples = frame.to_ndarray().reshape(frame.samples, -1)
            if self.order and self.stream.cctx.name.startswith("pcm_"):  # other decoders sort them
                samples = samples.take(self.order, axis=1)
            gap = round(((frame.time or 0) + delay) * rate) - written
            if written and abs(gap) < IN_STEP * rate:
                gap = 0
            silence = (np.zeros((min(rate, left), channels), np.float32) for left in range(gap, 0, -rate))
            for part in filter(len, chain(silence, [samples[max(-gap, 0) :]])):
                yield from _encode(new, part, written)
                written += len(part)
        yield from new.encode()

    def _resampled(self, new: av.AudioStream) -> Iterator[av.AudioFrame]:
        for _, frames in groupby(self._frames(), lambda one: (one.format.name, one.layout.name, one.sample_rate)):
            resampler = av.AudioResampler("flt", new.cctx.layout, new.cctx.sample_rate)
            for frame in chain(frames, [None]):
                yield from resampler.resample(frame)


def _limit_padding(new: av.AudioStream, seconds: float) -> None:
    """Let players skip at most these seconds of a copied track: PyAV takes over all that the old file trimmed."""
    codec: Any = new.cctx
    if hasattr(codec, "initial_padding"):
        codec.initial_padding = min(codec.initial_padding, max(round(seconds * codec.sample_rate), 0))


def _choose_encoder(kind: str, rate: int, layout: str) -> tuple[str, str]:
    """The first codec that keeps a channel layout in a container, else the last that works; and its layout."""
    if layout in AAC_LAYOUTS:
        return "aac", layout
    found = None
    for codec in ENCODERS:
        with suppress(av.FFmpegError, ValueError):
            with av.open(file := BytesIO(), "w", kind) as trial:
                new = _add_encoder(trial, codec, rate, layout)
                trial.mux([*_encode(new, np.zeros((4096, new.cctx.channels), np.float32), 0), *new.encode()])
            found = codec, _layout_in(file)
            if found[1] == layout:
                break
    if found is None:
        raise InputError(f"Sound of {layout} does not fit into this kind of file ({kind}); write a .mov or an .mkv.")
    return found


def _add_encoder(output: OutputContainer, codec: str, rate: int, layout: str) -> av.AudioStream:
    new = output.add_stream(codec, 44100 if rate == 44100 else 48000)
    assert isinstance(new, av.AudioStream)
    new.cctx.layout = av.AudioLayout(layout)
    if codec == "flac":
        new.cctx.format = av.AudioFormat("s32")
    return new


def _encode(stream: av.AudioStream, samples: np.ndarray, first: int) -> list[av.Packet]:
    frame = av.AudioFrame.from_ndarray(samples.reshape(1, -1), "flt", stream.cctx.layout.name)
    rate = stream.cctx.sample_rate
    frame.pts, frame.sample_rate, frame.time_base = first, rate, Fraction(1, rate)
    return stream.encode(frame)


def _layout(frame: av.AudioFrame) -> str:
    name = frame.layout.name
    return {1: "mono", 2: "stereo"}.get(frame.layout.nb_channels) or SAME_LAYOUTS.get(name, name)


def _sort_channels(stream: av.AudioStream) -> list[int]:
    """Make a decoder name its channels in FFmpeg's order; if they are stored in another, gives the place of each.

    QuickTime has such PCM. PyAV frees its layout twice and crashes, unless that is read once and then replaced.
    """
    layout = stream.cctx.layout
    names = [channel.name for channel in layout.channels]
    if len(set(names) & set(CHANNELS)) == len(names) > 0:
        ordered = sorted(names, key=CHANNELS.index)
        stream.cctx.layout = av.AudioLayout("+".join(ordered))
        return [] if ordered == names else [names.index(name) for name in ordered]
    if names:
        stream.cctx.layout = av.AudioLayout(f"{len(names)} channels")
    return []


def _layout_in(file: BytesIO) -> str:
    file.seek(0)
    with av.open(file, "r") as container:
        for stream in container.streams.audio:
            if stream.cctx:
                _sort_channels(stream)
                return next(map(_layout, container.decode(stream)), "")
    return ""
