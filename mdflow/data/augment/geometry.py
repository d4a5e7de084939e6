"""Geometric augmentation and the eraser: drawn once on the host, and applied to images, flow and masks alike."""

import math
from dataclasses import dataclass
from functools import cached_property

import torch
from kornia.geometry.transform import get_affine_matrix2d
from torch import Tensor

from mdflow.config import AugmentConfig
from mdflow.data.batches import Batch
from mdflow.data.pool import uploaded
from mdflow.ops.geometry import coordinate_grid, sample
from mdflow.system import ranks

Size = tuple[int, int]
BOXES = 3  # that the eraser paints at most


@dataclass(frozen=True)
class Geometry:
    """One drawn augmentation of a batch.

    to_source1, to_source2: (B,3,3) from the pixels of the augmented crop to those of the frame it is cut
    from, for either frame; crop: the size (height, width) of the result. bend: (B,2,h,w), by which the pixels of the
    first crop are displaced before that.
    """

    to_source1: Tensor
    to_source2: Tensor
    crop: Size
    bend: Tensor | None = None

    @cached_property
    def grid(self) -> Tensor:
        """The crop's pixels (1,2,h,w)."""
        return coordinate_grid(*self.crop, self.to_source1.device)

    @cached_property
    def source1(self) -> Tensor:
        """Where the first crop's pixels lie in frame 1, (B,2,h,w)."""
        return transform(self.to_source1, self.grid if self.bend is None else self.grid + self.bend)

    def image1(self, image: Tensor) -> Tensor:
        """Frame 1 (B,C,H,W), or anything on its grid that is no flow, in the crop; its border goes on outside."""
        return sample(image, self.source1, padding="border")

    def image2(self, image: Tensor) -> Tensor:
        """Frame 2 in the crop."""
        return sample(image, transform(self.to_source2, self.grid), padding="border")

    def mask1(self, mask: Tensor) -> Tensor:
        """A mask (B,1,H,W) of frame 1 in the crop; 0 wherever one of the pixels it comes from is 0 or outside.

        Masks of weights too: where all of these pixels count, the weight between them.
        """
        solid, weight = sample(torch.cat([mask > 0, mask], dim=1).float(), self.source1).split(1, 1)
        return torch.where(solid > 0.999, weight / solid, 0)

    def flow12(self, flow: Tensor) -> Tensor:
        """Flow 12 (B,2,H,W) in the crop, in its pixels: where x goes, seen by the second frame's transform."""
        return self.between_crops(self.image1(flow))

    def between_crops(self, flow: Tensor) -> Tensor:
        """The flow from crop to crop, of the frames' own flow (B,2,h,w) at the first crop's pixels."""
        return transform(inverted(self.to_source2), self.source1 + flow) - self.grid


def transform(matrix: Tensor, points: Tensor) -> Tensor:
    """Points (B,2,h,w) through affine matrices (B,3,3) or (B,2,3)."""
    # No matrix product: under autocast or TF32 it keeps 8 or 11 bits, which are too few for a coordinate.
    along_x, along_y, offset = matrix[:, :2, :, None, None].unbind(2)
    return torch.addcmul(offset, along_x, points[:, :1]).addcmul_(along_y, points[:, 1:])


def inverted(matrix: Tensor) -> Tensor:
    """The inverses (B,2,3) of affine matrices. torch.linalg.inv would read from the device whether they exist."""
    a, b, x, c, d, y = matrix[:, :2].flatten(1).unbind(1)
    return (torch.stack([d, -b, b * y - d * x, -c, a, c * x - a * y], 1) / (a * d - b * c)[:, None]).view(-1, 2, 3)


@torch.autocast("cpu", enabled=False)
def source_matrix(center: Tensor, scale: Tensor, angle: Tensor, size: Tensor, shear: Tensor | None = None) -> Tensor:
    """(B,3,3) that takes the middle of a crop of `size` (width, height) to `center`, scaled and rotated.

    A negative scale mirrors. The angles (B,) are in degrees, those of `shear` (B,2) in radians.
    """
    middle = ((size - 1) / 2).expand(len(center), 2)
    return get_affine_matrix2d(
        center - middle, middle, scale, angle, *(() if shear is None else torch.unbind(shear, 1))
    )


