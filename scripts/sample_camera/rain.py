"""The sample camera in simulated rain or at night, compressed by H.264, as `make rain` trains on it.

python scripts/sample_camera/rain.py runs/rain [--weather heavy_rain]

It writes clips/room.mp4 to learn from, and the sample's other pairs into test/. Their true flow stays the room's.
"""

import argparse
import shutil
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

import av
import cv2
import numpy as np

import mdflow

DATA = Path(__file__).parents[2] / "data"
# The far drops are many, short and faint: for each layer drops a pixel, a streak's length in pixels, and its opacity.
LAYERS = (0.004, 13, 0.25), (0.0012, 25, 0.4), (0.0003, 45, 0.55)
WIND, GUSTS = 12, 4  # degrees from the vertical, and their deviation from frame to frame
HAZE, RAIN_GRAY = 0.3, 225  # the share of a pixel that the far rain takes, and the gray level of all rain
ELECTRONS, READ_NOISE, GAMMA = 10, 0.8, 2.2  # of a pixel at night: at white, and the deviation of its readout
RATE, CRF = 20, "23"  # frames a second as in the sample, and x264's default quality


def in_rain(frame: np.ndarray, rng: np.random.Generator, times: float = 1) -> np.ndarray:
    """A frame (H,W,3) uint8 behind haze and so many times the streaks of light rain. No drop is seen twice."""
    clear = np.full(frame.shape[:2], 1 - HAZE, np.float32)
    for density, length, opacity in LAYERS:
        streak, middle = np.zeros((length, length), np.float32), length // 2
        streak[:, middle] = opacity * np.hanning(length) ** 0.5
        slant = cv2.getRotationMatrix2D((middle, middle), rng.normal(WIND, GUSTS), 1)
        drops = (rng.random(clear.shape) < times * density) * rng.uniform(0.5, 1.5, clear.shape)
        cover = cv2.filter2D(drops.astype(np.float32), -1, cv2.warpAffine(streak, slant, (length, length)))
        clear *= 1 - cover.clip(0, 1)
    return np.asarray(np.rint(RAIN_GRAY + clear[..., None] * (frame - np.float32(RAIN_GRAY))), np.uint8)


def at_night(frame: np.ndarray, rng: np.random.Generator) -> np.ndarray:
    """A frame (H,W,3) uint8 with the shot noise of few photons, which the camera smooths a little."""
    counts = rng.poisson(ELECTRONS * (frame / 255) ** GAMMA) + rng.normal(0, READ_NOISE, frame.shape)
    light = cv2.GaussianBlur(counts / ELECTRONS, (0, 0), 0.8).clip(0, 1)
    return np.asarray(np.rint(150 * light ** (1 / GAMMA)), np.uint8)


Weather = Callable[[np.ndarray, np.random.Generator], np.ndarray]
WEATHERS: dict[str, Weather] = {"light_rain": in_rain, "heavy_rain": partial(in_rain, times=6), "night": at_night}


def film(frames: Sequence[np.ndarray], file: Path, seed: int, weather: Weather = in_rain) -> None:
    """Write RGB frames in some weather as a video."""
    rng = np.random.default_rng(seed)
    file.parent.mkdir(parents=True, exist_ok=True)
    with av.open(str(file), "w") as video:
        stream = video.add_stream("libx264", RATE, {"crf": CRF, "threads": "1"})
        assert isinstance(stream, av.VideoStream)
        stream.cctx.height, stream.cctx.width = frames[0].shape[:2]
        for frame in frames:
            video.mux(stream.encode(av.VideoFrame.from_ndarray(weather(frame, rng), "rgb24")))
        video.mux(stream.encode())


def main() -> None:
    """Write the clip and the pairs, each of which passes through the codec too."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path, help="the folder for clips/ and test/")
    parser.add_argument("--weather", choices=WEATHERS, default="light_rain")
    arguments = parser.parse_args()
    out, weather = arguments.out, WEATHERS[arguments.weather]
    clip, pairs = mdflow.open_dataset(DATA / "room.mp4"), mdflow.open_dataset(DATA / "room_test")
    film([clip[0].image1, *(clip[index].image2 for index in range(len(clip)))], out / "clips" / "room.mp4", 0, weather)
    test = out / "test" / "training"
    shutil.copytree(DATA / "room_test" / "training", test, ignore=shutil.ignore_patterns("*.jpg"), dirs_exist_ok=True)
    for index in range(len(pairs)):
        film([pairs[index].image1, pairs[index].image2], file := out / "pair.mp4", 1 + index, weather)
        with av.open(str(file)) as video:
            for later, frame in enumerate(video.decode(video=0)):
                cv2.imwrite(str(test / "image_2" / f"{index:06d}_1{later}.png"), frame.to_ndarray(format="bgr24"))
        file.unlink()
    print(f"Wrote {out / 'clips'} and {out / 'test'}.")


if __name__ == "__main__":
    main()
