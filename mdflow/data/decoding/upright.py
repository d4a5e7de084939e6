"""From a decoded frame to the picture that a player shows."""

import re

import av
import cv2
import numpy as np
from av.sidedata.sidedata import SideDataContainer

from mdflow.data.decoding.alpha import without_alpha
from mdflow.data.decoding.levels import Levels, to_8_bits


def upright(frame: av.VideoFrame, levels: Levels | None = None) -> np.ndarray:
    """The frame as RGB (H,W,3) uint8, deinterlaced, turned and mirrored as its flags say.

    levels: what becomes black and white of gray with more than 8 bits, if not its whole range.
    """
    if levels:
        image = np.repeat(to_8_bits(deep_gray(frame), levels)[..., None], 3, axis=2)
    elif has_alpha(frame):
        image = without_alpha(frame.to_ndarray(format="rgba", threads=1))
    else:
        image = frame.to_ndarray(format="rgb24", threads=1)
    if frame.interlaced_frame:
        image = first_field(image)
    return as_flagged(image, frame)


def has_alpha(frame: av.VideoFrame) -> bool:
    return frame.format.has_palette or any(component.is_alpha for component in frame.format.components)


def is_sideways(frame: av.VideoFrame) -> bool:
    (a, b), (c, d) = np.abs(orientation(frame))
    return bool(a + d < b + c)


def as_flagged(image: np.ndarray, frame: av.VideoFrame) -> np.ndarray:
    """A frame's pixels (H,W,C), turned and mirrored."""
    (a, b), (c, d) = orientation(frame)
    if is_sideways(frame):
        image, a, d = image.transpose(1, 0, 2), c, b
    return np.ascontiguousarray(image[:: -1 if d < 0 else 1, :: -1 if a < 0 else 1])


def is_deep_gray(pixels: str) -> bool:
    """Whether a pixel format, by FFmpeg's name, is gray of 9 to 16 bits."""
    return re.fullmatch(r"gray(9|1\d)[bl]e", pixels) is not None


def deep_gray(frame: av.VideoFrame) -> np.ndarray:
    """The pixels of a gray frame, (H,W) uint16; fewer bits are spread over 16."""
    return frame.to_ndarray(format="gray16le", threads=1)


def first_field(image: np.ndarray) -> np.ndarray:
    """The image's lines 0, 2, 4 in their places, and between them what lies halfway.

    A line must not move: beside progressive frames, as in films on television, a still scene would jump.
    """
    whole = image.copy()
    above, below = image[:-2:2], image[2::2]
    whole[1 : 1 + 2 * len(above) : 2] = cv2.addWeighted(above, 0.5, below, 0.5, 0)
    if len(image) % 2 == 0:
        whole[-1] = image[-2]
    return whole


def orientation(frame: av.VideoFrame) -> np.ndarray:
    """((a, b), (c, d)): the point (x, y) is shown at (ax + cy, bx + dy), from the middle; a flag of the track."""
    try:
        # Not frame.side_data: the frame would keep it, it the frame, and the memory of both would be freed late.
        matrix = SideDataContainer(frame).get("DISPLAYMATRIX")
    except ValueError:  # a kind of side data that this version of PyAV does not know
        matrix = None
    if matrix is None:
        turn = np.deg2rad(frame.rotation)
        return np.array([[np.cos(turn), -np.sin(turn)], [np.sin(turn), np.cos(turn)]])
    return np.frombuffer(matrix, np.int32).reshape(3, 3)[:2, :2].astype(float)


def turned(frame: av.VideoFrame) -> str:
    """What its flag does to the frame, in words; empty when it does nothing."""
    (a, b), (c, d) = orientation(frame)
    if a * d < b * c:
        return "mirrored" if abs(b) + abs(c) < abs(a) + abs(d) else "mirrored and turned"
    return f"turned by {frame.rotation} degrees" if frame.rotation else ""
