"""A video at a new frame rate, with all else as it was in the one that it is made from."""

from collections.abc import Iterable, Iterator
from contextlib import ExitStack, closing, suppress
from fractions import Fraction
from heapq import merge
from itertools import chain, repeat
from pathlib import Path

import av
import numpy as np
from av.container import OutputContainer

from mdflow.applications.inputs import Predict, numbered_frames
from mdflow.applications.other_streams import add_other_streams, say_lost_tags
from mdflow.applications.pictures import Pixels, bits_of, chroma_of, is_transparent, progressive
from mdflow.applications.source import Source, side_data
from mdflow.applications.videos import Say, at_rate, frame_rate, with_pauses, without_repeats
from mdflow.data.decoding.stacks import Stack
from mdflow.data.decoding.upright import is_sideways
from mdflow.data.decoding.video import Video
from mdflow.data.io import read_picture
from mdflow.data.reading.footage import Footage
from mdflow.errors import InputError
from mdflow.inference.outputs.results import FRAMES_PER_SECOND
from mdflow.system.storage import whole_file

LOST_SIDE_DATA = {
    "A53_CC": "the closed captions",
    "DOVI_RPU_BUFFER": "the Dolby Vision metadata",
    "DYNAMIC_HDR_PLUS": "the HDR10+ metadata",
    "DYNAMIC_HDR_VIVID": "the HDR Vivid metadata",
    "ICC_PROFILE": "the ICC colour profile",
    "SPHERICAL": "the metadata of spherical (360 degree) video",
    "STEREO3D": "the frames' stereo 3D metadata",
}
LOWEST, HIGHEST = 0.01, 1000  # frames a second; Matroska counts milliseconds


def interpolate_footage(
    footage: Footage, out: Path, fps: Fraction | None, factor: Fraction, predict: Predict, keep_repeats: bool
) -> list[str]:
    """Write a footage at `fps` frames a second, or else at `factor` times its rate; gives sentences on the result."""
    with ExitStack() as stack:
        if isinstance(footage.frames, Video) and footage.rate:
            footage.notes.clear()  # they are about measuring flow; here times and the shape of pixels are kept
            source = stack.enter_context(closing(Source(footage.frames)))
            seconds = np.append(source.seconds, source.end)
        else:
            if _is_deep(footage):
                footage.notes.append("The images have more than 8 bits a channel; the video has 8.")
            source, seconds = None, np.append(footage.ticks, footage.ticks[-1] + 1) / FRAMES_PER_SECOND
        rate = (factor * frame_rate(seconds) if fps is None else fps).limit_denominator(1001)
        if not LOWEST <= rate <= HIGHEST:
            raise InputError(f"{float(rate):g} frames a second are out of range; expected {LOWEST} to {HIGHEST}.")
        try:
            with whole_file(out, out.suffix) as partial:
                notes = write_video(partial, numbered_frames(footage), seconds, rate, predict, source, keep_repeats)
        except MemoryError:  # PyAV's is an FFmpegError too
            raise
        except av.FFmpegError as error:
            raise InputError(
                f"FFmpeg cannot make '{out}' of {footage.source}: {error.strerror}; convert the input to .mp4 first."
            ) from error
    return [*notes, f"Wrote {out} with {float(rate):.5g} frames a second."]


def _is_deep(footage: Footage) -> bool:
    frames = footage.frames
    with suppress(InputError):  # said when the frame's turn comes
        if not isinstance(frames, Video):
            return (frames.picture(0) if isinstance(frames, Stack) else read_picture(frames.paths[0])).itemsize > 1
    return False


