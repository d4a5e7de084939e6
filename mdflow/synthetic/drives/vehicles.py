"""Cars, vans and lorries as boxes of textured cards."""

from dataclasses import dataclass

import cv2
import numpy as np

from mdflow.synthetic.drives.chance import Chance, shaded, with_alpha
from mdflow.synthetic.drives.rendering import Card, Part, Vector

END, SIDE = (72, 80), (72, 176)  # the sizes of the textures
RED, HEADLAMP = (220.0, 30.0, 25.0), (255.0, 250.0, 225.0)


@dataclass(frozen=True)
class Body:
    """A vehicle's paint, and the share of its height that its windows take; a lorry has none."""

    paint: np.ndarray
    windows: float

    def panel(self, chance: Chance, size: tuple[int, int]) -> np.ndarray:
        """Paint (H,W,3) with creases, windows and reflections, above a dark underside."""
        shade = 1 + chance.uniform(0.02, 0.25) * chance.noise((size[0], 1), 5, 1) + np.zeros(size, np.float32)
        image, rows = shaded(self.paint, shade), round(self.windows * size[0])
        image[5:rows, size[1] // 8 : -size[1] // 8] = chance.colour(10, 90)
        image[-size[0] // 6 :] = chance.colour(5, 35)
        share = chance.scale(0.02, 0.6)
        return cv2.addWeighted(image, 1 - share, chance.photo(size), share, 0)

    def outline(self, size: tuple[int, int], slope: float) -> np.ndarray:
        """The opacity (H,W) of a panel that narrows by the share `slope` from the windows' lower edge to the roof."""
        down, across = np.linspace(0, 1, size[0])[:, None], np.abs(np.linspace(-1, 1, size[1]))
        half = 1 - slope * (1 - down / max(self.windows, 0.02)).clip(0) * (self.windows > 0) - 0.1 * (1 - down) ** 12
        return np.asarray(30 * (half - across) + 1)

    def end(self, chance: Chance, lamp: tuple[float, ...]) -> np.ndarray:
        """The back or the front."""
        image, row, wide = self.panel(chance, END), chance.count(30, 48), chance.count(6, 18)
        image[row : row + chance.count(4, 10), np.abs(np.arange(END[1]) - 39.5) > 38 - wide] = lamp
        image[row + 8 : row + 14, 30:50] = chance.colour(120, 240)
        return with_alpha(image, self.outline(END, chance.uniform(0.1, 0.3)))

    def side(self, chance: Chance) -> np.ndarray:
        """A side, with its wheels."""
        image = self.panel(chance, SIDE)
        image[:58, :: chance.count(35, 70)] *= 0.5
        for column in 32, 144:
            cv2.circle(image, (column, 58), 14, (15, 15, 15), -1)
            cv2.circle(image, (column, 58), 8, chance.colour(40, 170).tolist(), -1)
        return with_alpha(image, self.outline(SIDE, chance.uniform(0.1, 0.5)))


def vehicle(
    chance: Chance, foot: tuple[float, float, float], velocity: tuple[float, float], is_lit: bool
) -> list[Card]:
    """A vehicle whose nearer end stands with its middle at `foot`, perhaps with lamps that shine."""
    is_lorry = chance.odds(0.2)
    body = Body(chance.colour(15, 245, 0.4 if chance.odds(0.3) else 0.03), 0 if is_lorry else chance.uniform(0.3, 0.45))
    wide, high, long = (
        (2.4, chance.uniform(2.2, 3.8), chance.uniform(5, 12)) if is_lorry else (1.8, chance.uniform(1.3, 1.9), 4.3)
    )
    (x, y, z), lamp = foot, HEADLAMP if velocity[1] < 0 else RED
    down, across, along = (0, high, 0), (wide, 0, 0), (0, 0, long)
    inner = x - np.sign(x) * wide / 2
    panels: list[tuple[Vector, Vector, Vector, np.ndarray]]
    panels = [((inner, y - high, z), along, down, body.side(chance))] if abs(x) > wide / 2 else []
    # The middle of the body closes the gap between the narrowing end and side.
    depths = (0.3 * long, 0)[is_lorry:]
    panels += [((x - wide / 2, y - high, z + depth), across, down, body.end(chance, lamp)) for depth in depths]
    if abs(velocity[0]) > abs(velocity[1]):  # it crosses the road
        panels = [((x - long / 2, y - high, z), (long, 0, 0), down, body.side(chance))]
    cards = [Card(*panel, Part.VEHICLE, velocity) for panel in panels]
    return cards + [
        glow((x + side * 0.7, y - 0.75, z - 0.1), chance.uniform(0.4, 1.4), lamp, velocity)
        for side in (-1, 1)
        if is_lit
    ]


def glow(
    middle: tuple[float, float, float], size: float, colour: tuple[float, ...], velocity: tuple[float, float] = (0, 0)
) -> Card:
    """A lamp with its halo, so many metres wide."""
    radius = np.hypot(*np.meshgrid(*[np.linspace(-1, 1, 32, dtype=np.float32)] * 2))
    texture = with_alpha(
        np.array(colour, np.float32) + 200 * (1 - 4 * radius[..., None]).clip(0), 1.8 * (1 - radius).clip(0) ** 3
    )
    corner = middle[0] - size / 2, middle[1] - size / 2, middle[2]
    return Card(
        corner, (size, 0, 0), (0, size, 0), texture, Part.VEHICLE if any(velocity) else Part.SCENERY, velocity, True
    )
