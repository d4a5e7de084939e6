"""What lies between a dashcam and the scene: the car's own parts, reflections, rain, printed text and bars."""

import cv2
import numpy as np

from mdflow.synthetic.drives.chance import Chance, shaded

LETTERS = list("0123456789012345 :/.-kmhNEWGPSCAM")


class Windscreen:
    """The same for all frames of a size (H,W) whose horizon lies in a row. A `bare` camera has none of it.

    `fixed` (H,W) marks the pixels that do not show the scene.
    """

    def __init__(self, chance: Chance, size: tuple[int, int], horizon: float, bare: bool) -> None:
        self.chance, self.size, self.below = chance, size, size[0] - horizon
        self.y, self.x = np.arange(size[0], dtype=np.float32)[:, None], np.linspace(-1, 1, size[1], dtype=np.float32)
        self.car, self.printed = np.zeros(size, np.float32), np.zeros(size, np.uint8)
        self.paint, self.veil = np.zeros((*size, 3), np.float32), np.zeros((*size, 3), np.float32)
        self.gloss, self.drops, self.ink = (
            0.0,
            np.zeros(size, np.float32),
            chance.colour(190, 255, 0.3 * chance.odds(0.3)),
        )
        self.bars = np.zeros(size, bool)
        self.wiper = (
            (chance.uniform(0.2, 2.9), chance.sign() * chance.uniform(0.05, 0.25))
            if chance.odds(0.03) and not bare
            else None
        )
        steps = (
            (self.add_car, 0.55),
            (self.add_reflections, 0.4),
            (self.add_mirrored_dashboard, 0.3),
            (self.add_dirt, 0.65),
            (self.add_drops, 0.12),
            (self.add_text, 0.35),
            (self.add_bars, 0.12),
        )
        for add, share in steps:
            if not bare and chance.odds(share):
                add()
        self.fixed = (self.car > 0.5) | (self.printed > 127) | self.bars

    def add_car(self) -> None:
        """A bonnet or a dashboard, and now and then a pillar, a mirror or a holder."""
        chance, (height, width) = self.chance, self.size
        share = chance.uniform(0.04, 0.35) if chance.odds(0.7) else chance.uniform(0.3, 0.7)
        arch = (
            1
            - chance.uniform(-0.2, 0.9) * (self.x - chance.uniform(-0.4, 0.4)) ** 2
            + chance.uniform(-0.15, 0.15) * self.x
        )
        depth = (
            self.y
            - height
            + share * self.below * (arch + chance.scale(0.01, 0.1) * chance.odds(0.3) * chance.noise((1, width), 1, 90))
        )
        self.car = (0.5 + depth / chance.scale(1, 6)).clip(0, 1)
        for _ in range(chance.count(1, 3) * chance.odds(0.3)):
            middle = (
                (chance.count(0, 1) * width, chance.count(0, height))
                if chance.odds(0.7)
                else (chance.count(0, width), 0)
            )
            axes = round(chance.uniform(0.04, 0.2) * width), round(chance.uniform(0.05, 0.5) * height)
            cv2.ellipse(self.car, middle, axes, chance.uniform(-40, 40), 0, 360, 1, -1)
        bands = chance.noise((1, 64), 1, chance.uniform(1, 8))[0][(depth / 3).clip(0, 63).astype(int)]
        shade = 1 + chance.scale(0.02, 0.4) * bands + chance.scale(0.02, 0.3) * chance.noise(self.size, 40, 150)
        colour = chance.colour(5, 70, 0.15) if chance.odds(0.6) else chance.colour(60, 230, chance.scale(0.02, 0.3))
        things = cv2.blur(chance.photo(self.size), (chance.count(1, 25), chance.count(1, 5)))
        share = chance.scale(0.02, 0.5)
        self.paint[:] = cv2.addWeighted(shaded(colour, shade), 1 - share, things, share, 0)
        self.gloss = chance.uniform(0.05, 0.4) * chance.odds(0.4)

    def add_reflections(self) -> None:
        """What lies about in the car, mirrored anywhere in the glass."""
        chance, (height, width) = self.chance, self.size
        strength, shapes = chance.scale(8, 90), np.zeros(self.size, np.float32)
        for _ in range(chance.count(1, 7)):
            middle = chance.count(0, width), round(height - self.below * chance.uniform(-0.5, 1.4))
            axes = round(chance.scale(0.03, 0.7) * width), round(chance.scale(0.02, 0.4) * height)
            thickness = chance.count(2, 18) if chance.odds(0.5) else -1
            cv2.ellipse(shapes, middle, axes, chance.uniform(-15, 15), 0, 360, chance.uniform(0, 1), thickness)
        self.veil += shaded(strength * chance.colour(1, 1), cv2.GaussianBlur(shapes, (0, 0), chance.scale(0.6, 4)))
        if chance.odds(0.6):
            self.veil += cv2.blur(chance.photo(self.size), (chance.count(2, 9),) * 2) * (
                strength * chance.uniform(0.2, 1) / 255
            )

    def add_mirrored_dashboard(self) -> None:
        """A sunlit dashboard's edges and vents, mirrored over the road. They look much like a bonnet."""
        chance, (height, width) = self.chance, self.size
        bend = chance.uniform(-1, 0.6) * (self.x - chance.uniform(-0.4, 0.4)) ** 2 + chance.uniform(-0.1, 0.1) * self.x
        depth = (self.y - height) / self.below + bend + chance.uniform(0.6, 1.4)  # 0 at its upper edge
        edges = np.sort(chance.rng.uniform(0, 1.2, chance.count(2, 9)))
        shades = np.append(0, chance.rng.uniform(0, 1, len(edges)) ** 1.5).astype(np.float32)
        bands = shades[np.searchsorted(edges - edges[0], depth)]
        for _ in range(chance.count(0, 6)):
            middle = chance.count(0, width), round(height - self.below * chance.uniform(0.2, 1.1))
            sides = chance.scale(0.03, 0.35) * width, chance.scale(0.03, 0.4) * self.below
            corners = cv2.boxPoints((middle, sides, chance.rng.normal(0, 12))).astype(np.int32)
            cv2.fillConvexPoly(bands, corners, chance.uniform(0, 1.2))
        bands *= (1 + chance.uniform(0.1, 0.5) * chance.clouds(self.size, 15, 50)).clip(0)
        self.veil += shaded(chance.colour(15, 100), cv2.GaussianBlur(bands, (0, 0), chance.scale(0.6, 3)))

    def add_dirt(self) -> None:
        """A faint pattern that stays, as dust does, or the texture that a codec has copied for many frames."""
        chance = self.chance
        pattern = chance.clouds(self.size, chance.scale(1, 8), chance.scale(1, 12))
        self.veil += shaded(chance.colour(1, 1) * chance.scale(0.4, 4), pattern)

    def add_drops(self) -> None:
        """Raindrops, which blur the scene behind them and have a bright rim."""
        chance, (height, width) = self.chance, self.size
        for _ in range(round(chance.scale(5, 150))):
            cv2.circle(
                self.drops,
                (chance.count(0, width), chance.count(0, height)),
                round(chance.scale(2, 12)),
                chance.uniform(0.3, 1),
                -1,
            )
        self.drops[:] = cv2.GaussianBlur(self.drops, (0, 0), chance.scale(0.7, 3))
        self.veil += shaded(chance.colour(0, 25), cv2.Sobel(self.drops, -1, 0, 1))

    def add_text(self) -> None:
        """Lines such as a clock's, mostly near the lower edge."""
        chance, (height, width) = self.chance, self.size
        for _ in range(chance.count(1, 2)):
            text = "".join(chance.rng.choice(LETTERS, chance.count(6, 60)))
            start = (
                round(chance.scale(3, 0.7 * width + 3)),
                height - chance.count(3, 24) if chance.odds(0.8) else chance.count(12, 30),
            )
            cv2.putText(
                self.printed,
                text,
                start,
                chance.count(0, 4),
                chance.scale(0.3, 0.9),
                255,
                chance.count(1, 2),
                cv2.LINE_AA,
            )

    def add_bars(self) -> None:
        """Black bars at the sides, or above and below."""
        if self.chance.odds(0.5):
            self.bars |= np.abs(self.x) > self.chance.uniform(0.65, 0.97)
        else:
            self.bars |= np.abs(self.y - self.size[0] / 2) > self.size[0] / 2 - self.chance.uniform(0.05, 0.45) * min(
                self.below, self.size[0] - self.below
            )

    def wiped(self, time: int) -> np.ndarray:
        """The mask (H,W) of the wiper in a frame."""
        (height, width), mask = self.size, np.zeros(self.size, np.uint8)
        if self.wiper:
            angle, pivot = self.wiper[0] + time * self.wiper[1], np.array([width // 2, height + height // 6])
            tip = pivot + 1.2 * height * np.array([np.cos(angle), -np.sin(angle)])
            cv2.line(mask, pivot.tolist(), tip.astype(int).tolist(), 1, max(height // 30, 1))
        return mask > 0

    def before(self, scene: np.ndarray, time: int, daylight: float) -> np.ndarray:
        """The light (H,W,3) float32 that reaches the lens from a scene."""
        if self.drops.any():
            scene = cv2.blendLinear(cv2.blur(scene, (13, 13)), scene, self.drops, 1 - self.drops)
        if self.wiper:
            scene[self.wiped(time)] = 15
        if self.car.any():
            paint = self.paint * max(daylight, 0.15)
            if self.gloss:  # a bonnet mirrors what passes above it
                paint += self.gloss * cv2.blur(scene[::-1], (9, 5))
            scene = cv2.blendLinear(paint, scene, self.car, 1 - self.car)
        return np.asarray(cv2.scaleAdd(self.veil, max(daylight, 0.3), scene))

    def print_on(self, frame: np.ndarray) -> np.ndarray:
        """A frame (H,W,3) uint8 with the text and the bars."""
        frame[self.bars] = 0
        where = np.nonzero(self.printed)
        frame[where] = frame[where] + self.printed[where][:, None] / 255 * (self.ink - frame[where])
        return frame
