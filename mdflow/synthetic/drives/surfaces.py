"""Textures (H,W,4) of what runs along a road and of what stands beside it.

A texture that runs along the road repeats from its last column to its first. Its rows go across the road, or from the
top of a wall to its foot.
"""

import cv2
import numpy as np

from mdflow.synthetic.drives.chance import Chance, shaded, with_alpha

LONG = 640  # columns of a texture that runs along the road
ACROSS = 0.035  # metres a row of the road's texture
WHITE, YELLOW = np.array([1, 1, 1], np.float32), np.array([1, 0.75, 0.25], np.float32)
GREEN, STRAW = np.array([0.85, 1, 0.5], np.float32), np.array([1.3, 1.1, 0.75], np.float32)


def asphalt(chance: Chance, width: float, lines: list[float], period: float, is_blank: bool) -> np.ndarray:
    """A road so many metres wide with `lines` at these metres from its left edge. It repeats after `period` metres.

    One that `is_blank` shows its motion by little more than its dashes, as most roads do in a dashcam's video.
    """
    size = round(width / ACROSS), LONG
    grain = chance.scale(0.001, 0.02) if is_blank else chance.scale(0.01, 0.2)
    shade = 1 + grain * chance.clouds(size, chance.uniform(1, 3), chance.uniform(1, 4))
    shade += (
        chance.scale(0.3, 2) * min(grain, 0.04) * chance.noise(size, chance.uniform(8, 40), chance.uniform(60, 400))
    )
    shade += chance.scale(0.01, 0.12) * chance.clouds((size[0], 1), chance.uniform(2, 8), 1)  # the tracks of wheels
    for _ in range(chance.count(1, 25) * chance.odds(0.1 if is_blank else 0.5)):  # cracks, seams and patches
        start = np.array([chance.count(0, LONG), chance.count(0, size[0])])
        path = start + np.cumsum(chance.rng.normal(0, chance.scale(1, 25), (4, 2)), 0)
        cv2.polylines(shade, [path.astype(np.int32)], False, chance.uniform(0.55, 1.3), round(chance.scale(1, 7)))
    road = shaded(chance.colour(45, 170), shade)
    if not is_blank and chance.odds(0.15):
        road = cv2.addWeighted(road, 0.75, chance.photo(size), 0.25, 0)
    if chance.odds(0.97 if is_blank else 0.8):
        paint_lines(chance, road, lines, period)
    if chance.odds(0.2 if is_blank else 0.5):  # the shadows of trees, or of a barrier that runs along the road
        grains = chance.uniform(3, 25), LONG if is_blank else chance.uniform(2, 20)
        shadows = chance.clouds(size, *grains) - chance.uniform(-0.3, 1.3)
        shadows += chance.sign() * np.linspace(-1, 1, size[0], dtype=np.float32)[:, None]
        road *= shaded(WHITE, 1 - chance.uniform(0.25, 0.75) * (chance.scale(1, 8) * shadows).clip(0, 1))
    return with_alpha(road)


def paint_lines(chance: Chance, road: np.ndarray, lines: list[float], period: float) -> None:
    """Add whole, dashed, dotted and double lines to a road's texture, and now and then arrows or a crossing."""
    bright = chance.uniform(max(float(road[0, 0, 1]), 130), 260)
    dashes, thick = max(round(period / chance.uniform(6, 15)), 1), chance.count(3, 5)
    for number, metres in enumerate(lines):
        is_outer, row = number in (0, len(lines) - 1), round(metres / ACROSS)
        share = (
            1 if chance.odds(0.75 if is_outer else 0.25) else chance.uniform(0.2, 0.5) if chance.odds(0.85) else 0.02
        )
        painted = (np.arange(LONG) * dashes / LONG + chance.uniform(0, 1)) % 1 < share
        colour = bright * (YELLOW if chance.odds(0.2) else WHITE)
        for top in (row, row + 2 * thick)[: chance.odds(0.92) * (1 + chance.odds(0.15))]:
            road[max(top, 0) : top + thick, painted] = colour
    if chance.odds(0.12):
        column, long, every = chance.count(0, LONG), chance.count(4, 60), chance.count(20, 110)
        road[np.arange(len(road)) % every < chance.count(6, 20), column : column + long] = bright


def greenery(chance: Chance, size: tuple[int, int], grain: float) -> np.ndarray:
    """Leaves, grass or earth (H,W,3)."""
    straw = chance.uniform(0, 1) ** 2
    colour = chance.colour(25, 90 + 70 * straw, 0.1) * (GREEN + straw * (STRAW - GREEN))
    image = shaded(colour, 1 + chance.scale(0.04, 0.5) * chance.clouds(size, grain, grain))
    share = chance.uniform(0, 0.7) * chance.odds(0.4)
    return cv2.addWeighted(image, 1 - share, chance.photo(size), share, 0) if share else image


def verge(chance: Chance, is_paved: bool) -> np.ndarray:
    """Grass, earth or a pavement, whose first row touches the road."""
    size = 160, LONG
    if is_paved:
        shade = 1 + chance.scale(0.02, 0.2) * chance.clouds(size, 2, 2)
        shade[:, :: chance.count(8, 40)] *= chance.uniform(0.6, 1)
        image = shaded(chance.colour(70, 200), shade)
    else:
        image = greenery(chance, size, chance.uniform(1, 4))
    image[: chance.count(0, 5)] = chance.colour(50, 200)
    return with_alpha(image)


