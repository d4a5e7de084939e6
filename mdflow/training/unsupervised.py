"""The unsupervised loss: how well two frames explain each other under the flows between them."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import reduce
from typing import NamedTuple

import torch
import torch.nn.functional as F
from torch import Tensor

from mdflow.config import UnsupervisedConfig
from mdflow.ops import losses
from mdflow.ops.geometry import inside_frame, is_readable, resize_flow, warp
from mdflow.ops.losses import masked_mean, sequence_weights
from mdflow.ops.occlusion import forward_backward, range_map_visibility

SEEN_AT = 4  # a coarse flow is judged in frames of so many times its size, as the finest one of a pyramid is
MOST_REDUCED = 8  # by more nothing would be left of a crop


class Reduced(NamedTuple):
    """What is compared in smaller frames: an image, the frame it is looked up in, and where it lies there."""

    factor: int
    image: Tensor
    other: Tensor
    origin: Tensor


@dataclass(frozen=True)
class Crops:
    """What a network saw of a batch, and the frames around it.

    image1, image2: (B,3,h,w) in [0,1], un-augmented; frame1, frame2: (B,3,H,W) that they were cut from;
    origin: (B,2) the place (x, y) of the crops' first pixel. For uncut frames use `Crops.whole`.
    """

    image1: Tensor
    image2: Tensor
    frame1: Tensor
    frame2: Tensor
    origin: Tensor

    @classmethod
    def whole(cls, image1: Tensor, image2: Tensor) -> Crops:
        """Frames that were not cut."""
        return cls(image1, image2, image1, image2, image1.new_zeros(len(image1), 2))

    def at_sizes(self, factors: Sequence[int]) -> list[Reduced]:
        """What is compared, reduced by each factor, both directions in one batch: half as many calls of every term."""
        image, other = torch.cat([self.image1, self.image2]), torch.cat([self.frame2, self.frame1])
        sizes = {1: Reduced(1, image, other, torch.cat([self.origin, self.origin]))}
        for factor in sorted(set(factors) - sizes.keys()):
            by, *maps, origin = sizes[max(known for known in sizes if factor % known == 0)]
            image, other = (reduced(one, factor // by) for one in maps)
            sizes[factor] = Reduced(factor, image, other, origin * by / factor)
        return [sizes[factor] for factor in factors]


def reduced(maps: Tensor, factor: int) -> Tensor:
    """The means of blocks of factor×factor pixels."""
    if factor == 1:
        return maps
    is_plain = is_readable(maps) and maps.is_cpu and maps.dtype == torch.float32 and not maps.requires_grad
    if not is_plain or min(maps.shape[-2:]) < factor:
        return F.avg_pool2d(maps, factor)
    # Sums of whole rows and columns take a fifth of the time of pooling, which has no vector code for few channels.
    rows = reduce(torch.add, maps.unfold(-2, factor, factor).unbind(-1))
    return reduce(torch.add, rows.unfold(-1, factor, factor).unbind(-1)) / factor**2


def visibility(
    flow12: Tensor, flow21: Tensor, crops: Crops, config: UnsupervisedConfig, progress: float
) -> tuple[Tensor, Tensor]:
    """Masks of both crops: by range map first, by forward-backward check after the warm-up.

    progress is the share of the run that is done. What leaves the crop but not the frame counts as visible
    (SMURF): nothing is known of its way back. What leaves the frame is masked from the first step on.
    """
    size = crops.frame1.shape[-2:]
    inside1, inside2 = (inside_frame(flow, size, crops.origin) for flow in (flow12, flow21))
    if config.occlusion == "none" or progress < config.mask_from:
        return inside1, inside2
    left1, left2 = 1 - inside_frame(flow12), 1 - inside_frame(flow21)
    if config.occlusion == "range_map" or progress < config.forward_backward_from:
        seen1, seen2 = range_map_visibility(flow21), range_map_visibility(flow12)
    else:
        seen1, seen2 = forward_backward(flow12, flow21), forward_backward(flow21, flow12)
    return torch.maximum(seen1, left1) * inside1, torch.maximum(seen2, left2) * inside2


def census_distance(image1: Tensor, warped2: Tensor, radius: int) -> Tensor:
    """The census distance from a warped frame, which may be gray levels as `_looked_up` gives them."""
    if warped2.shape[1] == 1:
        return losses.census_of_grays(losses.gray255(image1), warped2, radius)
    return losses.census(image1, warped2, radius)


class Photometric(NamedTuple):
    """A photometric term: the distance at each pixel of frame 1 from the warped frame 2."""

    distance: Callable[[Tensor, Tensor, UnsupervisedConfig], Tensor]
    border: Callable[[UnsupervisedConfig], int] = lambda _: 0  # pixels at the frame's edge that do not count
    takes_gray: bool = False  # whether the warped frame may be gray levels (B,1,H,W) from 0 to 255


# By the names of their weights in UnsupervisedConfig.
PHOTOMETRIC = {
    "l1": Photometric(lambda one, two, _: losses.l1(one, two)),
    "charbonnier": Photometric(lambda one, two, _: losses.charbonnier(one, two)),
    "ssim": Photometric(lambda one, two, _: losses.ssim(one, two)),
    "census": Photometric(
        lambda one, two, config: losses.robust(census_distance(one, two, config.census_radius)),
        border=lambda config: config.census_radius,
        takes_gray=True,
    ),
    "ternary": Photometric(lambda one, two, _: census_distance(one, two, 1) / 9, border=lambda _: 1, takes_gray=True),
}


def photometric(image1: Tensor, warped2: Tensor, visible1: Tensor, config: UnsupervisedConfig) -> dict[str, Tensor]:
    """Each photometric term of frame 1, weighted, on the visible pixels."""
    terms = {}
    for name, term in PHOTOMETRIC.items():
        if weight := getattr(config, name):
            mask = visible1 * losses.inside_border(visible1, border) if (border := term.border(config)) else visible1
            terms[name] = weight * masked_mean(term.distance(image1, warped2, config), mask)
    return terms


def _looked_up(frame: Tensor, config: UnsupervisedConfig) -> Tensor:
    """A frame to be warped: only its gray levels (B,1,H,W) if no term reads colours, which is a third of the work."""
    reads_colours = any(getattr(config, name) and not term.takes_gray for name, term in PHOTOMETRIC.items())
    return frame if reads_colours or frame.shape[1] != 3 else losses.gray255(frame)


def sizes_compared(config: UnsupervisedConfig, progress: float) -> tuple[int, ...]:
    """The factors by which the compared frames are reduced: 1, and first also those of `config.reduced`.

    A term sees as far as its window: what moves by more teaches nothing at full size, but does at a quarter of
    it. Without, a network from nothing stays at zero flow until chance moves it; once it moves, a reduced pixel that
    two motions share only blurs their boundary.
    """
    return (1, *config.reduced) if progress < config.reduced_until else (1,)


def changes_of(config: UnsupervisedConfig) -> list[float]:
    """The shares of a run at which `unsupervised_loss` computes something else."""
    shares = [config.smooth_until, *[config.reduced_until] * bool(config.reduced)]
    shares += [config.mask_from] * (config.occlusion != "none")
    shares += [config.forward_backward_from] * (config.occlusion == "forward_backward")
    return [share for share in shares if 0 < share < 1]


def add_terms(total: dict[str, Tensor], terms: dict[str, Tensor], weight: float = 1.0) -> None:
    """Add weighted terms to those of the same names."""
    for name, value in terms.items():
        total[name] = total.get(name, 0) + weight * value


def photometric_at_sizes(
    sizes: list[Reduced], flow: Tensor, visible: Tensor, config: UnsupervisedConfig
) -> dict[str, Tensor]:
    """The sums of the photometric terms of all sizes, of a flow and a mask of full size."""
    total: dict[str, Tensor] = {}
    smaller = {1: (flow, visible)}
    for factor, image, other, origin in sizes:
        by = max(known for known in smaller if factor % known == 0)
        own, mask = smaller[factor] = reduced(smaller[by][0], factor // by), reduced(smaller[by][1], factor // by)
        warped = warp(other, own / factor, padding="border", origin=origin)
        add_terms(total, photometric(image, warped, mask, config))
    return total


def smoothness_terms(flow: Tensor, image: Tensor, config: UnsupervisedConfig) -> dict[str, Tensor]:
    """First and second order smoothness, weighted, on a grid 1/smooth_at of the image."""
    size = (image.shape[-2] // config.smooth_at, image.shape[-1] // config.smooth_at)
    divides = not any(side % config.smooth_at for side in image.shape[-2:])
    small = reduced(image, config.smooth_at) if divides else F.interpolate(image, size, mode="area")
    local = resize_flow(flow, size) * (1 if config.smooth_in_pixels else 1 / min(size))
    weights = {1: config.smooth1, 2: config.smooth2}
    return {
        f"smooth{order}": weight * losses.smoothness(local, small, order, config.edge)
        for order, weight in weights.items()
        if weight
    }


def _before_enlarging(flows: list[Tensor], size: Sequence[int], factor: int) -> Tensor:
    """The last flow; or the one before it, if the last has the full `size` and that one has 1/factor of it."""
    sizes = [tuple(flow.shape[-2:]) for flow in flows[-2:]]
    is_enlarged = factor > 1 and sizes == [(size[0] // factor, size[1] // factor), tuple(size)]
    return flows[-2 if is_enlarged else -1].float()


def forward_terms(
    image1: Tensor, image2: Tensor, flow12: Tensor, visible1: Tensor, config: UnsupervisedConfig
) -> dict[str, Tensor]:
    """The photometric and smoothness terms of one direction, where pseudo-labels have said what is visible."""
    warped, inside = warp(_looked_up(image2, config), flow12, padding="border"), inside_frame(flow12.detach())
    return photometric(image1, warped, visible1 * inside, config) | smoothness_terms(flow12, image1, config)


def coarse_terms(
    crops: Crops, flows12: list[Tensor], flows21: list[Tensor], visible: Tensor, config: UnsupervisedConfig
) -> dict[str, Tensor]:
    """The terms of a pyramid's coarser flows, each judged in frames reduced to SEEN_AT times its own size.

    For a network whose steps pass no gradient to each other: without, only its last step would learn. visible: the
    masks of the finest flows of both directions, (2B,1,H,W). The finer a flow, the more it counts, by γ.
    """
    height = crops.image1.shape[-2]
    coarser = [pair for pair in zip(flows12, flows21, strict=True) if height // pair[0].shape[-2] > SEEN_AT]
    factors = [min(height // flow12.shape[-2] // SEEN_AT, MOST_REDUCED) for flow12, _ in coarser]
    sizes = {one.factor: one for one in crops.at_sizes(sorted(set(factors)))}  # several flows are of one size
    masks = {factor: reduced(visible, factor) for factor in sizes}
    total: dict[str, Tensor] = {}
    for pair, size, weight in zip(coarser, factors, sequence_weights(len(coarser) + 1, config.gamma), strict=False):
        factor, image, other, origin = sizes[size]
        flow = resize_flow(torch.cat(pair).float(), image.shape[-2:])
        warped = warp(other, flow, padding="border", origin=origin)
        terms = photometric(image, warped, masks[factor], config)
        add_terms(total, terms | smoothness_terms(flow, image, config), weight)
    return total


def unsupervised_loss(
    crops: Crops,
    flows12: list[Tensor],
    flows21: list[Tensor],
    config: UnsupervisedConfig,
    progress: float = 1.0,
    stepwise: bool = False,
) -> tuple[dict[str, Tensor], tuple[Tensor, Tensor]]:
    """The weighted terms by name, both directions, and the visibility masks of the finest flows.

    The last `config.outputs` flows of each list count, by γ^(n−1−i); the visibility is found anew for each of
    them. Flows of a pyramid are brought to the crops' size; of a `stepwise` network the coarser ones count too. With
    `full_image_warp` a crop looks at the whole other frame. No mask carries a gradient, nor does the source of a warp
    (UFlow).
    """
    if not config.full_image_warp:
        crops = Crops.whole(crops.image1, crops.image2)
    crops = replace(crops, frame1=_looked_up(crops.frame1, config), frame2=_looked_up(crops.frame2, config))
    size = crops.image1.shape[-2:]
    sizes = crops.at_sizes(sizes_compared(config, progress))
    image = sizes[0].image
    chosen = list(zip(flows12, flows21, strict=True))[-config.outputs :]
    rough = len(chosen) - (config.smooth_outputs or len(chosen))  # flows that need not be smooth, the first
    total: dict[str, Tensor] = {}
    weights = sequence_weights(len(chosen), config.gamma)
    for number, ((flow12, flow21), factor) in enumerate(zip(chosen, weights, strict=True)):
        flow12, flow21 = resize_flow(flow12.float(), size), resize_flow(flow21.float(), size)
        masks = visibility(flow12.detach(), flow21.detach(), crops, config, progress)
        flow = torch.cat([flow12, flow21])
        terms = photometric_at_sizes(sizes, flow, torch.cat(masks), config)
        if number >= rough and (progress < config.smooth_until or config.smooth_until == 1):
            if config.smooth_native:
                end = len(flows12) - len(chosen) + number + 1
                flow = torch.cat([_before_enlarging(one[:end], size, config.smooth_at) for one in (flows12, flows21)])
            terms |= smoothness_terms(flow, image, config)
        add_terms(total, terms, factor)
    if stepwise:
        add_terms(total, coarse_terms(crops, flows12, flows21, torch.cat(masks), config))
    return total, masks