def write_video(
    path: Path,
    frames: Iterator[tuple[int, np.ndarray]],
    seconds: np.ndarray,
    rate: Fraction,
    predict: Predict,
    source: Source | None,
    keep_repeats: bool,
) -> list[str]:
    """Write numbered RGB frames at a new rate; gives a sentence for whatever is not as it was.

    seconds: the time of each frame from the first, and at last that of the end.
    """
    notes: dict[str, None] = {}
    say, gap = notes.setdefault, float(1 / frame_rate(seconds))
    number, _ = first = next(frames)
    original = source.video.frame(number) if source else _decoded(*first, None, say)
    pixels = Pixels.like(_decoded(*first, source, say), source.stream.cctx.name if source else "")
    decoded = ((float(seconds[one[0]]), _decoded(*one, source, say)) for one in chain([first], frames))
    timed = progressive(decoded, pixels, gap, say)
    timed = with_pauses(timed if keep_repeats else without_repeats(timed, say), gap, say)
    images = at_rate(timed, rate, predict, float(seconds[-1]), pixels.rgb)
    with av.open(str(path.absolute()), "w") as output:
        stream = _add_video(output, original, pixels, rate, source)
        tracks, early = add_other_streams(output, source, rate, say) if source else ([], 0)
        pictures = _encoded(stream, map(pixels.frame, chain(repeat(next(images), early + 1), images)))
        for packet in merge(pictures, *tracks, key=lambda packet: (packet.dts or 0) * packet.time_base):
            output.mux(packet)
    if source:
        _say_losses(original, pixels, say)
        say_lost_tags(path, source, say)
    return list(notes)


def _decoded(number: int, image: np.ndarray, source: Source | None, say: Say) -> av.VideoFrame:
    """A video's own frame, unless it is gray that has to be stretched to be seen."""
    if source is None or source.video.levels:
        return av.VideoFrame.from_ndarray(image, "rgb24")
    frame = source.video.frame(number)
    for name in sorted(side_data(frame).keys() & LOST_SIDE_DATA):
        say(f"Left out: {LOST_SIDE_DATA[name]}.")
    if is_transparent(frame) or "alpha_mode" in map(str.lower, source.stream.metadata):
        say("Left out: the transparency (alpha).")
    return frame


def _say_losses(frame: av.VideoFrame, pixels: Pixels, say: Say) -> None:
    if bits_of(frame) > pixels.bits:
        say(f"Of {bits_of(frame)} bits a channel {pixels.bits} are kept.")
    if chroma_of(frame) > pixels.chroma:
        say(f"Chroma is subsampled from {':'.join(chroma_of(frame))} to 4:2:0, which all players show.")


def _add_video(
    output: OutputContainer, frame: av.VideoFrame, pixels: Pixels, rate: Fraction, source: Source | None
) -> av.VideoStream:
    """H.264; but HEVC of ten bits stays that, as phones and televisions play no H.264 of ten bits."""
    options = {"crf": "18", "preset": "veryfast"}
    if source and source.stream.cctx.name == "hevc" and pixels.bits > 8:
        options["x265-params"] = ":".join(["log-level=none", *_hdr10(frame, "master-display", "max-cll")])
        stream = output.add_stream("libx265", rate, options, codec_tag="hvc1")
    else:
        options["x264-params"] = ":".join(_hdr10(frame, "mastering-display", "cll"))
        stream = output.add_stream("libx264", rate, options)
    assert isinstance(stream, av.VideoStream)
    codec, sideways = stream.cctx, is_sideways(frame)
    codec.width, codec.height = (frame.height, frame.width) if sideways else (frame.width, frame.height)
    codec.pix_fmt, codec.colorspace, codec.color_range = pixels.format, pixels.matrix, pixels.range
    codec.color_primaries, codec.color_trc = pixels.primaries, pixels.transfer
    if source and (aspect := source.stream.sample_aspect_ratio):
        codec.sample_aspect_ratio = 1 / aspect if sideways else aspect
    return stream


def _hdr10(frame: av.VideoFrame, display_option: str, light_option: str) -> Iterator[str]:
    """The mastering display (SMPTE ST 2086) and the light levels, from FFmpeg's structures to the encoders' options."""
    data = side_data(frame)
    if display := data.get("MASTERING_DISPLAY_METADATA"):
        above, below = np.frombuffer(display, np.int32, 20).reshape(10, 2).T
        values = np.rint(above / below.clip(1) * ([50000] * 8 + [10000] * 2)).astype(int)
        if values[-1]:
            yield display_option + "=G({2},{3})B({4},{5})R({0},{1})WP({6},{7})L({9},{8})".format(*values)
    if light := data.get("CONTENT_LIGHT_LEVEL"):
        yield light_option + "={},{}".format(*np.frombuffer(light, np.uint32, 2))


def _encoded(stream: av.VideoStream, frames: Iterable[av.VideoFrame]) -> Iterator[av.Packet]:
    for frame in chain(frames, [None]):
        yield from stream.encode(frame)
