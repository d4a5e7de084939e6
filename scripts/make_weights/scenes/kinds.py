"""The kinds of rendered pairs by name. Each is a function of a random generator and a bank of textures."""

from collections.abc import Callable

import numpy as np

from mdflow.synthetic.drives.chance import Chance
from mdflow.synthetic.drives.dashcam import Drive
from scripts.make_weights.scenes import blank_scenes
from scripts.make_weights.scenes.additions import ADDED
from scripts.make_weights.scenes.cutouts import on_flat_ground
from scripts.make_weights.scenes.drives import drive
from scripts.make_weights.scenes.layers import layered_pair
from scripts.make_weights.scenes.missed_objects import with_intruder
from scripts.make_weights.scenes.noisy_pairs import dots_in_eddies
from scripts.make_weights.scenes.pair import Pair
from scripts.make_weights.scenes.worlds import world

INTRUDED = 0.3  # the share of the scenes of layers with one to three intruders


def layers(chance: Chance) -> Pair:
    """A scene of layers; some are bent, or get a fence, subtitles or fast things in front."""
    pair = layered_pair(chance)
    for add, share in ADDED:
        pair = add(pair, chance.rng) if chance.odds(share) else pair
    for _ in range(chance.count(1, 3) if chance.odds(INTRUDED) else 0):
        pair = with_intruder(pair, chance.photo(pair[3].shape).astype(np.uint8), chance.rng)
    return Pair.from_planes(pair)


def waiting(chance: Chance) -> Pair:
    """A dashcam before which others cross."""
    return blank_scenes.waiting_car(chance, Drive(chance.rng, chance.bank, (360, 640)).images[0])


def rain(chance: Chance) -> Pair:
    """A scene behind streaks, none of which is in both frames."""
    return blank_scenes.with_streaks(chance, (layers, world, blank_scenes.noisy_motion)[chance.count(0, 2)](chance))


KINDS: dict[str, Callable[[Chance], Pair]] = {
    "drive": drive,
    "world": world,
    "layers": layers,
    "blank": blank_scenes.blank_scene,
    "rain": rain,
    "faint": blank_scenes.faint_scene,
    "noisy": blank_scenes.noisy_motion,
    "clouds": blank_scenes.far_clouds,
    "swaying": blank_scenes.swaying,
    "dots": lambda chance: Pair.from_planes(dots_in_eddies(chance.rng)),
    "waiting": waiting,
    "speaker": blank_scenes.speaker,
    "fast": blank_scenes.fast_things,
    "convoy": blank_scenes.convoy,
    "sprites": blank_scenes.sprites,
    "flat": lambda chance: on_flat_ground(chance.rng),
    "birds": blank_scenes.birds,
    "swing": blank_scenes.fast_camera,
}
