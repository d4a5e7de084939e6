"""The vehicles of the sample drive. Each is a few cards, with the origin on the road below the middle of its rear."""

from collections.abc import Sequence
from itertools import pairwise

import cv2
import numpy as np
from cards import Card, card, noise, pyramid

Colour = tuple[int, int, int]
Points = Sequence[tuple[float, float]]
SCALE = 100  # pixels of a picture to the metre
TYRE, TRIM, GLASS, LAMP, PLATE = (20, 20, 23), (38, 39, 43), (40, 52, 62), (150, 24, 26), (215, 215, 205)


class Elevation:
    """A drawing of one side of a vehicle, in metres from its lower left corner."""

    def __init__(self, width: float, height: float, paint: Colour):
        self.height = height
        self.picture = np.full((round(height * SCALE), round(width * SCALE), 4), (*paint, 0), np.uint8)

    def shape(self, points: Points, colour: Colour, mirrored: bool = False) -> None:
        """Fill a polygon, and if `mirrored` also its twin on the other half."""
        pixels = np.rint([(x * SCALE, (self.height - y) * SCALE) for x, y in points]).astype(np.int32)
        cv2.fillPoly(self.picture, [pixels], (*colour, 255))
        if mirrored:
            pixels[:, 0] = self.picture.shape[1] - 1 - pixels[:, 0]
            cv2.fillPoly(self.picture, [pixels], (*colour, 255))

    def box(self, left: float, right: float, low: float, high: float, colour: Colour, mirrored: bool = False) -> None:
        """Fill a rectangle."""
        self.shape([(left, low), (right, low), (right, high), (left, high)], colour, mirrored)

    def wheel(self, x: float, radius: float) -> None:
        """A wheel in its arch. Its spokes turn too fast to be seen."""
        for share, colour in ((1.15, (10, 10, 12)), (1, TYRE), (0.62, (118, 120, 126)), (0.2, TRIM)):
            angles = np.linspace(0, 2 * np.pi, 24)
            self.shape([(x + share * radius * np.cos(a), radius * (1 + share * np.sin(a))) for a in angles], colour)

    def strip(self, low: float, high: float, light: float, sheen: float = 0) -> list[np.ndarray]:
        """The levels of the part between two heights: darker toward the road, and with a `sheen` of the sky."""
        picture = cv2.GaussianBlur(self.picture, (0, 0), 0.8).astype(np.float32)
        heights = np.linspace(self.height, 0, len(picture))[:, None]
        shade = np.interp(heights, (0, 0.45, 0.56, 0.62, 0.9, 1.5), (0.5, 0.72, 1, 0.82, 1, 1.05))
        shade = shade * (1 - 0.25 * np.linspace(-1, 1, picture.shape[1]) ** 6)
        shade = shade + noise(np.random.default_rng(0), picture.shape, (12, 60, 0.035))
        picture[..., :3] = picture[..., :3] * light * shade[..., None] * (1 - sheen) + sheen * np.array((175, 200, 230))
        return pyramid(picture[round((self.height - high) * SCALE) : round((self.height - low) * SCALE)])


