"""Make the manual's pictures of the sample clip, docs/flow.gif and docs/applications.jpg.

python scripts/sample_camera/pictures.py runs/headline/rain/teacher.safetensors runs/headline/video/clips

The arguments are a result of `make headline` and its video, which is by default the clear sample.
"""

import sys
from itertools import product
from pathlib import Path

import cv2
import numpy as np
from PIL import Image

import mdflow
from mdflow.data.sample import Dataset, Sample
from mdflow.inference.outputs.visualize import panel
from mdflow.networks._sizes import size_of
from teachers import load

ROOT = Path(__file__).parents[2]
FULL_COLOUR = 20  # pixels a frame
ARROWS = 32  # pixels between two arrows


def beside_its_flow(pair: Sample, *predictors: mdflow.Predictor) -> Image.Image:
    """A frame of the animation: the video, and each flow of it."""
    row = np.hstack([pair.image1, *(coloured_flow(pair, predictor) for predictor in predictors)])
    return Image.fromarray(smaller(row, 1.8 / (1 + len(predictors)))).quantize(127, dither=Image.Dither.NONE)


def coloured_flow(pair: Sample, predictor: mdflow.Predictor) -> np.ndarray:
    """A pair's flow as colours and arrows."""
    flow = np.asarray(predictor(pair.image1, pair.image2))
    colours = np.ascontiguousarray(mdflow.flow_to_colour(flow, FULL_COLOUR))
    for y, x in product(*(range(ARROWS // 2, side, ARROWS) for side in flow.shape[:2])):
        end = np.rint(flow[y, x] + (x, y)).astype(int).tolist()
        cv2.arrowedLine(colours, (x, y), end, (50, 50, 50), 1, cv2.LINE_AA, tipLength=0.3)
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


if __name__ == "__main__":
    room = mdflow.open_dataset(ROOT / "data" / "room.mp4")
    video, trained = mdflow.open_dataset(sys.argv[2]) if sys.argv[2:] else room, load("fastflownet", sys.argv[1])
    before, after = mdflow.Predictor(load("fastflownet", None, **size_of(trained))), mdflow.Predictor(trained)
    opening, *later = (beside_its_flow(video[index], before, after) for index in range(4, 28, 2))
    opening.save(ROOT / "docs" / "flow.gif", save_all=True, append_images=later, duration=150, loop=0)
    Image.fromarray(smaller(applications(room))).save(ROOT / "docs" / "applications.jpg", quality=85)
