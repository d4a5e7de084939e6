"""What stands still in the sample drive: the road's surface, the rails, signs and trees, and the sky with its hills."""

import cv2
import numpy as np
from cards import Card, card, noise, pyramid, upright

LEFT, ACROSS, ALONG = -27.0, 0.02, 0.06  # metres: the ground picture's left edge, and the sides of its pixels
GROUND = 6144, 2048  # its pixels; it repeats after 369 m, which is farther than the camera travels
MARGIN = 4.0  # metres of grass at each of its sides, which are mirrored outward
SKY, SKY_FOCAL = (512, 2048), 1000  # the pixels of the sky's picture, whose lower edge is the horizon
HAZE = 186, 203, 220
END = 900  # metres of road with things beside it


def bend(z: np.ndarray | float) -> np.ndarray:
    """The x of the middle of the camera's lane. The road bends to the right, with a radius of 1.1 km or more."""
    return np.asarray(40 * (1 - np.cos(np.minimum(z, 330) / 210)) + 40 / 210 * np.maximum(np.subtract(z, 330), 0))


def asphalt(rng: np.random.Generator, offset: np.ndarray, z: np.ndarray) -> np.ndarray:
    """The gray levels of the road: grain, wheel tracks, patches, sealed cracks, stains and worn paint."""
    gray = 98 + noise(rng, GROUND, (1, 1, 4), (4, 8, 0.9), (25, 40, 0.7), (300, 9, 1.8), (250, 150, 2.2))
    gray += np.where((offset > 1.9) | (offset < -9.2), 9, 3.5 * np.cos(offset * 2 * np.pi / 1.8) - 2)
    for _ in range(14):
        row, column = rng.integers(GROUND[0]), rng.integers(900, 1500)
        gray[row : row + rng.integers(30, 200), column : column + rng.integers(40, 110)] += rng.uniform(-10, 6)
    for _ in range(45):
        steps = rng.normal((0, 4) if rng.random() < 0.6 else (7, 0), (2, 1), (rng.integers(8, 40), 2))
        start = rng.integers((900, 0), (1550, GROUND[0]))
        cv2.polylines(gray, [(start + steps.cumsum(0)).astype(np.int32)], False, rng.uniform(68, 85), 2)
    for _ in range(260):
        place, radii = rng.integers((900, 0), (1600, GROUND[0])), rng.integers((1, 1), (6, 4))
        cv2.ellipse(gray, place.tolist(), radii.tolist(), 0, 0, 360, rng.uniform(70, 135), -1)
    solid = sum(abs(offset - line) < 0.09 for line in (1.85, -9, -11.2, -18.4)) > 0
    dashed = sum(abs(offset - line) < 0.07 for line in (-1.8, -5.4, -14.8)) > 0
    paint = solid | (dashed & (z % 12 < 3.5))
    return np.where(paint, 218 + noise(rng, GROUND, (2, 2, 9), (40, 20, 7)), gray)


