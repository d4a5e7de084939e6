"""Decoded frames as arrays (H,W,3) of Y, U and V, and back.

A video is interpolated in its own values: a detour through RGB would round them, and clip what lies above white.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from fractions import Fraction
from itertools import chain, pairwise

import av
import cv2
import numpy as np
from av.filter import Graph
from av.video.plane import VideoPlane
from av.video.reformatter import ColorRange, Interpolation

from mdflow.applications.videos import SMALL_SHARE, Say, Timed, change
from mdflow.data.decoding.alpha import without_alpha
from mdflow.data.decoding.upright import as_flagged, has_alpha, is_sideways

BT709, UNSPECIFIED, BT470, BT601 = 1, 2, 5, 6  # ITU-T H.273; the last two are one matrix
EXACT = Interpolation.BILINEAR | Interpolation.ACCURATE_RND
TO_RGB = np.array([[1.164, 0, 1.793, -248.1], [1.164, -0.213, -0.533, 76.9], [1.164, 2.112, 0, -289.0]])  # BT.709


@dataclass(frozen=True)
class Pixels:
    """How the new video stores colours: chroma subsampling ("420"), 8 or 10 bits, and FFmpeg's numbers for the rest."""

    chroma: str
    bits: int
    matrix: int
    range: int
    primaries: int
    transfer: int

    @classmethod
    def like(cls, frame: av.VideoFrame, codec: str = "") -> Pixels:
        """Those of a frame; but 4:2:0, which all players show, unless the input needs a better player too."""
        bits = 10 if bits_of(frame) > 8 else 8
        chroma = chroma_of(frame) if bits > 8 or codec in ("h264", "hevc") else "420"
        if frame.width % 2 or frame.height % 2 or (chroma == "422" and is_sideways(frame)):
            chroma = "444"
        tags = frame.color_primaries, frame.color_trc
        if _is_yuv(frame):
            return cls(chroma, bits, frame.colorspace or UNSPECIFIED, frame.color_range or ColorRange.MPEG, *tags)
        return cls(chroma, bits, BT709, ColorRange.MPEG, *(BT709 if tag == UNSPECIFIED else tag for tag in tags))

    @property
    def format(self) -> str:
        """FFmpeg's name."""
        return f"yuv{self.chroma}p{'10le' if self.bits > 8 else ''}"

    def array(self, frame: av.VideoFrame) -> np.ndarray:
        """A frame, upright, with U and V repeated for each pixel."""
        flat = frame if _is_yuv(frame) and not is_transparent(frame) else _opaque_rgb(frame, self.matrix)
        matrix = None if flat.colorspace in (self.matrix, UNSPECIFIED) else {BT601: BT470}.get(self.matrix, self.matrix)
        yuv = flat.reformat(
            format=self.format, dst_colorspace=matrix, dst_color_range=self.range, interpolation=EXACT, threads=1
        )
        size = yuv.width, yuv.height
        planes = [cv2.resize(self._values(plane), size, interpolation=cv2.INTER_NEAREST) for plane in yuv.planes]
        return as_flagged(cv2.merge(planes), frame)

    def frame(self, image: np.ndarray) -> av.VideoFrame:
        """Such an array for the encoder."""
        frame = av.VideoFrame(image.shape[1], image.shape[0], self.format)
        frame.colorspace, frame.color_range = self.matrix, self.range
        for plane, values in zip(frame.planes, cv2.split(image), strict=True):
            self._values(plane)[:] = cv2.resize(values, (plane.width, plane.height), interpolation=cv2.INTER_AREA)
        return frame

    def rgb(self, *images: np.ndarray) -> list[np.ndarray]:
        """Such arrays as 8-bit RGB that is near enough to find the flow in."""
        scale, black = (219 / 255, 16) if self.range == ColorRange.JPEG else (1, 0)
        scale /= 2 ** (self.bits - 8)
        return [cv2.transform(cv2.convertScaleAbs(image, None, scale, black), TO_RGB) for image in images]

    def _values(self, plane: VideoPlane) -> np.ndarray:
        kind = np.dtype("<u2" if self.bits > 8 else "u1")
        return np.frombuffer(memoryview(plane), kind).reshape(plane.height, -1)[:, : plane.width]


def bits_of(frame: av.VideoFrame) -> int:
    """The bits of a channel."""
    return frame.format.components[0].bits


def chroma_of(frame: av.VideoFrame) -> str:
    """The least of "420", "422" and "444" that has as many colour samples as a frame."""
    if frame.format.name.startswith(("gray", "ya", "mono")):
        return "420"
    return {16: "444", 8: "422"}.get(frame.format.chroma_width(4) * frame.format.chroma_height(4), "420")


def is_transparent(frame: av.VideoFrame) -> bool:
    """Whether a frame has alpha, and uses it."""
    return has_alpha(frame) and bool(frame.to_ndarray(format="rgba", threads=1)[..., 3].min() < 255)


def _is_yuv(frame: av.VideoFrame) -> bool:
    return len(frame.format.components) > 2 and not frame.format.is_rgb


def _opaque_rgb(frame: av.VideoFrame, matrix: int) -> av.VideoFrame:
    rgba, rgb = ("rgba64le", "rgb48le") if bits_of(frame) > 8 else ("rgba", "rgb24")
    image = without_alpha(frame.to_ndarray(format=rgba if has_alpha(frame) else rgb, threads=1))
    opaque = av.VideoFrame.from_ndarray(np.ascontiguousarray(image), rgb)
    opaque.colorspace = matrix
    return opaque


def progressive(frames: Iterator[tuple[float, av.VideoFrame]], pixels: Pixels, gap: float, say: Say) -> Iterable[Timed]:
    """Frames, usually `gap` seconds apart, as arrays with their times; an interlaced one gives one for each field."""
    before = None
    for (time, frame), (next_time, after) in pairwise(chain(frames, [(np.inf, None)])):
        assert frame is not None
        images = [pixels.array(frame)]
        if frame.interlaced_frame:
            around = [one if one and one.format.name == frame.format.name else frame for one in (before, after)]
            fields = [pixels.array(field) for field in _fields(around[0], frame, around[1])]
            step = min((_motion(images[0], pixels.array(one)) for one in around if one is not frame), default=0)
            if _motion(*fields) > SMALL_SHARE * step:  # else both are of one moment, as in films on television
                say("The video is interlaced: each field became a whole frame at its own time.")
                images = fields
        yield from zip((time, time + min(gap, next_time - time) / 2), images, strict=False)
        before = frame


def _motion(image1: np.ndarray, image2: np.ndarray) -> float:
    """The change of luma without fine lines, in which two fields differ even where nothing moves."""
    return change(*(cv2.blur(cv2.extractChannel(image, 0), (1, 8)) for image in (image1, image2)))


def _fields(before: av.VideoFrame, frame: av.VideoFrame, after: av.VideoFrame) -> list[av.VideoFrame]:
    """A frame's two fields in the order of time; where nothing moves, each has the other's lines too."""
    graph = Graph()
    graph.threads = 1
    source = graph.add_buffer(width=frame.width, height=frame.height, format=frame.format, time_base=Fraction(1))
    graph.link_nodes(source, graph.add("bwdif", "mode=send_field"), graph.add("buffersink")).configure()
    for one in (before, frame, after):
        graph.vpush(one)
    return [graph.vpull() for _ in range(4)][2:]
