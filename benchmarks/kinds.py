"""The presets on all kinds of video, in one table. Run it after each change, since mending one kind may harm another.

    python -m benchmarks.kinds FOLDER --baseline OLD.mdflow [--speed SPEED ...] [--weights NEW.mdflow]
    python -m benchmarks.kinds FOLDER --baseline OLD.mdflow --student NAME[=FILE] ...
    python -m benchmarks.kinds FOLDER --baseline OLD.mdflow --confidence [--speed SPEED ...]

FOLDER/KIND/SET are sets with ground truth, in any layout; the kind "blank" is made here. The baseline is the file
core/weights/presets.mdflow of an earlier release. An error is a share of that of the baseline's `balanced`, and a time
is a multiple of that of the baseline's preset of the same name. A student has two columns: its own flow, and its
pseudo-labels as `distill` makes them, before the mask and without a drive's ground plane. Their times are multiples
of `balanced`'s. With --confidence a cell has two percentages: of the vectors above 0.9 those that are right within a
pixel, and of all vectors those above 0.9. Each pair counts alike.
"""

import argparse
import string
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path

import cv2
import numpy as np

from benchmarks.errors import error, pairs_at
from mdflow.commands.predictor import name_and_checkpoint
from mdflow.config import recipe_turns
from mdflow.data.sample import Sample
from mdflow.kernels.core_library import open_context
from mdflow.labels.default_flow import WithDefault
from mdflow.labels.sources import OwnFlow, RefinedFlow
from mdflow.ops.arrays import length
from mdflow.ops.confidence import RIGHT_WITHIN
from mdflow.reports.tables import text_table
from mdflow.synthetic.recording import after_h264
from teachers import load

ROOT = Path(__file__).parents[1]
SPEEDS = "fastest", "fast", "balanced", "best"
Way = Callable[[Sample], np.ndarray]
Sets = Mapping[str, Mapping[str, Sequence[Sample]]]  # by kind, and then by name
BLANK_SIZE, BLANK_PAIRS = (360, 640), 4
SURE = 0.9  # the confidence above which the manual keeps a vector
TIMED_SIZES, ROUNDS = ((360, 640), (1080, 1920)), 7


def screen(rng: np.random.Generator) -> np.ndarray:
    """Lines of text on white, below a title bar."""
    image = np.full((*BLANK_SIZE, 3), 250, np.uint8)
    image[:24] = rng.integers(40, 160, 3)
    for row in range(50, 340, 18):
        line = "".join(rng.choice(list(string.ascii_letters + " " * 10), rng.integers(50)))
        cv2.putText(image, line, (16, row), cv2.FONT_HERSHEY_PLAIN, 1, (20, 20, 20), 1, cv2.LINE_AA)
    return image


def before_ground(ground: np.ndarray, thing: np.ndarray, noise: float, rng: np.random.Generator) -> Sample:
    """A thing moves along the lower edge of a ground that stands still. Only the ground around it is judged."""
    (height, width), left, step = thing.shape[:2], int(rng.integers(60, 200)), int(rng.integers(2, 6))
    images, known = [ground.astype(np.float32) for _ in range(2)], np.ones(BLANK_SIZE, bool)
    for image, start in zip(images, (left, left + step), strict=True):
        image[-height:, start : start + width] = thing
    known[-height - 24 :, left - 24 : left + width + 24] = False
    one, two = ((image + rng.normal(0, noise, image.shape)).round().clip(0, 255).astype(np.uint8) for image in images)
    return Sample("", one, two, np.zeros((*BLANK_SIZE, 2), np.float32), known)


def blank_sets() -> dict[str, list[Sample]]:
    """A pointer on a screen, a speaker before a wall in H.264, and a thing in strong noise."""
    rng, room = np.random.default_rng(0), pairs_at(str(ROOT / "data" / "room_test"))
    wall = np.linspace((205, 200, 190), (170, 168, 160), BLANK_SIZE[1]) + np.zeros((BLANK_SIZE[0], 1, 1))
    found: dict[str, list[Sample]] = {"screen": [], "wall": [], "noise": []}
    for pair in room[:BLANK_PAIRS]:
        found["screen"].append(before_ground(screen(rng), pair.image1[:16, :12], 0, rng))
        speaker = before_ground(wall, pair.image1[-220:, :320], 1.5, rng)
        one, two = after_h264([speaker.image1, speaker.image2], {"crf": 23})
        found["wall"].append(Sample("", one, two, speaker.flow12, speaker.valid1))
        found["noise"].append(before_ground(wall / 4, pair.image1[-90:, :90], 14, rng))
    return found


def sets_in(folder: Path) -> Sets:
    """Those of the folder, and the blank ones."""
    kinds = sorted(kind for kind in folder.iterdir() if kind.is_dir())
    found = {kind.name: {one.name: pairs_at(str(one)) for one in sorted(kind.iterdir())} for kind in kinds}
    return found | {"blank": blank_sets()}