def forest(chance: Chance) -> np.ndarray:
    """A row of trees or bushes, with ragged tops and gaps."""
    size = 160, LONG
    tops = chance.uniform(0.25, 0.5) + chance.uniform(0.05, 0.25) * chance.clouds((1, LONG), 1, chance.uniform(3, 25))
    inside = np.linspace(0, 1, size[0], dtype=np.float32)[:, None] - tops.clip(0.15, 1.2)
    alpha = 25 * (inside + chance.uniform(0.01, 0.08) * chance.clouds(size, 2, 2))
    return with_alpha(greenery(chance, size, chance.uniform(1, 3)), alpha)


def facade(chance: Chance, size: tuple[int, int]) -> np.ndarray:
    """A house's wall (H,W,3) with rows of windows."""
    share = chance.uniform(0, 1)
    wall = share * chance.photo(size) + (1 - share) * chance.colour(50, 240, 0.12)
    if chance.odds(0.8):
        rows, columns = (np.arange(side) / chance.uniform(14, 45) % 1 < chance.uniform(0.3, 0.7) for side in size)
        wall[np.ix_(rows, columns)] *= chance.uniform(0.15, 0.6)
    return np.asarray(wall * chance.uniform(0.35, 1.1), np.float32)


def houses(chance: Chance) -> np.ndarray:
    """A row of houses of several heights."""
    height, edges = 224, np.unique([0, LONG, *chance.rng.integers(LONG, size=chance.count(2, 5))])
    widths = np.diff(edges).tolist()
    roofs = np.repeat([chance.uniform(0.02, 0.7) if chance.odds(0.85) else 1 for _ in widths], widths)
    image = np.hstack([facade(chance, (height, width)) for width in widths])
    return with_alpha(image, np.arange(height)[:, None] > height * roofs)


def barrier(chance: Chance) -> np.ndarray:
    """A guard rail on posts, a fence or a concrete wall."""
    size = 32, LONG
    shade = 1 + chance.scale(0.01, 0.2) * chance.clouds(size, 2, 3) + 0.2 * chance.noise((32, 1), 3, 1)
    posts = np.arange(LONG) % chance.rng.choice([8, 16, 32, 64]) < 2
    shade[:, posts] *= chance.uniform(0.5, 1)
    alpha = np.ones(size, np.float32)
    if chance.odds(0.6):
        alpha[chance.count(4, 16) : chance.count(22, 32), ~posts] = 0
    alpha[0] = 0
    return with_alpha(shaded(chance.colour(60, 200, chance.scale(0.02, 0.3)), shade), alpha)


def tunnel_wall(chance: Chance) -> np.ndarray:
    """Concrete or tiles with bands and a row of lamps."""
    size = 96, LONG
    shade = 1 + chance.scale(0.01, 0.15) * chance.clouds(size, 2, 3) + 0.25 * chance.noise((96, 1), 12, 1)
    shade[:, :: chance.count(20, 90)] *= chance.uniform(0.6, 1)
    image, row = shaded(chance.colour(40, 200, 0.2), shade), chance.count(0, 40)
    image[row : row + 3, np.arange(LONG) % chance.rng.choice([32, 64, 128]) < chance.count(0, 20)] = 255
    return with_alpha(image)


def tree(chance: Chance) -> np.ndarray:
    """A crown on a trunk."""
    size = 128, 96
    down, across = np.linspace(-1, 1.6, 128, dtype=np.float32)[:, None], np.linspace(-1.3, 1.3, 96, dtype=np.float32)
    crown = chance.uniform(0.5, 0.9) - down**2 - across**2 + chance.uniform(0.1, 0.4) * chance.clouds(size, 2, 2)
    trunk = (np.abs(across) < chance.uniform(0.03, 0.1)) & (down > 0)
    return with_alpha(greenery(chance, size, 1.5), np.maximum(8 * crown, trunk))


def signpost(chance: Chance) -> np.ndarray:
    """A sign or a lamp on a pole."""
    image, alpha = np.tile(chance.colour(20, 190), (96, 32, 1)), np.zeros((96, 32), np.float32)
    rows = chance.count(2, 34)
    alpha[:, 15 : chance.count(16, 18)] = alpha[:rows, chance.count(0, 12) :] = 1
    image[:rows] = 0.5 * (chance.photo((rows, 32)) + chance.colour(60, 220, 0.5))
    return with_alpha(image, alpha)


def sky(chance: Chance, size: tuple[int, int], horizon: float) -> np.ndarray:
    """Blue, gray or blinding sky (H,W,3) over far hills or a skyline, which stand on the row `horizon`."""
    above = (horizon - np.arange(size[0], dtype=np.float32)[:, None]) / size[0]
    blue = chance.uniform(0, 0.85) * chance.odds(0.65) * (0.4 + 1.5 * above.clip(0, 0.5))
    column = chance.colour(110, 280) * (1 - blue[..., None] * np.array([1, 0.6, 0], np.float32))
    image = cv2.resize(column.astype(np.float32), size[::-1], interpolation=cv2.INTER_NEAREST)
    if chance.odds(0.5):
        clouds = chance.clouds(size, chance.uniform(3, 12), chance.uniform(10, 30)) - chance.uniform(-1, 1)
        image += shaded(chance.sign() * chance.colour(5, 40), clouds.clip(0, 2))
    outline = chance.clouds((1, size[1]), 1, chance.uniform(4, 40))
    outline = outline.round() if chance.odds(0.25) else outline
    is_land = above < chance.scale(0.005, 0.1) * (1 + 0.6 * outline)
    haze = chance.uniform(0, 0.6)
    land = (1 - haze) * greenery(chance, size, 2) + haze * column.mean()
    cv2.copyTo(land.astype(np.float32), is_land.view(np.uint8), image)
    return cv2.convertScaleAbs(np.maximum(image, 0))
