"""Small films whose frames say their numbers."""

from fractions import Fraction
from pathlib import Path

import av
import cv2
import numpy as np

from mdflow.data.io import write_image


def blocks(width: int) -> np.ndarray:
    """A picture 80 pixels high of random blocks of four pixels a side."""
    return np.random.default_rng(0).integers(0, 256, (20, width // 4, 3), np.uint8).repeat(4, 0).repeat(4, 1)


def write_moving(folder: Path, count: int, step: int, width: int = 200) -> Path:
    """A new folder of `count` frames of 80x100, cut from such a picture `step` pixels apart."""
    folder.mkdir()
    for number in range(count):
        write_image(folder / f"{number}.png", blocks(width)[:, step * number : step * number + 100])
    return folder


def counted(number: int, height: int = 48, width: int = 64) -> np.ndarray:
    """A frame that shows its number in binary, in eight bars that survive any codec."""
    bars = np.array([255 * (number >> bit & 1) for bit in range(8)], np.uint8)
    return np.repeat(np.repeat(bars[None, :, None], height, 0), -(-width // 8), 1)[:, :width].repeat(3, 2)


def number_of(frame: np.ndarray) -> int:
    """The number that a counted frame shows."""
    edges = np.linspace(0, frame.shape[1], 9)
    middles = ((edges[:-1] + edges[1:]) / 2).astype(int)
    return sum(int(frame[frame.shape[0] // 2, x].mean() > 128) << bit for bit, x in enumerate(middles))


def encode(path: Path, frames, times=None, codec="libx264", rate=25, flag=None, pixels=None, **options: str) -> Path:
    """Write frames (H,W,3) uint8, or (H,W) uint16, as a video; times in milliseconds, default a constant rate.

    flag: how players turn and mirror it, as PyAV's set_display_rotation takes it. pixels: FFmpeg's name of a format.
    """
    with av.open(str(path), "w") as container:
        stream = container.add_stream(codec, rate=rate)
        stream.cctx.height, stream.cctx.width = frames[0].shape[:2]
        odd = stream.cctx.height % 2 or stream.cctx.width % 2
        stream.cctx.pix_fmt = pixels or ("yuv444p" if odd else "yuvj420p" if codec == "mjpeg" else "yuv420p")
        stream.cctx.options = options
        if flag:
            stream.set_display_rotation(**flag)
        # The encoder may be freed in a forked worker later, where it would wait for threads that are not there.
        stream.cctx.thread_count = 1
        stream.cctx.time_base = Fraction(1, 1000) if times is not None else Fraction(1, rate)
        for number, image in enumerate(frames):
            frame = av.VideoFrame.from_ndarray(image, format="rgb24" if image.ndim == 3 else "gray16le")
            frame.pts = number if times is None else int(times[number])
            frame.time_base = stream.cctx.time_base
            container.mux(stream.encode(frame))
        container.mux(stream.encode())
    return path


def particles(seed: int, shift: int, size: tuple[int, int] = (128, 160), glare: float = 0) -> np.ndarray:
    """An exposure of tracers, `shift` pixels to the right of their places, above a laser's glare on the floor."""
    rng, (height, width) = np.random.default_rng(seed), size
    tracers = (rng.random((height, width + 32)) < 0.03) * rng.uniform(300, 700, (height, width + 32))
    floor = glare * np.exp(-(((np.arange(height)[:, None] / height - 0.95) * 40) ** 2))
    noise = np.random.default_rng([seed, shift]).normal(8, 2, size)
    image = cv2.GaussianBlur(tracers, (0, 0), 1)[:, 32 - shift :][:, :width] + floor + noise
    return image.clip(0, 255).astype(np.uint8)