def draw_geometry(count: int, frame: Size, config: AugmentConfig, device: torch.device) -> Geometry:
    """A random augmentation for `count` pairs of size `frame`, from torch's generator.

    The crop is never larger than the frame before rotation; what rotation brings in from outside is
    masked by `mask1`. Of several ranks each draws for all of them and takes its own: as one process would.
    """
    count = count * ranks.count()
    crop = crop_inside(frame, config)
    size, full = torch.tensor([crop[1], crop[0]]).float(), torch.tensor([frame[1], frame[0]]).float()
    zoom = 2 ** uniform(count, *config.zoom)
    stretch = 2 ** (uniform(count, -config.stretch, config.stretch) / 2)
    magnify = torch.stack([zoom * stretch, zoom / stretch], dim=1).maximum(size / full)
    flips = torch.stack([flip_signs(count, config.flip_horizontal), flip_signs(count, config.flip_vertical)], dim=1)
    corner = (full - size / magnify) * torch.rand(count, 2)
    # Between pixels a frame would be blurred, and the network never see a sharp one.
    corner = torch.where(magnify == 1, corner.round(), corner)
    center = corner + (size / magnify - 1) / 2
    angle = uniform(count, -config.rotation, config.rotation)
    to_source1 = source_matrix(center, flips / magnify, angle, size)
    shift = config.relative * (2 * torch.rand(count, 2) - 1)
    wobble = config.relative / max(crop)
    to_source2 = source_matrix(
        center + shift,
        flips * 2 ** uniform(count, -wobble, wobble)[:, None] / magnify,
        angle + uniform(count, -math.degrees(wobble), math.degrees(wobble)),
        size,
    )
    return Geometry(uploaded(ranks.own(to_source1), device), uploaded(ranks.own(to_source2), device), crop)


def draw_boxes(count: int, crop: Size, config: AugmentConfig, device: torch.device) -> Tensor:
    """The eraser's boxes (count,BOXES,2,2): the first and the end of their rows and columns. Unused ones are empty."""
    count = count * ranks.count()
    used = torch.arange(BOXES) < torch.randint(1, BOXES + 1, (count, 1)) * (torch.rand(count, 1) < config.eraser)
    middles = (torch.rand(count, BOXES, 2) * torch.tensor(crop)).long()
    halves = uniform(count * BOXES * 2, *config.eraser_size).long().view(count, BOXES, 2) // 2 * used[..., None]
    return uploaded(ranks.own(torch.stack([middles - halves, middles + halves], 3)), device)


def erase(image2: Tensor, boxes: Tensor) -> Tensor:
    """Image 2 (B,3,H,W) with the boxes of `draw_boxes` in its mean colour (SMURF)."""
    places = (torch.arange(side, device=image2.device) for side in image2.shape[2:])
    rows, columns = (
        ((ends[..., :1] <= one) & (one < ends[..., 1:])).float()
        for ends, one in zip(boxes.unbind(2), places, strict=True)
    )
    return torch.where((rows.mT @ columns)[:, None] > 0, image2.mean(dim=(2, 3), keepdim=True), image2)


def with_window(batch: Batch, config: AugmentConfig) -> Batch:
    """The batch with "corners" (B,2), the first pixel (x, y) of a random crop of each pair. `cropped` cuts those."""
    images = batch["image1"]
    frame = images.shape[2], images.shape[3]
    crop = crop_inside(frame, config)
    x, y = (torch.randint(frame[side] - crop[side] + 1, (len(images) * ranks.count(),)) for side in (1, 0))
    return batch | {"corners": uploaded(ranks.own(torch.stack([x, y], dim=1)), images.device)}


def cropped(maps: Tensor, batch: Batch, config: AugmentConfig) -> Tensor:
    """The crops (B,C,h,w) of `with_window` of maps (B,C,H,W); of flows too, which it leaves as they are."""
    height, width = crop_inside((maps.shape[2], maps.shape[3]), config)
    if maps.shape[2:] == (height, width):
        return maps
    x, y = batch["corners"].unbind(1)
    return maps.unfold(2, height, 1).unfold(3, width, 1)[torch.arange(len(maps), device=maps.device), :, y, x]


def with_geometry(batch: Batch, config: AugmentConfig) -> Batch:
    """The batch with the matrices of `draw_geometry` and the boxes of both frames, for its crops if it has corners.

    A step applies them itself where it makes the labels.
    """
    images = batch["image1"]
    frame = images.shape[2], images.shape[3]
    drawn = draw_geometry(
        len(images), crop_inside(frame, config) if "corners" in batch else frame, config, images.device
    )
    boxes = {name: draw_boxes(len(images), drawn.crop, config, images.device) for name in ("boxes1", "boxes2")}
    return batch | boxes | {"to_source1": drawn.to_source1, "to_source2": drawn.to_source2}


def crop_inside(frame: Size, config: AugmentConfig) -> Size:
    """The size of crops, no larger than the frame."""
    return min(config.crop[0], frame[0]), min(config.crop[1], frame[1])


def uniform(count: int, low: float, high: float) -> Tensor:
    """`count` numbers between low and high."""
    return low + (high - low) * torch.rand(count)


def flip_signs(count: int, probability: float) -> Tensor:
    """−1 with the probability, else 1."""
    return 1 - 2 * (torch.rand(count) < probability).float()
