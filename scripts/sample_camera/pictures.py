"""Make the manual's pictures of the samples, docs/flow.gif and docs/applications.jpg.

python scripts/sample_camera/pictures.py runs/headline/drive/teacher.safetensors

The argument is the dashcam's result of `make headline`. The animation shows it on the later stretch of the drive, which
it has not learned from, beside the preset that has the least error on data/drive_test.
"""

import argparse
import tempfile
from collections.abc import Mapping
from itertools import product
from pathlib import Path

import cv2
import drive
import numpy as np
from PIL import Image

import mdflow
from mdflow.data.sample import Dataset, Sample
from mdflow.evaluation.evaluate import evaluate
from mdflow.inference.outputs.visualize import panel

ROOT = Path(__file__).parents[2]
PRESETS = "fastest", "fast", "balanced", "best"
SHOWN = range(236, 250)  # frames of the drive; in as many the next dash of the lane's line arrives
FULL_COLOUR = 30  # pixels a frame, in all panels
ARROWS = 40  # pixels between two arrows
SCALE = 0.5  # of a panel
COLOURS = 127  # of the video, and as many of the flows


def best_preset() -> str:
    """The preset with the least error on the drive's test pairs."""
    pairs = mdflow.open_dataset(ROOT / "data" / "drive_test")
    errors = {speed: evaluate(mdflow.Predictor(speed=speed), pairs)["epe"] for speed in PRESETS}
    print("EPE on data/drive_test:", ", ".join(f"{speed} {error:.2f}" for speed, error in errors.items()))
    return min(errors, key=errors.__getitem__)


def unseen_pairs() -> list[Sample]:
    """The pairs of the animation, from the video that the test pairs were taken from."""
    with tempfile.TemporaryDirectory() as scratch:
        drive.film(drive.Drive(), drive.LATER, file := Path(scratch) / "later.mp4")
        video = mdflow.open_dataset(file)
        return [video[drive.LATER.index(frame)] for frame in SHOWN]


def animate(pairs: list[Sample], predictors: Mapping[str, mdflow.Predictor], file: Path) -> None:
    """Write the video beside each predictor's flow, under their titles. One palette keeps still areas small."""
    frames = []
    for pair in pairs:
        row = [smaller(pair.image1, SCALE), *(coloured_flow(pair, one) for one in predictors.values())]
        frames.append(panel([row], [["a rendered drive", *predictors]], _caption=24))
    video, flows = map(Image.fromarray, np.hsplit(np.vstack(frames), [row[0].shape[1]]))
    parts = video.quantize(COLOURS), flows.quantize(COLOURS, Image.Quantize.MAXCOVERAGE, kmeans=4)
    palette = Image.new("P", (1, 1))
    palette.putpalette([level for part in parts for level in part.getpalette() or ()])
    opening, *later = (Image.fromarray(one).quantize(palette=palette, dither=Image.Dither.NONE) for one in frames)
    opening.save(file, save_all=True, append_images=later, duration=120, loop=0)


def coloured_flow(pair: Sample, predictor: mdflow.Predictor) -> np.ndarray:
    """A pair's flow as colours and arrows, at a panel's size."""
    flow = np.asarray(predictor(pair.image1, pair.image2))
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
    trained, speed = mdflow.Predictor(checkpoint=arguments.checkpoint), best_preset()
    predictors = {
        f"the most accurate preset ({speed})": mdflow.Predictor(speed=speed),
        "after five minutes of training": trained,
    }
    arguments.out.mkdir(parents=True, exist_ok=True)
    animate(unseen_pairs(), predictors, arguments.out / "flow.gif")
    room = mdflow.open_dataset(ROOT / "data" / "room.mp4")
    Image.fromarray(smaller(applications(room))).save(arguments.out / "applications.jpg", quality=85)


if __name__ == "__main__":
    main()
