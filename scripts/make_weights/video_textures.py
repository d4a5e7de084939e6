"""Frames of videos as PNG files, for `--set data.synthetic.textures=FOLDER`: evenly spread over each video.

python -m scripts.make_weights.video_textures FOLDER VIDEO [VIDEO ...] [--frames 16]
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

import numpy as np

from mdflow.data.decoding.video import Video
from mdflow.data.io import write_image


def main(words: Sequence[str] | None = None) -> None:
    """Write the frames."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("videos", type=Path, nargs="+")
    parser.add_argument("--frames", type=int, default=16, help="frames from each video")
    arguments = parser.parse_args(words)
    arguments.folder.mkdir(parents=True, exist_ok=True)
    for path in arguments.videos:
        video = Video(path)
        for number in np.linspace(0, len(video) - 1, arguments.frames).astype(int):
            write_image(arguments.folder / f"{path.stem}_{number:05d}.png", video[int(number)])


if __name__ == "__main__":
    main()