def car(paint: Colour, height: float, boot: float, oncoming: bool = False) -> list[Card]:
    """A car whose rear window starts `boot` metres from its end."""
    width, length, waist, inset = 1.8, 4.4, 0.66 * height, 0.24
    profile = [(0, 0), (0, 0.58), (0.08, waist - 0.05), (boot, waist), (1.6 * boot + 0.25, height)]  # z and y
    roof = profile[-1][0]
    rear, side = Elevation(width, height, paint), Elevation(length, height, paint)
    rear.box(0.05, 0.3, 0, 0.4, TYRE, True)
    rear.shape([(0.06, 0.24), (0, 0.45), (0, waist), (inset, height - 0.05), (0.45, height), (0.9, height),
                (0.9, 0.24)], paint, True)  # fmt: skip
    rear.shape([(0.17, waist + 0.04), (0.33, height - 0.09), (0.9, height - 0.07), (0.9, waist + 0.04)], GLASS, True)
    rear.box(0.42, 0.64, waist + 0.05, waist + 0.2, (24, 29, 35), True)
    lamp = [(0.02, waist - 0.25), (0.02, waist - 0.08), (0.42, waist - 0.1), (0.48, waist - 0.22)]
    rear.shape(lamp, PLATE if oncoming else LAMP, True)
    rear.box(0.08, 1.72, 0.2, 0.36, TRIM)
    rear.box(0.1, 1.7, 0.56, 0.57, TRIM)
    rear.box(0.64, 1.16, 0.62, 0.74, PLATE)
    for x in np.arange(0.7, 1.1, 0.07):
        rear.box(x, x + 0.025, 0.65, 0.71, TRIM)
    side.shape([(0, 0.3), *profile[1:], (2.6, height), (3.4, waist), (4.25, waist - 0.15), (length, 0.5),
                (length, 0.22), (0.5, 0.2)], paint)  # fmt: skip
    side.shape([(boot + 0.4, waist + 0.02), (roof + 0.2, height - 0.08), (2.55, height - 0.08), (3.2, waist)], GLASS)
    side.box(2.05, 2.15, waist, height - 0.08, TRIM)
    side.box(2.09, 2.1, 0.25, waist, TRIM)
    side.box(0, 0.35, waist - 0.23, waist - 0.08, LAMP)
    for x in (0.85, 3.55):
        side.wheel(x, 0.32)
    cards = [
        card(rear.strip(low, high, 0.95, sheen), (-width / 2, high, far), (width, 0, 0), (0, low - high, near - far))
        for ((near, low), (far, high)), sheen in zip(pairwise(profile), (0, 0.03, 0.35, 0.14), strict=True)
    ]
    for sign, light in ((-1, 0.7), (1, 0.9)):
        x, lean, along = sign * width / 2, sign * inset, (0, 0, length)
        cards.append(card(side.strip(0, waist, light, 0.04), (x, waist, 0), along, (0, -waist, 0)))
        cards.append(
            card(side.strip(waist, height, light, 0.12), (x - lean, height, 0), along, (lean, waist - height, 0))
        )
    return cards


def lorry(paint: Colour, stripe: Colour) -> list[Card]:
    """A lorry with a box body."""
    width, length, height = 2.5, 10, 3.7
    rear, side = Elevation(width, height, paint), Elevation(length, height, paint)
    rear.box(0.05, 0.65, 0, 0.9, TYRE, True)
    rear.box(0.1, 2.4, 0.42, 1.05, TRIM)
    rear.box(0, width, 1.05, height, (130, 133, 138))
    rear.box(0.07, 1.23, 1.15, height - 0.08, paint, True)
    rear.box(0.07, 1.23, 2.3, 2.75, stripe, True)
    for x in (0.45, 0.95):
        rear.box(x, x + 0.03, 1.1, height - 0.05, (120, 122, 128), True)
    rear.box(0.12, 0.5, 0.78, 0.92, LAMP, True)
    rear.box(1, 1.5, 0.7, 0.83, PLATE)
    side.box(0.2, 9.8, 0.45, 1.05, TRIM)
    side.box(0, 8, 1.05, height, paint)
    side.shape([(0, 2.3), (0, 2.75), (4, 2.75), (8, 3.4), (8, 2.6), (4, 2.3)], stripe)
    for x in np.arange(1.0, 8):
        side.box(x, x + 0.02, 1.05, height, (165, 167, 170))
    side.shape([(8.2, 0.5), (8.2, 3), (9.7, 2.9), (length, 1.8), (length, 0.5)], stripe)
    side.box(8.9, 9.7, 1.9, 2.6, GLASS)
    for x in (1.6, 2.8, 8.8):
        side.wheel(x, 0.5)
    return [card(rear.strip(0, height, 0.92), (-width / 2, height, 0), (width, 0, 0), (0, -height, 0))] + [
        card(side.strip(0, height, light), (sign * width / 2, height, 0), (0, 0, length), (0, -height, 0))
        for sign, light in ((-1, 0.7), (1, 0.95))
    ]


def traffic() -> list[tuple[list[Card], float, float, float]]:
    """Each vehicle's cards, its offset from the middle of the camera's lane, its first z, and its speed in m/s."""
    white, silver, red, blue, black = (232, 233, 235), (165, 170, 178), (140, 28, 36), (44, 72, 128), (42, 44, 50)
    ahead = [
        (car(silver, 1.45, 0.5), 0.2, 34, 24.5),
        (car(red, 1.6, 0.15), -3.6, 7, 28.5),
        (car(white, 1.45, 0.5), -3.5, 48, 28),
        (car(blue, 1.45, 0.5), -3.7, -22, 29),
        (car(black, 1.65, 0.15), -7.1, -9, 32),
        (car(white, 1.6, 0.15), -7.2, -48, 33),
        (lorry(white, (30, 96, 70)), 0, 75, 23.5),
    ]
    paints = white, black, silver, red, white, blue, silver
    return [
        *ahead,
        *((car(paint, 1.5, 0.6, True), -13 - 3.6 * (n % 2), 70 + 75 * n, -27) for n, paint in enumerate(paints)),
    ]
