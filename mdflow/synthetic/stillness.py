"""Where nothing shows a motion there is none: still scenes, and things that move before a blank ground."""

from collections.abc import Callable
from dataclasses import replace

import numpy as np

from mdflow.synthetic.motion import PlaneMotion
from mdflow.synthetic.scene import Layer
from mdflow.synthetic.textures import SIZE

BLANK = 0.4  # the share of these scenes whose ground is blank; in the others nothing moves


def stands_still(layers: list[Layer]) -> list[Layer]:
    """The scene as a camera on a tripod sees it, with nothing moving: only noise and light differ between frames."""
    return [replace(layer, place=Held(layer.place), bend=None) for layer in layers]


def blank_ground(rng: np.random.Generator, layers: list[Layer]) -> list[Layer]:
    """The scene's things before one even colour, often black or white, which stands still."""
    shade = rng.choice([0.0, 255.0, rng.uniform(0, 255)])
    tint = rng.uniform(-20, 20, 3) * (rng.random() < 0.5)
    color = np.clip(shade + tint, 0, 255).astype(np.uint8)
    texture = np.empty((SIZE, SIZE, 4), np.uint8)
    texture[..., :3], texture[..., 3] = color, 255
    middle, nowhere = np.array([SIZE, SIZE]) / 2, np.zeros(2)
    return [Layer(texture, PlaneMotion(middle, middle, nowhere, nowhere), endless=True), *layers[1:]]


class Held:
    """A layer's place at time 0, for ever; picklable for loader workers."""

    def __init__(self, place: Callable[[float], np.ndarray]) -> None:
        self.place = place

    def __call__(self, time: float) -> np.ndarray:
        return self.place(0.0)
