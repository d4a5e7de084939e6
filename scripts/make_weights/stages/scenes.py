"""The pairs that the stages behind the network learn from. For each guess, some of them prove it wrong."""

from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import numpy as np

from mdflow.data.augment.small_objects import with_small_objects
from mdflow.data.datasets.synthetic import Synthetic
from mdflow.synthetic.drives.chance import Chance
from scripts.make_weights.scenes import cutouts, drives, kinds, worlds
from scripts.make_weights.scenes.blank_scenes import blank_scene, composed, drawn_size, ground, pan, recorded
from scripts.make_weights.scenes.dataset import Scenes
from scripts.make_weights.scenes.layers import layered_pair
from scripts.make_weights.scenes.noisy_pairs import with_grain
from scripts.make_weights.scenes.pair import Pair
from scripts.make_weights.scenes.plain_scenes import cells_in_noise, panelled_wall

# The kinds of pairs, and how many of each come in turn.
KINDS = {"objects": 14, "layers": 62, "blank": 14, "drive": 22, "waiting": 5, "clouds": 7, "speaker": 5, "birds": 4}
KINDS |= {"fast": 6, "convoy": 4, "swaying": 8, "upright": 7, "sprites": 9, "flat": 4, "flying": 1, "swing": 5}
KINDS |= {"noisy": 6, "dots": 8, "rain": 5, "flight": 9, "faint": 34, "world": 70, "grainy": 1, "cells": 1, "wall": 1}
LARGE = 0.2  # share of the drives that are enlarged, to 720p at most
OBJECT_WEIGHT = 5.0  # of the pixels of small objects


def drive(chance: Chance) -> Pair:
    """A rendered drive."""
    pair = drives.drive(chance)
    return pair.scaled((400_000, 900_000), chance.rng) if chance.odds(LARGE) else pair


def upright(chance: Chance) -> Pair:
    """A strip from near a drive's middle, as an upright phone records it."""
    pair = drives.drive(chance)
    height, width = pair.parts.shape
    kept = min(int(height * chance.uniform(0.45, 0.9)), width)
    left = int((width - kept) * chance.uniform(0.3, 0.7))
    return Pair(*(one[:, left : left + kept] for one in vars(pair).values())).scaled((120_000, 300_000), chance.rng)


def blank(chance: Chance) -> Pair:
    """A blank scene, or one of faint motion."""
    pair = blank_scene(chance)
    return pair.transposed() if chance.odds(0.1) else pair


def objects(chance: Chance) -> Pair:
    """Many small objects before a photograph that stands still, or that the camera pans over."""
    size = drawn_size(chance)
    scene = recorded(chance, composed([ground(chance.photo(size), pan(chance, size) * chance.odds(0.4))]), 0, 0)
    sample, covered = with_small_objects(scene.to_sample(), chance.count(8, 50), chance.rng)
    return recorded(chance, Pair.of(sample, 1 + (OBJECT_WEIGHT - 1) * covered), chance.uniform(0.3, 5), 0.4)


def flight(chance: Chance) -> Pair:
    """A camera that flies through a scene, by up to 250 pixels a frame."""
    scenes = Synthetic(1, (360, 640), (24, 250), chance.count(0, 2**31), camera=0.8, hard=0.3)
    scenes.bank = list(chance.bank)
    return Pair.of(scenes[0])


MAKERS: dict[str, Callable[[Chance], Pair]] = {
    **kinds.KINDS,
    "blank": blank,
    "drive": drive,
    "upright": upright,
    "objects": objects,
    "flight": flight,
    "world": partial(worlds.world, size=(360, 512)),
    "flying": lambda chance: cutouts.flying(chance.rng),
    "grainy": lambda chance: Pair.from_planes(with_grain(layered_pair(chance), chance.rng)),
    "cells": lambda chance: Pair.from_planes(cells_in_noise(chance.rng)),
    "wall": lambda chance: Pair.from_planes(panelled_wall(chance.rng)),
}


def list_kinds() -> list[tuple[str, int]]:
    """The order in which `scenes` repeats the KINDS: each pair's kind, and its place among those of that kind."""
    return [(kind, place) for kind, many in KINDS.items() for place in range(many)]


def scenes(source: Scenes, folder: Path) -> Iterator[Pair]:
    """As many pairs as `source` has, of its seed and textures. The folder keeps them for the next call."""
    folder.mkdir(parents=True, exist_ok=True)
    turn = list_kinds()
    for number in range(len(source)):
        turns, (kind, place) = number // len(turn), turn[number % len(turn)]
        if not (file := folder / f"{kind}_{turns * KINDS[kind] + place:04d}.npz").exists():
            pair = MAKERS[kind](source.chance_of(number))
            with (unfinished := file.with_suffix(".part")).open("wb") as out:
                np.savez(out, *map(np.ascontiguousarray, vars(pair).values()))
            unfinished.replace(file)
        with np.load(file) as stored:
            yield Pair(*stored.values())