def preset_in(file: Path, speed: str) -> Way:
    """A preset of a .mdflow file, on one thread."""
    context = open_context(file, preset=speed)
    return lambda pair: context.compute([pair.image1, pair.image2], False)[0]


def ways_of(student: str) -> dict[str, Way]:
    """The own flow and the pseudo-labels of a network, which is given as NAME[=FILE], as a trained student has them."""
    name, file = name_and_checkpoint(student, None)
    options = recipe_turns("distill", "offline")["networks"].get(name, {}).get("trained", {}).get("student_options", {})
    network = load(name, file, **options)
    own, refined, default = OwnFlow(network), RefinedFlow(network, refiner=True), WithDefault()

    def labels(pair: Sample) -> np.ndarray:
        return default.both_flows(pair.image1, pair.image2, refined(pair.image1, pair.image2))[1]

    return {student: lambda pair: own(pair.image1, pair.image2), f"{student}, labels": labels}


def error_rows(sets: Sets, baseline: Way, ways: Sequence[Way]) -> Iterator[list[str]]:
    """For each set the baseline's error in pixels and each way's as a share of it; then the kind's geometric means."""
    for kind, own in sets.items():
        errors = np.array([[error(way, pairs) for way in (baseline, *ways)] for pairs in own.values()]).clip(1e-4)
        errors[:, 1:] /= errors[:, :1]
        for name, row in zip([*own, "mean"], [*errors, np.exp(np.log(errors).mean(0))], strict=True):
            yield [kind, name, *(f"{one:.2f}" for one in row)]


def confidence_rows(sets: Sets, files: Sequence[Path], speeds: Sequence[str]) -> Iterator[list[str]]:
    """For each set and then its whole kind, how many of each file's sure vectors are right, and how many are sure."""
    contexts = [open_context(file, preset=speed) for speed in speeds for file in files]

    def shares(pair: Sample) -> Iterator[tuple[float, float]]:
        for context in contexts:
            flow, confidence = context.compute([pair.image1, pair.image2], False, ["flow", "confidence"])
            sure, right = confidence[pair.known1] > SURE, length(flow - pair.flow12)[pair.known1] < RIGHT_WITHIN
            yield (sure & right).mean(), sure.mean()

    for kind, own in sets.items():
        means = np.array([np.mean([list(shares(pair)) for pair in pairs], 0) for pairs in own.values()])
        for name, row in zip([*own, "all"], [*means, means.mean(0)], strict=True):
            yield [kind, name, *(f"{right / sure:.0%} of {sure:.0%}" if sure else "-" for right, sure in row)]


def time_ratio(pair: Sample, size: tuple[int, int], ways: Sequence[Way]) -> float:
    """The least processor time of the second way by that of the first, on the pair at a size. They take turns."""
    pair, seconds = Sample("", *(cv2.resize(image, size[::-1]) for image in (pair.image1, pair.image2))), []
    for way in [*ways] * ROUNDS:
        way(pair)  # the call before has left other weights in the caches
        start = time.process_time()
        way(pair)
        seconds.append(time.process_time() - start)
    return min(seconds[1::2]) / min(seconds[::2])


def main(words: Sequence[str] | None = None) -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--baseline", type=Path, required=True, metavar="FILE")
    parser.add_argument("--weights", type=Path, default=ROOT / "core" / "weights" / "presets.mdflow", metavar="FILE")
    parser.add_argument("--speed", action="append", choices=SPEEDS, help="may be repeated (default: all)")
    parser.add_argument("--student", action="append", default=[], metavar="NAME[=FILE]", help="may be repeated")
    parser.add_argument("--confidence", action="store_true", help="measure the confidence in place of the error")
    arguments = parser.parse_args(words)
    if arguments.confidence:
        speeds = arguments.speed or SPEEDS
        found = confidence_rows(sets_in(arguments.folder), [arguments.baseline, arguments.weights], speeds)
        heads = [head for speed in speeds for head in (f"{speed}, baseline", speed)]
        print(text_table(["kind", "set", *heads], list(found), 2))
        return
    old, new = partial(preset_in, arguments.baseline), partial(preset_in, arguments.weights)
    ways = {speed: new(speed) for speed in arguments.speed or (() if arguments.student else SPEEDS)}
    for student in arguments.student:
        ways |= ways_of(student)
    rows = list(error_rows(sets_in(arguments.folder), old("balanced"), [*ways.values()]))
    pair = pairs_at(str(ROOT / "data" / "room_test"))[0]
    for size in TIMED_SIZES:
        ratios = (time_ratio(pair, size, (old(name if name in SPEEDS else "balanced"), ways[name])) for name in ways)
        rows.append(["time", f"{size[1]}x{size[0]}", "", *(f"{ratio:.2f}" for ratio in ratios)])
    print(text_table(["kind", "set", "baseline, px", *ways], rows, 2))


if __name__ == "__main__":
    main()
