"""Training samples of rendered drives. Each drive is rendered once, and kept in a folder for all stages."""

import os
from dataclasses import dataclass, replace

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.data.batches import Batch
from mdflow.data.sample import Sample
from mdflow.data.texture_bank import make_textures
from mdflow.synthetic.drives.chance import Chance
from mdflow.synthetic.drives.dashcam import Drive
from mdflow.synthetic.drives.rendering import Part
from mdflow.training.devices import to_device
from scripts.make_weights.students import Stage

SIZES = {(360, 640): 0.68, (400, 532): 0.1, (304, 1008): 0.22}  # (height, width), with their shares
FIRST, TEXTURES = 24, 160  # drives before the first step, and textures of all drives
BACKWARDS, TWICE = 0.35, 0.13  # shares of the samples whose time is reversed, and that show one frame twice
# Of each part in the loss. The sky's errors are small beside the road's, and would be neglected.
WEIGHTS = np.array([{Part.SKY: 6, Part.VEHICLE: 2, Part.FIXED: 1.5}.get(part, 1) for part in Part], np.float32)
COPIED, VEILED = 0.5, 0.2  # shares of the samples that are made by `with_copied_blocks`, and that get a reflection


@dataclass(frozen=True)
class Pair:
    """Two frames (H,W,3), and of the first its flow (H,W,2), each pixel's weight in the loss, and its `Part`."""

    image1: np.ndarray
    image2: np.ndarray
    flow12: np.ndarray
    valid1: np.ndarray
    parts: np.ndarray

    @classmethod
    def of(cls, sample: Sample, weight: np.ndarray | float = 1) -> Pair:
        """A labelled sample that is no drive, with a weight (H,W) of its pixels."""
        assert sample.flow12 is not None  # it is labelled
        weights = np.asarray(weight * sample.known1, np.float32)
        return cls(sample.image1, sample.image2, sample.flow12, weights, np.zeros(weights.shape, np.uint8))

    def resized(self, height: int, width: int) -> Pair:
        """The pair at another size."""
        old = np.array(self.parts.shape[::-1])
        kind = cv2.INTER_AREA if width < 0.8 * old[0] else cv2.INTER_LINEAR
        one, two = (cv2.resize(image, (width, height), interpolation=kind) for image in (self.image1, self.image2))
        maps = self.flow12, self.valid1, self.parts
        flow, valid, parts = (cv2.resize(each, (width, height), interpolation=cv2.INTER_NEAREST_EXACT) for each in maps)
        return Pair(one, two, flow * ((width, height) / old).astype(np.float32), valid, parts)

    def mirrored(self) -> Pair:
        """Left and right exchanged."""
        pair = Pair(*(one[:, ::-1] for one in vars(self).values()))
        return replace(pair, flow12=pair.flow12 * np.array([-1, 1], np.float32))

    def transposed(self) -> Pair:
        """Rows and columns exchanged."""
        pair = Pair(*(one.swapaxes(0, 1) for one in vars(self).values()))
        return replace(pair, flow12=pair.flow12[..., ::-1])

    def scaled(self, pixels: tuple[int, int], rng: np.random.Generator) -> Pair:
        """The pair with a number of pixels from that range."""
        scale = (np.exp(rng.uniform(*np.log(pixels))) / self.parts.size) ** 0.5
        stretch = rng.uniform(0.93, 1.07)
        return self.resized(round(len(self.parts) * scale * stretch), round(self.parts.shape[1] * scale / stretch))

    def batch(self, most: int, stride: int, rng: np.random.Generator) -> Batch:
        """A batch of this pair, cut to at `most` so many pixels, and to multiples of a stride.

        Half of the pairs are first padded, as a `Predictor` pads them. A crop mostly keeps the lower edge.
        """
        margins = [(int(margin), int(margin)) for margin in rng.integers(stride, size=2) * rng.integers(2, size=2)]
        arrays = {name: np.pad(np.atleast_3d(one), [*margins, (0, 0)], "edge") for name, one in vars(self).items()}
        arrays["valid1"] = np.pad(self.valid1, margins)[..., None]
        sides = np.array(arrays["parts"].shape[:2])
        height, width = (sides * min((most / sides.prod()) ** 0.5, 1)).astype(int) // stride * stride
        top, left = rng.integers(sides - (height, width) + 1)
        top = sides[0] - height if rng.random() < 0.6 else top
        cut = {name: one[None, top : top + height, left : left + width] for name, one in arrays.items()}
        batch = {name: torch.from_numpy(one.copy()).movedim(-1, 1) for name, one in cut.items()}
        parts = batch.pop("parts")
        return to_device(batch, torch.device("cpu")) | {"parts": parts}


