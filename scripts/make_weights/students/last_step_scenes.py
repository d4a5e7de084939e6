"""The pairs that the stages behind the network learn from. For each guess, some of them prove it wrong."""

from collections.abc import Iterator
from functools import cached_property
from pathlib import Path

import numpy as np
import torch

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.synthetic.drives.chance import Chance
from scripts.make_weights.gpu.layers import to_nhwc
from scripts.make_weights.gpu.native import DEVICE
from scripts.make_weights.gpu.pool import Pool
from scripts.make_weights.scenes.additions import ADDED, INTRUDED
from scripts.make_weights.scenes.missed_objects import with_intruder
from scripts.make_weights.scenes.noisy_pairs import dots_in_eddies
from scripts.make_weights.students import Stage, cutouts, head
from scripts.make_weights.students.all_video import upright
from scripts.make_weights.students.blank_scenes import (
    birds,
    blank_scene,
    convoy,
    faint_scene,
    far_clouds,
    fast_camera,
    fast_things,
    noisy_motion,
    speaker,
    sprites,
    swaying,
    waiting_car,
    with_streaks,
)
from scripts.make_weights.students.drives import Drives, Pair

# The kinds of pairs, and how many of each come in turn. A "general" one is a synthetic scene or real video.
KINDS = {"general": 24, "layers": 56, "blank": 14, "drive": 22, "waiting": 5, "clouds": 7, "speaker": 5, "birds": 4}
KINDS |= {"fast": 6, "convoy": 4, "swaying": 8, "upright": 7, "sprites": 9, "flat": 4, "flying": 1, "swing": 5}
KINDS |= {"noisy": 6, "dots": 7, "rain": 5, "flight": 9, "faint": 34, "world": 70}
DRAWN = {"clouds": far_clouds, "birds": birds, "fast": fast_things, "swing": fast_camera, "convoy": convoy}
DRAWN |= {"swaying": swaying, "speaker": speaker, "sprites": sprites, "faint": faint_scene, "noisy": noisy_motion}
WORLD_SIZE = 360, 512
LARGE = 0.2  # share of the drives that are enlarged, to 720p at most


class Makers:
    """A method for each of the KINDS that is not among the DRAWN."""

    def __init__(self, stage: Stage) -> None:
        self.stage, self.drives = stage, Drives(stage, reuse=100)
        self.chance = Chance(self.drives.rng, self.drives.bank)

    @cached_property
    def sources(self) -> head.Sources:
        """Those of the head."""
        return head.Sources(self.stage)

    def drive(self) -> Pair:
        """A rendered drive."""
        pair = self.drives.pair()
        return pair.scaled((400_000, 900_000), self.drives.rng) if self.chance.odds(LARGE) else pair

    def upright(self) -> Pair:
        """A drive as an upright phone records it."""
        return upright(self.drives.pair(), self.drives.rng).scaled((120_000, 300_000), self.drives.rng)

    def waiting(self) -> Pair:
        """A dashcam before which others cross."""
        return waiting_car(self.chance, self.drives.pair().image1)

    def blank(self) -> Pair:
        """A blank scene, or one of faint motion."""
        pair = blank_scene(self.chance)
        return pair.transposed() if self.chance.odds(0.1) else pair

    def flat(self) -> Pair:
        """Things on one colour."""
        return cutouts.on_flat_ground(self.drives.rng)

    def flying(self) -> Pair:
        """Things that cross a large frame fast."""
        return cutouts.flying(self.drives.rng)

    def general(self) -> Pair:
        """One of the head's pairs."""
        return Pair.of(*self.sources.weighted())

    def layers(self) -> Pair:
        """One of the refiner's scenes, which have many motion boundaries; some get fast things pasted in."""
        rng, pair = self.drives.rng, self.sources.scenes.made(next(self.sources.numbers))
        for add, share in ADDED:
            pair = add(pair, rng) if rng.random() < share else pair
        for _ in range(rng.integers(1, 4) if rng.random() < INTRUDED else 0):
            pair = with_intruder(pair, self.chance.photo(pair[3].shape).astype(np.uint8), rng)
        return Pair.of(head.as_sample(pair))

    def dots(self) -> Pair:
        """Particles in eddies."""
        return Pair.of(head.as_sample(dots_in_eddies(self.drives.rng)))

    def rain(self) -> Pair:
        """A scene behind streaks, none of which is in both frames."""
        return with_streaks(self.chance, self.general() if self.chance.odds(0.5) else noisy_motion(self.chance))

    @cached_property
    def pool(self) -> Pool:
        """The renderer of the worlds."""
        return Pool(self.drives.bank, 0)

    def world(self) -> Pair:
        """A ray-traced room or landscape. Many of its walls are blank, and move with the camera."""
        seed, shares = torch.tensor([self.drives.rng.integers(2**31)]), torch.tensor([0.0, 0, 0, 1])
        images, truth, _ = self.pool.render(seed.to(DEVICE), shares.to(DEVICE), 1, *WORLD_SIZE)
        (image1, image2), maps = (255 * to_nhwc(images)).round().byte().cpu().numpy(), to_nhwc(truth)[0].cpu().numpy()
        return Pair(image1, image2, maps[..., :2], maps[..., 2], np.zeros(WORLD_SIZE, np.uint8))

    def flight(self) -> Pair:
        """A camera that flies through a scene, by up to 250 pixels a frame."""
        scenes = Synthetic(1, (360, 640), (24, 250), int(self.drives.rng.integers(2**31)), camera=0.8, hard=0.3)
        scenes.bank = self.drives.bank
        return Pair.of(scenes[0])


def list_kinds() -> list[tuple[str, int]]:
    """The order in which `scenes` repeats the KINDS: each pair's kind, and its place among those of that kind."""
    return [(kind, place) for kind, many in KINDS.items() for place in range(many)]


def scenes(stage: Stage, folder: Path, count: int) -> Iterator[Pair]:
    """So many pairs. Those that lie in the folder are read, and the others are put there."""
    folder.mkdir(parents=True, exist_ok=True)
    makers, turn = None, list_kinds()
    for number in range(count):
        turns, (kind, place) = number // len(turn), turn[number % len(turn)]
        if not (file := folder / f"{kind}_{turns * KINDS[kind] + place:04d}.npz").exists():
            makers = makers or Makers(stage.model_copy(update={"seed": stage.seed * 10**5 + number}))
            pair = DRAWN[kind](makers.chance) if kind in DRAWN else getattr(makers, kind)()
            with (unfinished := file.with_suffix(".part")).open("wb") as out:
                np.savez(out, *map(np.ascontiguousarray, vars(pair).values()))
            unfinished.replace(file)
        with np.load(file) as stored:
            yield Pair(*stored.values())
