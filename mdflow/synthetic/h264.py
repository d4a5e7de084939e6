"""What H.264 does to a few frames, for scenes that are to look like real video."""

from collections.abc import Mapping, Sequence

import av
import numpy as np


def after_h264(images: Sequence[np.ndarray], options: Mapping[str, object]) -> list[np.ndarray]:
    """Successive frames (H,W,3) uint8, encoded with these options of x264 and decoded again."""
    height, width = images[0].shape[:2]
    encoder, decoder = av.CodecContext.create("libx264", "w"), av.CodecContext.create("h264", "r")
    assert isinstance(encoder, av.VideoCodecContext)
    encoder.height, encoder.width, encoder.pix_fmt = height + height % 2, width + width % 2, "yuv420p"
    encoder.options = {key: str(value) for key, value in {**options, "threads": 1}.items()}
    even = (np.pad(image, ((0, height % 2), (0, width % 2), (0, 0)), "edge") for image in images)
    frames = [av.VideoFrame.from_ndarray(np.ascontiguousarray(image), "rgb24") for image in even]
    for number, frame in enumerate(frames):
        frame.pts = number
    packets = [packet for frame in [*frames, None] for packet in encoder.encode(frame)]
    shown = [frame for packet in [*packets, None] for frame in decoder.decode(packet)]
    return [np.ascontiguousarray(frame.to_ndarray(format="rgb24")[:height, :width]) for frame in shown]