def ground(rng: np.random.Generator, trees: list[Card]) -> list[np.ndarray]:
    """The ground from above, straightened. Each level halves the width and quarters the length, as distance does."""
    offset = (LEFT + ACROSS * np.arange(GROUND[1])).astype(np.float32)
    road = asphalt(rng, offset, ALONG * np.arange(GROUND[0])[:, None])
    dry = (0.5 + noise(rng, GROUND, (120, 90, 0.22), (14, 25, 0.16))).clip(0, 1)
    tufts = 1 + noise(rng, GROUND, (2, 2, 0.1), (7, 7, 0.08))
    ragged = offset + noise(rng, GROUND, (8, 30, 0.05))
    paved, gravel = (ragged > -19.2) & (ragged < 4.3), (ragged > 0) & (ragged < 4.9)
    paved &= abs(ragged + 10.1) > 0.7
    shade = np.zeros((GROUND[0] // 4, GROUND[1] // 8), np.float32)
    for tree in trees:
        (width, _, x), (_, _, height), (_, _, z) = tree.axes[:3]
        middle = (x + width / 2 - bend(z) - 0.35 * height - LEFT) / ACROSS / 8, (z + 0.3 * height) / ALONG / 4
        radii = abs(width) * 0.4 / ACROSS / 8, abs(width) * 0.35 / ALONG / 4
        cv2.ellipse(shade, [int(one) for one in middle], [int(one) for one in radii], 0, 0, 360, 1, -1)
    shade = (4 * (cv2.GaussianBlur(shade, (0, 0), 4) + noise(rng, shade.shape, (2, 2, 0.13))) - 1.6).clip(0, 1)
    shade = cv2.resize(shade, GROUND[::-1])
    picture = np.full((*GROUND, 4), 255, np.uint8)
    for channel, (green, straw, stone, tint, shadow) in enumerate(
        ((92, 170, 150, 0.99, 0.5), (106, 154, 143, 0.99, 0.46), (62, 112, 130, 1.05, 0.36))
    ):
        verge = tufts * np.where(gravel, stone, green + (straw - green) * dry)
        picture[..., channel] = (np.where(paved, tint * road, verge) * (1 - shadow * shade)).clip(0, 255)
    levels: list[np.ndarray] = [picture]
    for _ in range(5):
        levels.append(cv2.resize(levels[-1], None, fx=0.5, fy=0.25, interpolation=cv2.INTER_AREA))
    return levels


def sky(rng: np.random.Generator) -> np.ndarray:
    """Blue with thin clouds, and two ridges of hills."""
    up = np.arange(SKY[0], 0, -1)[:, None]
    blues = zip(HAZE, (146, 184, 220), (92, 143, 202), strict=True)
    picture = np.dstack([np.interp(up, (20, 140, 420), blue) for blue in blues])
    clouds = noise(rng, SKY, (60, 260, 0.4), (24, 90, 0.22), (10, 30, 0.11), (4, 10, 0.05))
    picture = picture + (clouds - 0.2).clip(0, 0.85)[..., None] * ((236, 238, 242) - picture)
    for height, colour in ((46, (132, 154, 178)), (24, (98, 122, 132))):
        ridge = height + noise(rng, (1, SKY[1]), (1, 260, 11), (1, 60, 3), (1, 9, 0.7))
        slopes = colour + noise(rng, SKY, (9, 22, 3), (3, 5, 2))[..., None]
        picture += (ridge - up).clip(0, 1)[..., None] * (slopes - picture)
    return np.dstack([picture, np.full(SKY, 255)]).clip(0, 255).astype(np.uint8)


def tree_picture(rng: np.random.Generator, trunk: float) -> list[np.ndarray]:
    """Clumps of leaves, lit from the upper right. `trunk` is the share of the height below the crown."""
    green = np.array((72, 86, 50)) * rng.uniform(0.8, 1.15) + rng.uniform(-1, 1) * np.array((10, 3, -2))
    picture = np.full((384, 384, 4), (*(0.6 * green), 0), np.uint8)
    middle, radii = np.array((192, 200 * (1 - trunk) + 25)), np.array((150, 165 * (1 - trunk)))
    cv2.line(picture, (192, 384), (195, 200), (58, 50, 42, 255), 11)
    for _ in range(75):
        angle, reach, size = rng.uniform(0, 2 * np.pi), rng.random() ** 0.45, rng.uniform(12, 30)
        outward = reach * np.array((np.cos(angle), np.sin(angle)))
        clump, light = middle + outward * radii, rng.normal(0.85, 0.13) + outward @ (0.1, -0.18)
        cv2.line(picture, (194, int(middle[1] + 60)), clump.astype(int).tolist(), (46, 44, 34, 255), 1)
        for leaf in rng.normal(0, 0.5, (150, 2)).clip(-1.2, 1.2):
            colour = green * max(0.25, light + leaf @ (0.15, -0.36) + rng.normal(0, 0.12))
            cv2.circle(picture, (clump + size * leaf).astype(int).tolist(), int(rng.integers(1, 4)), (*colour, 255), -1)
    return pyramid(picture)


def trees(rng: np.random.Generator) -> list[Card]:
    """Trees and bushes on both sides, in groups with gaps between them, the nearest first."""
    tall, low = ([tree_picture(rng, trunk) for _ in range(6)] for trunk in (0.15, -0.05))
    cards, z = [], 5.0
    while z < END:
        z += rng.uniform(0.4, 2) * max(1, (z - 220) / 45)
        side, bush = rng.choice((-1, 1)), rng.random() < 0.45
        offset = (11 if side > 0 else -25) + side * rng.exponential(4 if bush else 12) + side * 3 * (not bush)
        height = rng.uniform(1.8, 4) if bush else rng.uniform(6, 12) * (1 + 0.3 * np.sin(z / 27 + side))
        width = height * (rng.uniform(1.3, 2) if bush else rng.uniform(0.7, 1.1)) * rng.choice((-1, 1))
        cards.append(upright((low if bush else tall)[rng.integers(6)], float(bend(z)) + offset, z, width, height))
    return cards


def furniture(rng: np.random.Generator) -> list[Card]:
    """A guard rail on each side of the carriageway, marker posts, lamp posts and two signs."""

    def bands(*grays: int) -> np.ndarray:
        return np.repeat(np.array([[(gray, gray + 2, gray + 5, 255)] * 16 for gray in grays], np.float32), 4, 0)

    steel, marker = pyramid(bands(92, 58, 74, 84, 80, 70)), pyramid(bands(225, 35, 225, 220, 215, 190))
    cards = []
    for offset in (5.2, -10.1):
        z = 0.0
        while z < END:
            step = 4 if z < 330 else 40
            beam = bands(190, 168, 98, 128, 178, 150, 84)
            beam[..., :3] *= 1 + noise(rng, beam.shape, (9, 3, 0.035))[..., None]
            x, ahead = float(bend(z)) + offset, float(bend(z + step) - bend(z))
            cards.append(card(pyramid(beam), (x, 0.75, z), (ahead, 0, step), (0, -0.32, 0)))
            cards.append(upright(steel, x + 0.08 * np.sign(offset), z, 0.13, 0.72))
            z += step
    cards += [upright(marker, float(bend(z)) + 5.7, z, 0.13, 1.15) for z in range(20, 500, 50)]
    for z in range(38, END, 55):
        cards.append(upright(steel, x := float(bend(z)) - 10.3, z, 0.2, 10))
        cards.append(card(steel, (x - 1.6, 10.1, z), (3.2, 0, 0), (0, -0.16, 0)))
    for z, lines in ((112, ("Ashby  12", "Norton 31")), (262, ("Exit 14", "Ashby"))):
        board = np.full((128, 192, 4), (28, 74, 150, 255), np.uint8)
        cv2.rectangle(board, (4, 4), (187, 123), (235, 235, 235, 255), 2)
        for row, line in enumerate(lines):
            cv2.putText(board, line, (16, 52 + 46 * row), cv2.FONT_HERSHEY_SIMPLEX, 1, (235, 235, 235, 255), 2)
        x = float(bend(z)) + 6.2
        cards.append(card(pyramid(board), (x, 4.2, z), (3.3, 0, 0), (0, -2.2, 0)))
        cards += [upright(steel, x + post, z + 0.1, 0.12, 4) for post in (0.6, 2.7)]
    return cards
