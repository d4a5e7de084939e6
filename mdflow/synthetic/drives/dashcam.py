"""A random drive as a dashcam records it: through a wide lens that shakes, behind a windscreen, and with H.264."""

from collections.abc import Sequence
from typing import NamedTuple

import cv2
import numpy as np

from mdflow.ops.arrays import pixel_grid
from mdflow.synthetic.drives import surfaces
from mdflow.synthetic.drives.chance import Chance
from mdflow.synthetic.drives.rendering import Canvas, Part, Renderer, View, looked_up
from mdflow.synthetic.drives.windscreen import Windscreen
from mdflow.synthetic.drives.world import random_world
from mdflow.synthetic.recording import after_h264

SHARP = 0.15  # share of the cameras that are sharp and bare, as on a research vehicle
PANORAMA, SHARP_PANORAMAS = 2.5, 0.8  # frames that are so many times as wide as high have this share instead
OVERHEAD = 0.08  # share of the cameras that stand above the road, whose traffic must not pass for their own travel


class Shot(NamedTuple):
    """A frame (H,W,3) uint8 with each pixel's `Part`, its exact flow (H,W,2) and the mask of where that is known."""

    image: np.ndarray
    parts: np.ndarray
    flow: np.ndarray
    known: np.ndarray


class Lens:
    """A camera's frames of a size (H,W) on a canvas: a barrel distortion, and a rotation for each of so many frames.

    The distortion is the division model (Fitzgibbon, CVPR 2001), which has an inverse in closed form.
    """

    def __init__(self, chance: Chance, size: tuple[int, int], frames: int, is_sharp: bool, is_overhead: bool) -> None:
        height, width = size
        self.focal = max(size) * (chance.uniform(0.5, 0.8) if is_sharp else chance.scale(0.45, 1.2))
        self.horizon = height * (chance.uniform(0.4, 0.62) if chance.odds(0.6) else chance.uniform(0.24, 0.72))
        self.horizon = height * chance.uniform(0, 0.4) if is_overhead else self.horizon
        self.barrel = 0 if is_sharp or chance.odds(0.55) else chance.uniform(0, 0.2) / (np.hypot(*size) / 2) ** 2
        self.middle = np.array([width - 1, height - 1], np.float32) / 2
        self.straight = self.scaled(pixel_grid(size) - self.middle, inverse=False)
        pitch = np.arctan((self.horizon - height / 2) / self.focal)
        self.mounting = np.array([pitch, chance.rng.normal(0, 0.05), chance.rng.normal(0, 0.02)])
        self.turns = np.zeros((frames, 3))

    def shake(self, chance: Chance, speed: float) -> None:
        """Let the camera nod and turn. Sharp turns are slow, and most cameras that stand are steady."""
        if speed or chance.odds(0.3):
            yaw = chance.sign() * chance.scale(0.0002, 0.045 if 0 < abs(speed) < 0.7 else 0.004) * chance.odds(0.6)
            times = np.arange(len(self.turns))[:, None] - len(self.turns) / 2
            self.turns = times * [0, yaw, 0] + chance.rng.normal(0, chance.scale(5e-5, 2e-3), self.turns.shape)

    def scaled(self, offsets: np.ndarray, inverse: bool) -> np.ndarray:
        """Offsets (H,W,2) from the frame's middle without the distortion, or with it if `inverse`."""
        if not self.barrel:
            return offsets
        x, y = cv2.split(offsets)
        squares = np.float32(self.barrel) * (x * x + y * y)
        factor = 2 / (1 + np.sqrt(1 + 4 * squares)) if inverse else 1 / (1 - squares)
        return cv2.merge([x * factor, y * factor])

    def homography(self, frame: int) -> np.ndarray:
        """From a frame's undistorted offsets to rays."""
        turn, mounting = (cv2.Rodrigues(one)[0] for one in (self.turns[frame], self.mounting))
        return np.asarray(turn @ mounting @ np.diag([1 / self.focal, 1 / self.focal, 1]))

    def canvas(self) -> Canvas:
        """The canvas that holds all frames."""
        corners = np.ascontiguousarray(self.straight[[0, 0, -1, -1], [0, -1, 0, -1]][None])
        rays = np.hstack([cv2.perspectiveTransform(corners, self.homography(n)) for n in range(len(self.turns))])[0]
        (left, top), (right, bottom) = (self.focal * rays.min(0) - 2).tolist(), (self.focal * rays.max(0) + 2).tolist()
        return Canvas((round(bottom - top), round(right - left)), self.focal, (-left, -top))

    def on_canvas(self, canvas: Canvas, frame: int) -> np.ndarray:
        """The canvas's pixel (H,W,2) at which each pixel of a frame looks."""
        return np.asarray(cv2.perspectiveTransform(self.straight, canvas.matrix() @ self.homography(frame)))

    def in_frame(self, canvas: Canvas, frame: int, pixels: np.ndarray) -> np.ndarray:
        """Where a frame shows pixels (H,W,2) of the canvas."""
        straight = cv2.perspectiveTransform(pixels, np.linalg.inv(canvas.matrix() @ self.homography(frame)))
        return np.asarray(self.scaled(straight, inverse=True) + self.middle)


