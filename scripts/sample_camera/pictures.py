"""Make the manual's pictures of the sample clip, docs/flow.jpg and docs/applications.jpg."""

from pathlib import Path

import cv2
import numpy as np

import mdflow
from mdflow.data.sample import Dataset
from mdflow.inference.outputs.visualize import panel, typical_speed

ROOT = Path(__file__).parents[2]


def flows(clip: Dataset) -> np.ndarray:
    """Four frames above their flow by the default preset."""
    pairs, predictor = [clip[index] for index in (4, 20, 81, 98)], mdflow.Predictor(speed="balanced")
    found = [np.asarray(predictor(pair.image1, pair.image2)) for pair in pairs]
    return panel([[pair.image1 for pair in pairs], [mdflow.flow_to_colour(one, typical_speed(one)) for one in found]])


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
    for name, draw in (("flow", flows), ("applications", applications)):
        whole = draw(mdflow.open_dataset(ROOT / "data" / "room.mp4"))
        smaller = cv2.resize(whole, None, fx=0.75, fy=0.75, interpolation=cv2.INTER_AREA)
        cv2.imwrite(str(ROOT / "docs" / f"{name}.jpg"), smaller[..., ::-1], (cv2.IMWRITE_JPEG_QUALITY, 85))