class Drives:
    """Samples of a growing number of drives: a new one is rendered after every so many."""

    def __init__(self, stage: Stage, reuse: float) -> None:
        self.rng, self.folder, self.reuse = np.random.default_rng([stage.seed, 3]), stage.drives, reuse
        self.count, self.bank = float(max(stage.known, FIRST)), make_textures(TEXTURES, 0, stage.textures)
        self.bank += self.bank[::2] * 2  # the photographs among them
        self.folder.mkdir(parents=True, exist_ok=True)

    def shots(self, number: int) -> np.ndarray:
        """A drive's two frames, each with its flow to the other one."""
        if not (file := self.folder / f"{number:05d}.npy").exists():
            rng = np.random.default_rng([number, 4])
            size = list(SIZES)[rng.choice(len(SIZES), p=list(SIZES.values()))]
            drive = Drive(rng, self.bank, size)
            fields = [
                ("image", "u1", (*size, 3)),
                ("parts", "u1", size),
                ("flow", "f2", (*size, 2)),
                ("known", "?", size),
            ]
            with (unfinished := file.with_suffix(f".{os.getpid()}")).open("wb") as out:
                np.save(out, np.array([tuple(drive.shot(0, 1)), tuple(drive.shot(1, 0))], fields))
            unfinished.replace(file)
        return np.load(file, mmap_mode="r")

    def pair(self) -> Pair:
        """A pair at its own size, in either direction of time, mirrored or not, and with other colours."""
        rng, before = self.rng, int(self.count)
        self.count += 1 / self.reuse
        # The root favours the later drives, which fewer samples have shown so far.
        number = before if int(self.count) > before else int(before * rng.random() ** 0.6)
        one, two = self.shots(number)[:: -1 if rng.random() < BACKWARDS else 1]
        images, flow, known = [one["image"], two["image"]], one["flow"].astype(np.float32), one["known"]
        if rng.random() < TWICE:
            noises = rng.uniform(0, 3) * rng.standard_normal((2, *one["image"].shape), np.float32)
            images, flow = list((one["image"] + noises).round().clip(0, 255).astype(np.uint8)), 0 * flow
        table = (255 * np.linspace(0, 1, 256) ** np.exp(rng.normal(0, 0.2))).round().astype(np.uint8)
        images = [cv2.LUT(np.array(image), table) for image in images]
        if rng.random() < VEILED:
            reflection, share = Chance(rng, self.bank).photo(flow.shape[:2]).astype(np.uint8), rng.uniform(0.03, 0.25)
            images = [cv2.addWeighted(image, 1 - share, reflection, share, 0) for image in images]
        if rng.random() < COPIED:
            images[1] = with_copied_blocks(images[0], images[1], rng)
        if rng.random() < 0.08:
            images = [cv2.cvtColor(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY), cv2.COLOR_GRAY2RGB) for image in images]
        pair = Pair(images[0], images[1], flow, known * WEIGHTS[one["parts"]], np.array(one["parts"]))
        return pair.mirrored() if rng.random() < 0.5 else pair


def with_copied_blocks(image1: np.ndarray, image2: np.ndarray, rng: np.random.Generator, most: float = 8) -> np.ndarray:
    """The second frame with the first one's blocks where they differ little, as after many frames at a low bit rate.

    Blocks that differ by more than `most` gray levels are never copied.
    """
    height, width = image1.shape[:2]
    change, side = (
        cv2.cvtColor(cv2.absdiff(image1, image2), cv2.COLOR_RGB2GRAY).astype(np.float32),
        int(rng.choice([8, 16])),
    )
    blocks = cv2.resize(change**2, (width // side, height // side), interpolation=cv2.INTER_AREA)
    copied = (blocks**0.5 < rng.uniform(1, most)).view(np.uint8)
    return cv2.copyTo(image1, cv2.resize(copied, (width, height), interpolation=cv2.INTER_NEAREST), image2.copy())


def flow_loss(flow: Tensor, batch: Batch) -> Tensor:
    """The weighted end-point error in the frames' pixels of a flow (B,2,h,w), which is in pixels of its own grid."""
    size, valid = (flow.shape[2], flow.shape[3]), batch["valid1"].float()
    scale = flow.new_tensor([valid.shape[3] / size[1], valid.shape[2] / size[0]]).view(2, 1, 1)
    weight = F.adaptive_avg_pool2d(valid, size)
    truth = F.adaptive_avg_pool2d(batch["flow12"] * valid, size) / (weight + 1e-6)
    return (((scale * flow - truth).square().sum(1, keepdim=True) + 1e-3).sqrt() * weight).mean()