class Drive:
    """So many frames of a size (H,W), with textures from a bank. A frame before them lets the codec settle."""

    def __init__(
        self, rng: np.random.Generator, bank: Sequence[np.ndarray], size: tuple[int, int], frames: int = 2
    ) -> None:
        chance = self.chance = Chance(rng, bank)
        is_sharp = chance.odds(SHARP_PANORAMAS if size[1] > PANORAMA * size[0] else SHARP)
        is_overhead = chance.odds(OVERHEAD)
        self.lens = lens = Lens(chance, size, frames + 1, is_sharp, is_overhead)
        self.world = random_world(chance, lens.focal / (size[0] - lens.horizon), is_sharp, is_overhead)
        lens.shake(chance, self.world.speed)
        self.canvas = lens.canvas()
        sky = surfaces.sky(chance, self.canvas.size, self.canvas.centre[1])
        self.renderer = Renderer(self.world, self.canvas, sky, (chance.scale(5, 25), chance.uniform(0.2, 0.8)))
        self.windscreen = Windscreen(chance, size, lens.horizon, is_sharp or is_overhead)
        is_coded = chance.odds(0.25 if is_sharp else 0.95)
        shown = range(not is_coded, frames + 1)
        self.views = {frame: self.renderer.view(frame - 1) for frame in shown}
        self.pixels = {frame: lens.on_canvas(self.canvas, frame) for frame in shown}
        images = self.exposed(is_sharp)
        self.images = (coded(images, chance) if is_coded else images)[-frames:]

    def exposed(self, is_sharp: bool) -> list[np.ndarray]:
        """The frames before the codec."""
        chance, size, images = self.chance, self.windscreen.size, []
        wet, blur = (
            chance.uniform(0.1, 0.6) * chance.odds(0.12),
            chance.uniform(0.5, 1.3) * chance.odds(0.5 * (not is_sharp)),
        )
        radius = np.hypot(np.linspace(-1, 1, size[0])[:, None], np.linspace(-1, 1, size[1])).astype(np.float32)
        vignette = 1 - chance.uniform(0, 0.3) * chance.odds(0.5) * radius**2
        gains = cv2.merge([vignette * gain for gain in chance.colour(0.7, 1.35, chance.scale(0.01, 0.12))])
        flicker, grain = (
            chance.scale(0.002, 0.04) * chance.odds(0.4),
            chance.scale(0.3, 3 if self.world.daylight == 1 else 6),
        )
        haze = chance.uniform(0, 0.4) * chance.odds(0.25) * self.world.daylight
        for frame, view in self.views.items():
            image = mirrored_in_road(view, self.canvas, wet) if wet else view.image
            kind = cv2.INTER_CUBIC if is_sharp else cv2.INTER_LINEAR
            scene = looked_up(image, self.pixels[frame], kind)
            light = self.windscreen.before(
                scene * np.float32(1 - haze) + np.float32(170 * haze), frame, self.world.daylight
            )
            light = cv2.GaussianBlur(light, (0, 0), blur) if blur else light
            noise = cv2.merge([grain * chance.rng.standard_normal(size, np.float32)] * 3)
            light = cv2.addWeighted(light * gains, 1 + flicker * chance.rng.normal(), noise, 1, 0, dtype=cv2.CV_8U)
            images.append(self.windscreen.print_on(light))
        return images

    def shot(self, start: int, end: int) -> Shot:
        """The frame `start` with its flow to the frame `end`."""
        view, pixels, screen = self.views[start + 1], self.pixels[start + 1], self.windscreen
        moved, known = self.renderer.moved(view, pixels, end - start)
        flow = self.lens.in_frame(self.canvas, end + 1, moved) - pixel_grid(screen.size)
        parts = looked_up(view.parts, pixels)
        wiped = screen.wiped(start + 1)
        parts[wiped] = Part.SCENERY
        flow[screen.fixed], parts[screen.fixed] = 0, Part.FIXED
        return Shot(self.images[start], parts, flow, (known & ~wiped) | screen.fixed)


def mirrored_in_road(view: View, canvas: Canvas, share: float) -> np.ndarray:
    """A view's image with wet ground, which mirrors the scene in long streaks."""
    flip = np.array([[1, 0, 0], [0, -1, 2 * canvas.centre[1] + 6]])
    mirror = cv2.blur(cv2.warpAffine(view.image, flip, canvas.size[::-1], borderMode=cv2.BORDER_REPLICATE), (5, 41))
    weight = np.float32(share) * (view.parts == Part.GROUND)
    return np.asarray(cv2.blendLinear(mirror, view.image, weight, 1 - weight))


def coded(images: list[np.ndarray], chance: Chance) -> list[np.ndarray]:
    """Frames (H,W,3) after H.264 of a random quality, which copies blank ground in place."""
    return after_h264(images, {"qp": chance.count(20, 37), "bf": chance.count(0, 1), "preset": "veryfast"})
