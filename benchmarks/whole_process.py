"""The CPU time of `mdflow predict` as a whole process, beside a script with OpenCV's DIS.

python -m benchmarks.whole_process [--rounds 3] [--frames 150] [--size 360x640] [--speed balanced]

Both read the same files, and write each flow as a .flo file and in colour: the pair as a PNG file, the clip as a
video. DIS runs at its preset medium, and both run on one thread.
"""

import argparse
import os
import resource
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from itertools import cycle, islice
from pathlib import Path

import cv2

from mdflow.commands.flags import parse_size
from mdflow.data.decoding.video import Video
from mdflow.data.io import write_image
from mdflow.inference.outputs.results import VideoFile
from mdflow.inference.presets import DEFAULT, PRESETS

CLIP = Path(__file__).parents[1] / "data" / "room.mp4"
DIS_SCRIPT = """
import os, sys
import cv2, numpy as np
cv2.setNumThreads(1)
*inputs, _, out = sys.argv[1:]
os.mkdir(out)
is_pair, dis = len(inputs) == 2, cv2.DISOpticalFlow_create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM)
if not is_pair:
    clip = cv2.VideoCapture(inputs[0])
    size = int(clip.get(cv2.CAP_PROP_FRAME_WIDTH)), int(clip.get(cv2.CAP_PROP_FRAME_HEIGHT))
    video = cv2.VideoWriter(f"{out}/colour.mp4", cv2.VideoWriter_fourcc(*"mp4v"), 25, size)
frames = map(cv2.imread, inputs) if is_pair else (clip.retrieve()[1] for _ in iter(clip.grab, False))
grays = (cv2.cvtColor(frame, cv2.COLOR_BGR2GRAY) for frame in frames)
before = next(grays)
for number, gray in enumerate(grays):
    flow, before = dis.calc(before, gray, None), gray
    cv2.writeOpticalFlow(f"{out}/{number}.flo", flow)
    speed, angle = cv2.cartToPolar(*cv2.split(flow), angleInDegrees=True)
    planes = angle / 2, cv2.normalize(speed, None, 0, 255, cv2.NORM_MINMAX), np.full_like(speed, 255)
    colour = cv2.cvtColor(cv2.merge(planes).astype(np.uint8), cv2.COLOR_HSV2BGR)
    cv2.imwrite(f"{out}/colour.png", colour) if is_pair else video.write(colour)
"""


def write_inputs(folder: Path, count: int, size: Sequence[int]) -> dict[str, list[str]]:
    """The files of a pair and of a clip, by the name of their row."""
    source, clip = Video(CLIP), VideoFile(folder / "clip.mp4", 25)
    frames = [cv2.resize(source[number], size[::-1]) for number in range(min(len(source), count))]
    for number, frame in enumerate(islice(cycle(frames + frames[-2:0:-1]), count)):  # forth and back
        clip.write("", frame)
        if number < 2:
            write_image(folder / f"{number}.png", frame)
    clip.close()
    return {"one pair": [f"{folder}/0.png", f"{folder}/1.png"], f"{count} frames": [f"{folder}/clip.mp4"]}


def cpu_seconds(program: list[str], inputs: list[str]) -> float:
    """The user and system time of one run of Python with these arguments."""
    with tempfile.TemporaryDirectory() as folder:
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        command = [sys.executable, *program, *inputs, "-o", f"{folder}/out"]
        subprocess.run(command, check=True, capture_output=True, env=os.environ | {"OMP_NUM_THREADS": "1"})
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main() -> None:
    """Print the least time of each over the rounds, in which they take turns."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--frames", type=int, default=150)
    parser.add_argument("--size", type=parse_size, default=(360, 640), metavar="HxW")
    parser.add_argument("--speed", choices=PRESETS, default=DEFAULT)
    arguments = parser.parse_args()
    programs = ["-m", "mdflow", "predict", "--speed", arguments.speed], ["-c", DIS_SCRIPT]
    with tempfile.TemporaryDirectory() as folder:
        for name, inputs in write_inputs(Path(folder), arguments.frames, arguments.size).items():
            rounds = [[cpu_seconds(program, inputs) for program in programs] for _ in range(arguments.rounds)]
            ours, dis = map(min, zip(*rounds, strict=True))
            print(f"{name}: mdflow {ours:.2f} s, DIS {dis:.2f} s, {ours / dis:.2f} times", flush=True)


if __name__ == "__main__":
    main()
