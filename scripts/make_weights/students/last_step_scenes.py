"""The pairs that the last step learns from. For each guess that it may make, some of them prove the guess wrong."""

from collections.abc import Callable, Iterator
from functools import cached_property
from pathlib import Path

import numpy as np

from mdflow.synthetic.drives.chance import Chance
from scripts.make_weights.students import Stage, cutouts, head
from scripts.make_weights.students.all_video import upright
from scripts.make_weights.students.blank_scenes import (
    birds,
    blank_scene,
    convoy,
    far_clouds,
    fast_camera,
    fast_things,
    speaker,
    sprites,
    swaying,
    waiting_car,
)
from scripts.make_weights.students.drives import Drives, Pair

# The kinds of pairs, and how many of each come in turn. A "general" one is a synthetic scene or real video.
KINDS = {"general": 20, "blank": 20, "drive": 14, "waiting": 7, "clouds": 7, "speaker": 5, "birds": 4}
KINDS |= {"fast": 7, "convoy": 4, "swaying": 5, "upright": 2, "sprites": 2, "flat": 12, "flying": 6, "swing": 3}
LARGE = 0.2  # share of the drives that are enlarged, to 720p at most


class Makers:
    """A method for each of the KINDS."""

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

    def clouds(self) -> Pair:
        """Clouds that do not move as the land does."""
        return far_clouds(self.chance)

    def birds(self) -> Pair:
        """Small things that do not move as the camera does."""
        return birds(self.chance)

    def fast(self) -> Pair:
        """Things that the network misses."""
        return fast_things(self.chance)

    def swing(self) -> Pair:
        """A camera that the network may lose."""
        return fast_camera(self.chance)

    def convoy(self) -> Pair:
        """Many things that move alike, and are no pan."""
        return convoy(self.chance)

    def swaying(self) -> Pair:
        """Real motion of a part of a pixel."""
        return swaying(self.chance)

    def speaker(self) -> Pair:
        """A webcam's picture."""
        return speaker(self.chance)

    def sprites(self) -> Pair:
        """A game."""
        return sprites(self.chance)

    def flat(self) -> Pair:
        """Things on one colour."""
        return cutouts.on_flat_ground(self.drives.rng)

    def flying(self) -> Pair:
        """Things that cross a large frame fast."""
        return cutouts.flying(self.drives.rng)

    def general(self) -> Pair:
        """One of the head's pairs."""
        pair, weight = self.sources.weighted()
        assert pair.flow12 is not None  # it is labelled
        weight = (weight * pair.known1).astype(np.float32)
        return Pair(pair.image1, pair.image2, pair.flow12, weight, np.zeros(weight.shape, np.uint8))


def scenes(stage: Stage, folder: Path, count: int) -> Iterator[Pair]:
    """So many pairs. Those that lie in the folder are read, and the others are put there."""
    folder.mkdir(parents=True, exist_ok=True)
    makers = None
    turn = [(kind, place) for kind, many in KINDS.items() for place in range(many)]
    for number in range(count):
        turns, (kind, place) = number // len(turn), turn[number % len(turn)]
        if not (file := folder / f"{kind}_{turns * KINDS[kind] + place:04d}.npz").exists():
            makers = makers or Makers(stage.model_copy(update={"seed": stage.seed * 10**5 + number}))
            make: Callable[[], Pair] = getattr(makers, kind)
            with (unfinished := file.with_suffix(".part")).open("wb") as out:
                np.savez(out, *map(np.ascontiguousarray, vars(make()).values()))
            unfinished.replace(file)
        with np.load(file) as stored:
            yield Pair(*stored.values())
