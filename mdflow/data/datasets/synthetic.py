"""The synthetic set: moving scenes with exact flow both ways and exact occlusion, made on the spot."""

from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

import numpy as np

from mdflow.data.sample import Sample
from mdflow.data.texture_bank import make_textures
from mdflow.errors import InputError
from mdflow.ops.arrays import length, sampled, stays_inside
from mdflow.synthetic.drives.dashcam import Drive
from mdflow.synthetic.hardness import BLANK, blank_ground, hard_textures, stands_still, with_shadows
from mdflow.synthetic.recording import compress, expose, open_shutter
from mdflow.synthetic.regular import regular_surfaces
from mdflow.synthetic.scene import Layer, View, flow_to, view, visible_in
from mdflow.synthetic.scenery import Textures, camera_scene, layered_scene
from mdflow.synthetic.textures import to_uint8


@dataclass
class Synthetic:
    """`length` sequences of `frames` frames, sample i of a seed always the same.

    size: (height, width). motion: the range of the scenes' typical displacement in pixels a frame; each
    scene draws its own, log-uniformly. camera: the share of scenes seen by a camera that moves through
    space, the others are layers in the image plane. hard: the share of scenes with plain and finely tiled
    surfaces, shadows and reflections. regular: the share of scenes whose large surfaces repeat (bricks, tiles,
    nets). appearance: exposure, shading, blur and noise differ between frames. filmed: the share of scenes that a
    camera's shutter blurs where they move (flow and occlusion are of the middle of the exposure), half of them
    compressed. still: the share of scenes where nothing shows a motion: nothing moves at all, or things move before a
    blank ground, whose flow is zero. textures: a folder of the user's own images to take half of the textures from.
    drives: the share of scenes that are a dashcam's drives, to which only `size`, `frames` and the textures apply.
    Pairs are the consecutive frames of each sequence, `frames` − 1 of them a sequence.
    """

    length: int = 1000
    size: tuple[int, int] = (256, 320)
    motion: tuple[float, float] = (0.5, 20.0)
    seed: int = 0
    frames: int = 2
    camera: float = 0.4
    hard: float = 0.0
    regular: float = 0.0
    appearance: bool = True
    filmed: float = 0.0
    textures: Path | None = None
    texture_count: int = 96
    still: float = 0.0
    drives: float = 0.0

    name = "synthetic"

    def __post_init__(self) -> None:
        least, most = self.motion
        if not 0 < least <= most < np.inf:
            raise InputError(
                f"The motion of synthetic scenes, {least} to {most} px, is not a range; expected 0 < LEAST <= MOST."
            )
        if self.hard + self.regular > 1:
            raise InputError(
                f"The shares of hard and of regular synthetic scenes, {self.hard} and {self.regular}, are more than "
                "all scenes; expected at most 1 together."
            )

    @cached_property
    def bank(self) -> list[np.ndarray]:
        """The textures of all scenes."""
        return make_textures(self.texture_count, self.seed, self.textures)

    def __len__(self) -> int:
        return self.length * (self.frames - 1)

    def __getstate__(self) -> dict:
        return {key: value for key, value in self.__dict__.items() if key != "bank"}

    def layers(self, sequence: int) -> list[Layer]:
        """The scene of a sequence."""
        chance = np.random.default_rng([self.seed, sequence, 6])
        if chance.random() >= self.still:
            return self.moving_layers(sequence)
        if chance.random() >= BLANK:
            return stands_still(self.moving_layers(sequence))
        speed = float(np.exp(chance.uniform(*np.log(self.motion))))
        return blank_ground(chance, layered_scene(chance, self.bank, self.bank, *self.size, speed))

    def moving_layers(self, sequence: int) -> list[Layer]:
        """The scene of a sequence in which something moves."""
        chance = np.random.default_rng([self.seed, sequence, 4])
        if (kind := chance.random()) >= self.hard + self.regular:
            return self.scene(sequence, self.bank, self.bank)[0]
        things = hard_textures(chance, self.bank)
        surfaces = things if kind < self.hard else regular_surfaces(chance, self.bank)
        layers, speed = self.scene(sequence, surfaces, things)
        return with_shadows(chance, layers, things, *self.size, speed)

    def scene(self, sequence: int, surfaces: Textures, things: Textures) -> tuple[list[Layer], float]:
        """A sequence's layers with these textures on large surfaces and on things, and its typical speed."""
        rng = np.random.default_rng([self.seed, sequence, 1])
        speed = float(np.exp(rng.uniform(*np.log(self.motion))))
        make = camera_scene if rng.random() < self.camera else layered_scene
        return make(rng, surfaces, things, *self.size, speed), speed

    def __getitem__(self, index: int) -> Sample:
        if not 0 <= index < len(self):
            raise IndexError(index)
        sequence, time = divmod(index, self.frames - 1)
        name = f"{self.seed}/{sequence:06d}/{time:04d}"
        if (rng := np.random.default_rng([self.seed, sequence, 8])).random() < self.drives:
            return sample_drive(Drive(rng, self.bank, self.size, self.frames), name, time)
        layers = self.layers(sequence)
        view1, view2 = view(layers, time, *self.size), view(layers, time + 1, *self.size)
        flow12, flow21 = flow_to(layers, view1, time + 1), flow_to(layers, view2, time)
        image1, image2 = (self.develop(layers, shown, sequence) for shown in (view1, view2))
        known12, known21 = np.isfinite(flow12[..., 0]), np.isfinite(flow21[..., 0])
        visible1, visible2 = visible_in(view1, flow12, view2), visible_in(view2, flow21, view1)
        return Sample(
            name=name,
            image1=image1,
            image2=image2,
            flow12=np.where(known12[..., None], flow12, 0),
            valid1=known12,
            visible1=visible1,
            flow21=np.where(known21[..., None], flow21, 0),
            valid2=known21,
            visible2=visible2,
        )

    def before(self, index: int) -> int | None:
        """The pair whose second frame is the first of this pair."""
        return index - 1 if index % (self.frames - 1) else None

    def develop(self, layers: list[Layer], shown: View, sequence: int) -> np.ndarray:
        """The view as a camera gives it: (H,W,3) uint8."""
        film = np.random.default_rng([self.seed, sequence, 5])
        filmed, shutter, quality = film.random() < self.filmed, film.uniform(0.1, 0.7), film.integers(30, 160)
        image = open_shutter(layers, shown, shutter) if filmed else shown.image
        if self.appearance:
            shared = np.random.default_rng([self.seed, sequence, 2])
            own = np.random.default_rng([self.seed, sequence, 3, shown.time])
            image = expose(image, shared, own)
        frame = to_uint8(image)
        return compress(frame, int(quality)) if filmed and quality < 95 else frame


def sample_drive(drive: Drive, name: str, first: int) -> Sample:
    """A drive's pair that begins at a frame, with both flows. A pixel is visible if the other flow leads back to it."""
    one, two = drive.shot(first, first + 1), drive.shot(first + 1, first)
    visible1, visible2 = (
        stays_inside(forth.flow) & (length(forth.flow + sampled(back.flow, forth.flow)) < 0.5)
        for forth, back in ((one, two), (two, one))
    )
    return Sample(name, one.image, two.image, one.flow, one.known, visible1, two.flow, two.known, visible2)
