"""All of a video file but its frames: it is carried over to the new file, or a sentence says that it is not."""

import re
from collections.abc import Iterator
from contextlib import suppress
from fractions import Fraction
from io import BytesIO
from pathlib import Path

import av
from av.container import OutputContainer
from av.stream import Disposition, Stream

from mdflow.applications.sound import Sound
from mdflow.applications.source import Source
from mdflow.applications.videos import Say
from mdflow.data.decoding.streams import open_video

OF_THE_OLD_FILE = re.compile(r"encoder|software|duration|bps|number_of_|_statistics|.*_brand|minor_v|vendor_id", re.I)
NO_LONGER_TRUE = ("timecode", "alpha_mode", "rotate")
KINDS = {"audio": "sound", "subtitle": "subtitles"}


def add_other_streams(
    output: OutputContainer, source: Source, rate: Fraction, say: Say
) -> tuple[list[Iterator[av.Packet]], int]:
    """Add them after the video stream; gives their packets, and by how many frames sound begins earlier."""
    sounds = {stream.index: Sound(source, stream) for stream in source.container.streams.audio}
    lead = -min((sound.start for sound in sounds.values()), default=0)
    early = round(lead * rate) if lead > 0.1 else 0  # less is an encoder's delay
    delay, tracks = float(early / rate), []
    shift = delay - float(source.clocks[0])
    for old in source.container.streams:
        new: Stream
        if old is source.stream:
            new = output.streams[0]
        elif (sound := sounds.get(old.index)) and sound.formats:
            new, packets, how = sound.add_to(output, delay)
            tracks.append(packets)
            if how:
                say(f"The {_name(old)} {how}.")
            if sound.damaged:
                say(f"Left out: {len(sound.damaged)} damaged packet(s) of the {_name(old)}.")
        elif _can_copy(source, old, output.format.name):
            new = output.add_stream_from_template(old)
            if old.type == "subtitle":
                tracks.append(_subtitles(source.path, old.index, new, shift))
        else:
            _say_left_out(source, old, say)
            continue
        new.metadata.update(_tags(old.metadata))
        new.disposition = old.disposition
    output.metadata.update(_tags(source.container.metadata))
    _add_chapters(output, source, shift)
    return tracks, early


def say_lost_tags(path: Path, source: Source, say: Say) -> None:
    """Name the tags that the finished file does not have: each container knows its own."""
    with open_video(path) as written:
        kept = {key.lower() for key in written.metadata}
    lost = [key for key in source.container.metadata if key.lower() not in kept and not OF_THE_OLD_FILE.match(key)]
    if lost:
        say(f"Left out: the tags {', '.join(lost)}.")


def _tags(tags: dict[str, str]) -> dict[str, str]:
    return {
        key: text for key, text in tags.items() if not (OF_THE_OLD_FILE.match(key) or key.lower() in NO_LONGER_TRUE)
    }


def _name(stream: Stream) -> str:
    kind = "cover" if stream.disposition & Disposition.attached_pic else KINDS.get(stream.type, stream.type)
    if stream.type == "data" and "timecode" in stream.metadata:
        kind = "timecode"
    codec = stream.cctx.codec.canonical_name if stream.cctx else None
    details = ", ".join(
        one for one in (codec, stream.language, stream.metadata.get("filename")) if one and one != "und"
    )
    return f"{kind} in stream {stream.index}" + (f" ({details})" if details else "")


def _say_left_out(source: Source, stream: Stream, say: Say) -> None:
    if stream.type == "data" and stream.name == "bin_data" and stream.frames == len(source.container.chapters()) > 0:
        return  # MP4 holds the chapters' titles so
    suffixes = [suffix for kind, suffix in (("matroska", ".mkv"), ("mp4", ".mp4")) if _can_copy(source, stream, kind)]
    why = ", which does not decode" if stream.type == "audio" else ""
    say(f"Left out: the {_name(stream)}{why}" + (f"; an {suffixes[0]} would keep that." if suffixes else "."))


def _can_copy(source: Source, stream: Stream, kind: str) -> bool:
    """Whether a stream is subtitles or their fonts, of a sort that this kind of container holds."""
    if stream.type == "subtitle" and len(source.clocks) == 1:
        with suppress(av.FFmpegError, ValueError), av.open(BytesIO(), "w", kind) as trial:
            trial.add_stream_from_template(stream)
            trial.start_encoding()
            return True
    return stream.type == "attachment" and kind == "matroska"


def _subtitles(path: Path, index: int, new: Stream, shift: float) -> Iterator[av.Packet]:
    last = 0
    with open_video(path) as container, suppress(av.FFmpegError):  # the file may break off
        for packet in container.demux(container.streams[index]):
            if packet.pts is not None:
                start = packet.pts + round(shift / packet.time_base)
                end = start + (packet.duration or 0)
                if start >= last or end > last:
                    packet.pts = packet.dts = last = max(start, last)
                    packet.duration, packet.stream = end - last, new
                    yield packet


def _add_chapters(output: OutputContainer, source: Source, shift: float) -> None:
    chapters = source.container.chapters()
    for chapter in chapters:
        ticks = round(shift / (chapter["time_base"] or 1))
        chapter["start"], chapter["end"] = max(chapter["start"] + ticks, 0), max(chapter["end"] + ticks, 0)
    output.set_chapters(chapters)
