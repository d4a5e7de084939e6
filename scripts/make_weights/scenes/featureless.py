"""Scenes that show little of their motion: cartoons, blank things and skies, haze and defocus."""

from dataclasses import dataclass, replace

import cv2
import numpy as np

from mdflow.data.datasets.synthetic import Synthetic
from mdflow.synthetic.hardness import plain_texture, stands_still
from mdflow.synthetic.motion import PlaneMotion
from mdflow.synthetic.scene import Layer
from mdflow.synthetic.scenery import Textures, choose, draw_outline, random_bend, random_direction, sway
from mdflow.synthetic.textures import SIZE, random_colors, star_polygon, to_uint8


@dataclass
class WithFeatureless(Synthetic):
    """The synthetic set, in which the share `featureless` of the moving scenes has one of these looks."""

    featureless: float = 0.0

    def moving_layers(self, sequence: int) -> list[Layer]:
        """The scene of a sequence in which something moves."""
        look = np.random.default_rng([self.seed, sequence, 7])
        if look.random() >= self.featureless:
            return super().moving_layers(sequence)
        layers, speed = self.scene(sequence, self.bank, self.bank)
        return featureless(look, layers, self.bank, self.size, speed)


def featureless(
    rng: np.random.Generator, layers: list[Layer], textures: Textures, size: tuple[int, int], speed: float
) -> list[Layer]:
    """The scene with up to two large figures in front, in one of the three looks."""
    layers = layers[: rng.integers(2, len(layers) + 2)]
    layers += [figure(rng, textures, size, speed) for _ in range(rng.integers(3))]
    return (cartoon, blank, hazy)[rng.integers(3)](rng, layers)


def figure(rng: np.random.Generator, textures: Textures, size: tuple[int, int], speed: float) -> Layer:
    """A thing near the camera, which often bends."""
    side, radius = SIZE * 3 // 4, min(size) * rng.uniform(0.2, 0.6)
    alpha = np.zeros((side, side), np.uint8)
    draw_outline(rng, alpha)
    bends = rng.random() < 0.6
    motion = PlaneMotion(
        center=rng.uniform(0.15, 0.85, 2) * size[::-1],
        anchor=np.array([side, side]) / 2,
        velocity=random_direction(rng) * speed * rng.gamma(2, 0.6),
        acceleration=np.zeros(2),
        angle=rng.uniform(0, 2 * np.pi),
        turn=float(np.clip(rng.normal(0, 0.4 * rng.random()) * speed / radius, -0.3, 0.3)),
        scale=2.4 * radius / side,
        zoom=float(np.clip(rng.normal(0, 0.2 * rng.random()) * speed / radius, -0.15, 0.15)),
    )
    bend = random_bend(rng, side, side, 0.6 * speed) if bends else None
    return Layer(np.dstack([choose(rng, textures)[:side, :side], alpha]), motion, bend, sway(rng))


def cartoon(rng: np.random.Generator, layers: list[Layer]) -> list[Layer]:
    """Flat colours, mostly with outlines, often before a ground that stands still."""
    ink, line = rng.uniform(0, 60, 3).tolist(), int(rng.choice([0, 2, 3, 4]))
    drawn = []
    for layer in layers:
        alpha = layer.texture[..., 3]
        colours = np.empty((*alpha.shape, 3), np.uint8)
        colours[:] = to_uint8(rng.uniform(30, 250, 3))
        for _ in range(rng.integers(4, 14) if layer.endless else rng.integers(4)):
            radius = min(alpha.shape) * np.exp(rng.uniform(np.log(0.03), np.log(0.3)))
            corners = star_polygon(rng, int(rng.choice([3, 4, 4, 24])), 0)
            points = [(rng.random(2) * alpha.shape[::-1] + radius * corners).astype(np.int32)]
            cv2.fillPoly(colours, points, rng.uniform(30, 250, 3).tolist(), cv2.LINE_AA)
            if line:
                cv2.polylines(colours, points, True, ink, line - 1, cv2.LINE_AA)
        if line:
            colours[cv2.erode(alpha, np.ones((2 * line - 1,) * 2, np.uint8)) < 128] = ink
        drawn.append(painted(layer, colours))
    ground = layers[0] if rng.random() < 0.25 else drawn[0]
    flat = isinstance(ground.place, PlaneMotion)
    return [*(stands_still([ground]) if flat and rng.random() < 0.5 else [ground]), *drawn[1:]]


def blank(rng: np.random.Generator, layers: list[Layer]) -> list[Layer]:
    """The sky and some of the things with next to no texture."""
    plain, changed = plain_texture(rng), []
    for layer in layers:
        if rng.random() < (0.6 if layer.endless else 0.45):
            paint = cv2.add(cv2.resize(plain, layer.texture.shape[1::-1]), np.append(rng.normal(0, 30, 3), 0))
            trace = 0.15 * rng.random() ** 2
            layer = painted(layer, cv2.addWeighted(colours_of(layer), trace, paint, 1 - trace, 0))
        changed.append(layer)
    return changed


def hazy(rng: np.random.Generator, layers: list[Layer]) -> list[Layer]:
    """The farther a layer, the more of it is lost in haze; and only some distance is in focus."""
    haze, density = random_colors(rng, 1)[0], rng.uniform(0.5, 2.8)
    focus, aperture, changed = rng.random(), 5 * rng.random(), []
    for layer, distance in zip(layers, np.linspace(1, 0.2, len(layers)), strict=True):
        clear = np.exp(-density * distance)
        colours = cv2.transform(colours_of(layer), np.column_stack([clear * np.eye(3), (1 - clear) * haze]))
        texture = np.dstack([colours, layer.texture[..., 3]])
        blur = 0.3 + aperture * abs(distance - focus)
        changed.append(replace(layer, texture=cv2.GaussianBlur(texture, (0, 0), blur)))
    return changed


def colours_of(layer: Layer) -> np.ndarray:
    """Its texture (h,w,3) without its shape."""
    return cv2.cvtColor(layer.texture, cv2.COLOR_RGBA2RGB)


def painted(layer: Layer, colours: np.ndarray) -> Layer:
    """The layer in other colours (h,w,3), with its shape and its motion."""
    return replace(layer, texture=np.dstack([colours, layer.texture[..., 3]]))
