"""Make soft large video with ground truth: a small camera, enlarged, cut to 16:9 and given a little grain.

    python -m benchmarks.enlarge_camera CAMERA OUT --width 1920 [--frames 90]

CAMERA and OUT have clips/ to learn from, and other pairs with ground truth in test/, in KITTI's layout.
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

import av
import cv2
import numpy as np

from mdflow import open_dataset, write_flow, write_image
from mdflow.data.decoding.video import Video
from mdflow.ops.arrays import length, stays_inside

GRAIN = 1.5  # gray levels
LONGEST = 511  # pixels of flow that KITTI's files hold


def enlarged(array: np.ndarray, width: int, interpolation: int = cv2.INTER_LINEAR) -> np.ndarray:
    """The middle rows of an image or a flow, at this width."""
    large = cv2.resize(array, (width, len(array) * width // array.shape[1]), interpolation=interpolation)
    height = min(width * 9 // 16, len(large)) // 2 * 2
    return large[(len(large) - height) // 2 :][:height]


def filmed(image: np.ndarray, width: int) -> np.ndarray:
    """An enlarged frame with grain."""
    large = enlarged(image, width, cv2.INTER_CUBIC)
    grain = cv2.randn(np.empty(large.shape[:2], np.int8), np.zeros(1), np.full(1, GRAIN))
    return cv2.add(large, cv2.merge([grain] * 3), dtype=cv2.CV_8U)


def write_clip(video: Video, file: Path, width: int, frames: int) -> None:
    """The first frames as H.264, with a key frame each second as phones write it."""
    file.parent.mkdir(parents=True, exist_ok=True)
    with av.open(str(file), "w") as clip:
        stream = clip.add_stream("libx264", 30, {"crf": "21", "preset": "superfast", "g": "30"})
        assert isinstance(stream, av.VideoStream)
        stream.cctx.height, stream.cctx.width = enlarged(video[0], width).shape[:2]
        for number in range(min(frames, len(video))):
            clip.mux(stream.encode(av.VideoFrame.from_ndarray(filmed(video[number], width), "rgb24")))
        clip.mux(stream.encode())


def write_pairs(source: Path, folder: Path, width: int) -> None:
    """The test pairs. Flow is known where it stays in the frame, and all that it is interpolated from is known."""
    pairs = open_dataset(source)
    for name in ("image_2", "flow_occ"):
        (folder / name).mkdir(parents=True, exist_ok=True)
    for index in range(len(pairs)):
        pair = pairs[index]
        for number, image in enumerate((pair.image1, pair.image2), 10):
            write_image(folder / "image_2" / f"{index:06d}_{number}.jpg", filmed(image, width))
        flow = enlarged(np.asarray(pair.flow12), width) * (width / pair.image1.shape[1])
        known = (enlarged(pair.known1.astype(np.float32), width) > 0.999) & stays_inside(flow)
        write_flow(folder / "flow_occ" / f"{index:06d}_10.png", flow, known & (length(flow) < LONGEST))


def main(words: Sequence[str] | None = None) -> None:
    """Write the pairs and the clips."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("camera", type=Path, metavar="CAMERA")
    parser.add_argument("out", type=Path, metavar="OUT")
    parser.add_argument("--width", type=int, default=1920)
    parser.add_argument("--frames", type=int, default=90, help="of each clip; 0: only the test pairs")
    arguments = parser.parse_args(words)
    cv2.setRNGSeed(0)
    write_pairs(arguments.camera / "test", arguments.out / "test" / "training", arguments.width)
    for clip in sorted((arguments.camera / "clips").glob("*.mp4")) if arguments.frames else ():
        write_clip(Video(clip), arguments.out / "clips" / clip.name, arguments.width, arguments.frames)


if __name__ == "__main__":
    main()
