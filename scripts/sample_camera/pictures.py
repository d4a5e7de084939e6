"""Make the manual's pictures of the samples, docs/flow.gif and docs/applications.jpg.

python scripts/sample_camera/pictures.py runs/headline/drive/teacher.safetensors

The argument is the dashcam's result of `make headline`. The animation shows it on the later stretch of the drive, which
it has not learned from, beside the true flow and the default preset.
"""

import argparse
import tempfile
from collections.abc import Mapping
from dataclasses import replace
from itertools import product
from pathlib import Path

import cv2
import drive
import numpy as np
from PIL import Image

import mdflow
from mdflow.data.sample import Dataset, Sample
from mdflow.inference.outputs.visualize import panel
from mdflow.inference.presets import DEFAULT

ROOT = Path(__file__).parents[2]
SHOWN = range(236, 250)  # frames of the drive; in as many the next dash of the lane's line arrives
FULL_COLOUR = 30  # pixels a frame, in all panels
ARROWS = 40  # pixels between two arrows
SCALE = 0.45  # of a panel
COLOURS = 127  # of the video, and as many of the flows


def unseen_pairs() -> list[Sample]:
    """The pairs of the animation, from the video that the test pairs were taken from, with their true flow."""
    with tempfile.TemporaryDirectory() as scratch:
        drive.film(scene := drive.Drive(), drive.LATER, file := Path(scratch) / "later.mp4")
        video = mdflow.open_dataset(file)
        return [replace(video[drive.LATER.index(frame)], flow12=scene.flow(frame)[0]) for frame in SHOWN]


def animate(pairs: list[Sample], predictors: Mapping[str, mdflow.Predictor], file: Path) -> None:
    """Write the video beside its true flow and each predictor's, under titles. One palette keeps still areas small."""
    frames = []
    for pair in pairs:
        found = pair.flow12, *(predictor(pair.image1, pair.image2) for predictor in predictors.values())
        row = [smaller(pair.image1, SCALE), *(coloured_flow(np.asarray(flow, np.float32)) for flow in found)]
        frames.append(panel([row], [["the sample dashcam", "its true flow", *predictors]], _caption=24))
    video, flows = map(Image.fromarray, np.hsplit(np.vstack(frames), [row[0].shape[1]]))
    parts = video.quantize(COLOURS), flows.quantize(COLOURS, Image.Quantize.MAXCOVERAGE, kmeans=4)
    palette = Image.new("P", (1, 1))
    palette.putpalette([level for part in parts for level in part.getpalette() or ()])
    opening, *later = (Image.fromarray(one).quantize(palette=palette, dither=Image.Dither.NONE) for one in frames)
    opening.save(file, save_all=True, append_images=later, duration=120, loop=0)


def coloured_flow(flow: np.ndarray) -> np.ndarray:
    """A flow (H,W,2) as colours and arrows, at a panel's size."""
    colours = smaller(mdflow.flow_to_colour(flow, FULL_COLOUR), SCALE)
    for y, x in product(*(range(ARROWS // 2, side, ARROWS) for side in flow.shape[:2])):
        start, end = np.rint(SCALE * np.array([(x, y), flow[y, x] + (x, y)])).astype(int).tolist()
        cv2.arrowedLine(colours, start, end, (50, 50, 50), 1, cv2.LINE_AA, tipLength=0.3)
    return colours


def smaller(picture: np.ndarray, scale: float = 0.75) -> np.ndarray:
    """A picture at the manual's scale."""
    return cv2.resize(picture, None, fx=scale, fy=scale, interpolation=cv2.INTER_AREA)


def applications(clip: Dataset) -> np.ndarray:
    """Two frames blended, and what warp, track and interpolate make of them."""
    frames = [clip[index].image1 for index in range(10, 20)]
    first, second, drawn = frames[0], frames[1], frames[-1].copy()
    warped = mdflow.warp(second, np.asarray(mdflow.Predictor(speed="balanced")(first, second)))
    positions, visible = mdflow.track(frames, cv2.goodFeaturesToTrack(first[..., 1], 80, 0.02, 24)[:, 0])
    for track in np.rint(positions[:, visible.all(0)]).astype(np.int32).swapaxes(0, 1):
        cv2.polylines(drawn, [track.copy()], False, (255, 255, 0), 1, cv2.LINE_AA)
        cv2.circle(drawn, track[-1].tolist(), 3, (255, 255, 0), -1, cv2.LINE_AA)
    row = first // 2 + second // 2, warped, drawn, mdflow.interpolate(first, second)
    return panel([[np.asarray(picture) for picture in row]])


def main() -> None:
    """Write both pictures."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("checkpoint", type=Path, help="FastFlowNet after five minutes on data/drive.mp4")
    parser.add_argument("--out", type=Path, default=ROOT / "docs", help="the folder for the pictures")
    arguments = parser.parse_args()
    predictors = {
        "the default preset": mdflow.Predictor(speed=DEFAULT),
        "fast, after five minutes of training": mdflow.Predictor(checkpoint=arguments.checkpoint),
    }
    arguments.out.mkdir(parents=True, exist_ok=True)
    animate(unseen_pairs(), predictors, arguments.out / "flow.gif")
    room = mdflow.open_dataset(ROOT / "data" / "room.mp4")
    Image.fromarray(smaller(applications(room))).save(arguments.out / "applications.jpg", quality=85)


if __name__ == "__main__":
    main()
