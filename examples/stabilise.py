"""Take the shake out of a video, without its sound: python examples/stabilise.py shaky.mp4 steady.mp4"""

import sys
from contextlib import closing
from itertools import pairwise
from pathlib import Path

import cv2
import numpy as np

import mdflow
from mdflow.data.decoding.video import Video
from mdflow.inference.outputs.results import VideoFile

RENEW = 15  # frames, after which new points replace those that have left
SMOOTH = 10  # frames: the camera's slower motion stays
ZOOM = 1.08  # hides the borders


def camera_path(video: Video) -> np.ndarray:
    """For each frame the turn, zoom and shift (3,3) that lead to it from the first."""
    height, width = video[0].shape[:2]
    points = np.mgrid[0.1:0.9:16j, 0.1:0.9:16j].reshape(2, -1).T * [width, height]
    path = [np.eye(3)]
    for start in range(0, len(video) - 1, RENEW):
        frames = (video[number] for number in range(start, min(start + RENEW + 1, len(video))))
        for (before, seen), (now, visible) in pairwise(zip(*mdflow.track(frames, points), strict=True)):
            both, step = seen & visible, None
            if both.sum() >= 8:  # the median leaves out what moves by itself
                step, _ = cv2.estimateAffinePartial2D(before[both], now[both], method=cv2.LMEDS)
            path.append(path[-1] if step is None else np.vstack([step, [0, 0, 1]]) @ path[-1])
    return np.array(path)


def stabilise(source: Path, target: Path) -> None:
    """Move each frame from the camera's path to a smoothed one."""
    video = Video(source)
    path, (height, width) = camera_path(video), video[0].shape[:2]
    zoom = cv2.getRotationMatrix2D((width / 2, height / 2), 0, ZOOM)
    with closing(VideoFile(target, 1 / np.diff(video.seconds).mean())) as output:
        for number, pose in enumerate(path):
            near = np.arange(max(number - 3 * SMOOTH, 0), min(number + 3 * SMOOTH + 1, len(path)))
            weights = np.exp(-(((near - number) / SMOOTH / 2) ** 2))
            # A line through the poses nearby, unlike their mean, follows a pan up to the video's ends.
            _, smooth = np.polyfit(near - number, path[near].reshape(-1, 9), 1, w=weights)
            move = zoom @ smooth.reshape(3, 3) @ np.linalg.inv(pose)
            output.write("", cv2.warpAffine(video[number], move, (width, height), borderMode=cv2.BORDER_REFLECT))


if __name__ == "__main__":
    if len(sys.argv) != 3 or Path(sys.argv[2]).exists():
        sys.exit(f"{__doc__}\nThe second file must be a new one.")
    stabilise(Path(sys.argv[1]), Path(sys.argv[2]))
