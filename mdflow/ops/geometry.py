"""Where pixels go: coordinates, warping, resizing of flows, the range map."""

from collections.abc import Sequence

import torch
import torch.nn.functional as F
from torch import Tensor

_COLOURS = 3
# With channels last, Apple's GPUs raise, abort or compute wrongly in BatchNorm, pooling and grid_sample
# (pytorch#175189, #188371, #175190 and #174339).
CHANNELS_FIRST = ("mps",)
_MARGIN = 2  # pixels around a gathered map: both neighbours of a point far outside are read there
_CUDA_FACTOR = 16  # CUDA's antialiasing keeps its filter in shared memory, which a factor near 100 exceeds


def coordinate_grid(height: int, width: int, device: torch.device, dtype: torch.dtype = torch.float32) -> Tensor:
    """Pixel coordinates (x, y) as (1,2,height,width); pixel centres are integers."""
    y, x = torch.meshgrid(
        torch.arange(height, device=device, dtype=dtype),
        torch.arange(width, device=device, dtype=dtype),
        indexing="ij",
    )
    return torch.stack([x, y])[None]


def target_points(flow12: Tensor, origin: Tensor | None = None) -> Tensor:
    """Where each pixel goes, x + flow12(x), (B,2,h,w); `origin` (B,2) is the first pixel's place in the frame."""
    points = coordinate_grid(*flow12.shape[-2:], flow12.device, flow12.dtype) + flow12
    return points if origin is None else points + origin[:, :, None, None]


def sample(image: Tensor, points: Tensor, padding: str = "zeros", align_corners: bool = True) -> Tensor:
    """Bilinear values of image (B,C,H,W) at points (B,2,h,w) in its pixel coordinates.

    Outside the image there is zero, or with padding="border" its edge. align_corners=False reproduces
    releases that normalise by size−1 and forget the keyword: they sample up to half a pixel off.
    """
    height, width = image.shape[-2:]
    scale = constant([2 / max(width - 1, 1), 2 / max(height - 1, 1)], points).view(1, 2, 1, 1)
    grid = (points * scale - 1).permute(0, 2, 3, 1)
    image = image.contiguous() if image.device.type in CHANNELS_FIRST else image
    return F.grid_sample(image, grid, padding_mode=padding, align_corners=align_corners)


def warp(
    image2: Tensor,
    flow12: Tensor,
    padding: str = "zeros",
    align_corners: bool = True,
    origin: Tensor | None = None,
) -> Tensor:
    """Image 2 (B,C,H,W) seen from frame 1: its value at x + flow12(x), flow12 (B,2,h,w) in pixels.

    `origin` (B,2) is the place of flow12's first pixel in image2, for the full-image warping of crops
    (SMURF, Stone et al. 2021, section 3.3): a crop's loss then looks at the whole second frame.
    """
    if is_exporting() and origin is None and padding != "reflection":
        pixels = coordinate_grid(flow12.shape[2], flow12.shape[3], flow12.device, torch.long)
        last = vector([image2.shape[3] - 1, image2.shape[2] - 1], flow12).view(1, 2, 1, 1)
        if not align_corners:
            shift = (pixels + flow12) * (last.clamp(max=1) / last.clamp(min=1))
            return _gathered(image2, pixels, flow12 + shift - 0.5, padding)
        return _gathered(image2, pixels, flow12 * last.clamp(max=1), padding)  # grid_sample never leaves a side of 1
    return sample(image2, target_points(flow12, origin), padding, align_corners)


def inside_frame(flow12: Tensor, size: tuple[int, int] | None = None, origin: Tensor | None = None) -> Tensor:
    """Mask (B,1,h,w) of the pixels whose target x + flow12(x) lies in a frame of `size` (height, width)."""
    height, width = size or flow12.shape[-2:]
    x, y = target_points(flow12, origin).detach().split(1, dim=1)
    # In place the comparisons give floats, for which a CPU has vector code.
    return (x.clamp(0, width - 1).eq_(x) * y.clamp(0, height - 1).eq_(y)).to(flow12.dtype)


def resize_flow(flow: Tensor, size: tuple[int, int]) -> Tensor:
    """Flow (B,2,h,w) brought to `size` (height, width); its values are scaled with the grid."""
    height, width = flow.shape[-2:]
    if (height, width) == tuple(size):
        return flow
    scale = constant([size[1] / width, size[0] / height], flow).view(1, 2, 1, 1)
    factor = size[1] // width
    if not is_any_size(flow) and tuple(size) == (height * factor, width * factor):
        return enlarge(flow * scale, factor)
    shrinks = size[0] < height or size[1] < width
    # With two channels last in memory the interpolation takes four times as long.
    flow = (flow * scale).contiguous()
    return interpolated(flow, size, antialias=shrinks)


def bilinear_mix(factor: int, like: Tensor) -> Tensor:
    """How bilinear enlarging mixes a pixel's 3×3 neighbours into its factor×factor fine ones.

    (factor²,3,3), fine pixels row by row, pixels as areas (align_corners=False); device and type are those of `like`.
    """
    places = (torch.arange(factor, device=like.device, dtype=like.dtype) + 0.5) / factor - 0.5
    # The shares of the pixel before, of this and of the next.
    line = torch.stack([-places, 1 - places.abs(), places], dim=1).clamp(min=0)
    return torch.einsum("ik,jl->ijkl", line, line).flatten(0, 1)


def enlarge(image: Tensor, factor: int) -> Tensor:
    """Bilinear values of image (B,C,h,w) at `factor` times its size, edges repeated: F.interpolate's.

    Compiled, as a convolution of 3×3 pixels to factor² ones: the interpolation that the compiler makes takes four times
    as long; PyTorch's own a quarter of the convolution's time.
    """
    batch, channels, height, width = image.shape
    if not torch.compiler.is_compiling() or is_exporting():
        size = height * factor, width * factor
        # With few channels last in memory the interpolation takes three times as long.
        return F.interpolate(image.contiguous(), size, mode="bilinear", align_corners=False)
    weight = bilinear_mix(factor, image)[:, None]
    padded = F.pad(image, (1,) * 4, mode="replicate").reshape(batch * channels, 1, height + 2, width + 2)
    with torch.autocast(image.device.type, enabled=False):
        phases = F.conv2d(padded, weight)
    return F.pixel_shuffle(phases, factor).reshape(batch, channels, height * factor, width * factor)


def range_map(flow21: Tensor) -> Tensor:
    """How much of frame 2 lands on each pixel of frame 1, (B,1,H,W): every pixel splat bilinearly along flow21.

    About 1 where frame 1 is seen in frame 2, 0 where nothing points to it (Wang et al., CVPR 2018).
    """
    batch, _, height, width = flow21.shape
    points = target_points(flow21)
    corner = points.floor()
    fraction = points - corner
    # What falls outside goes to a margin, so that no shape depends on the data.
    rows, columns = height + 2 * _MARGIN, width + 2 * _MARGIN
    (x, y), (right, down) = corner.nan_to_num(-_MARGIN).flatten(2).unbind(1), fraction.flatten(2).unbind(1)
    row, column = (one.float().clamp(-_MARGIN, side).long() + _MARGIN for one, side in ((y, height), (x, width)))
    index = row * columns + column
    count = flow21.new_zeros(batch, rows * columns)
    for step_x, across in enumerate((1 - right, right)):
        for step_y, along in enumerate((1 - down, down)):
            count.scatter_add_(1, index + (step_y * columns + step_x), across * along)
    return count.view(batch, 1, rows, columns)[..., _MARGIN:-_MARGIN, _MARGIN:-_MARGIN].contiguous()


def constant(values: Sequence[float], like: Tensor) -> Tensor:
    """like.new_tensor(values) of a few numbers. A GPU fills them in: a copy from the host waits for all queued work."""
    if like.device.type == "cpu" or torch.compiler.is_compiling():
        return vector(values, like)
    return torch.stack([like.new_full((), value) for value in values])


def interpolated(image: Tensor, size: Sequence[int], antialias: bool = True) -> Tensor:
    """F.interpolate's bilinear (B,C,*size) of an image, also by large factors on CUDA and with a gradient on MPS."""
    if is_exporting():
        return _antialiased(image, size) if antialias else F.interpolate(image, size, mode="bilinear")
    factor = max(image.shape[-2] / size[0], image.shape[-1] / size[1])
    if not antialias or image.device.type == "cpu" or (image.is_cuda and factor <= _CUDA_FACTOR):
        return F.interpolate(image, size, mode="bilinear", align_corners=False, antialias=antialias)
    return _resized_by_matrices(image, size)


def _resized_by_matrices(image: Tensor, size: Sequence[int]) -> Tensor:
    """The antialiased form as one product for the rows and one for the columns."""
    exact = image.to(torch.promote_types(image.dtype, torch.float32))
    rows, columns = (_triangle_filter(old, new, exact) for old, new in zip(image.shape[-2:], size, strict=True))
    with torch.autocast(image.device.type, enabled=False):
        return (rows @ (exact @ columns.T)).to(image.dtype)


def _triangle_filter(old: int, new: int, like: Tensor) -> Tensor:
    """The share (new, old) of each old pixel of a line in each new one."""
    sources, targets = (torch.arange(count, device=like.device, dtype=like.dtype) + 0.5 for count in (old, new))
    shares = (1 - (sources - targets[:, None] * (old / new)).abs() / max(old / new, 1)).clamp(min=0)
    return shares / shares.sum(dim=1, keepdim=True)


def is_exporting() -> bool:
    """Whether the operations go into a file: by torch.export, or by the trace of a head for any size."""
    return torch.compiler.is_exporting() or torch.jit.is_tracing()


def is_readable(tensor: Tensor) -> bool:
    """Whether Python may read its values, which no tracer allows, nor does vmap."""
    if torch.compiler.is_compiling() or torch.jit.is_tracing() or type(tensor) is not Tensor or tensor.is_meta:
        return False
    modes = torch._C._len_torch_dispatch_stack() or torch._ops._len_torch_dispatch_stack_pre_dispatch()
    return not (modes or torch._C._are_functorch_transforms_active())


def is_any_size(maps: Tensor) -> bool:
    """Whether maps are being exported for frames of any size, so that no branch may depend on theirs."""
    if not is_exporting():
        return False
    from torch.fx.experimental.symbolic_shapes import has_static_value  # it loads SymPy

    return not has_static_value(maps.shape[-1])


def vector(values: Sequence[float], like: Tensor) -> Tensor:
    """like.new_tensor(values), which would fix sizes that an export or a trace leaves open."""
    if any(isinstance(value, torch.SymInt | torch.SymFloat | Tensor) for value in values):
        return torch.cat([like.new_full((1,), value) for value in values])
    return like.new_tensor(values)


def quotient(integers: Tensor, divisor: Tensor) -> Tensor:
    """Rounded towards zero. The exporter's own divisions pass through floats, or booleans that cv2.dnn refuses."""
    exact = torch.div(integers, divisor, rounding_mode="trunc")
    if is_exporting() and torch.onnx.is_in_onnx_export():
        operator = torch._dynamo.dont_skip_tracing(torch.onnx.ops.symbolic)
        return operator("Div", (integers, divisor), dtype=exact.dtype, shape=exact.shape)
    return exact


def _gathered(image: Tensor, pixels: Tensor, offsets: Tensor, padding: str) -> Tensor:
    """Bilinear values (B,C,h,w) of image (B,C,H,W) at integer pixels (1,2,h,w) plus offsets (B,2,h,w), both (x, y).

    A runtime may compute all floats in 16 bits. In column 300 float16 has steps of 0.25 px and bfloat16 of 2 px, so
    an offset is never added to a coordinate: its whole part goes into an index, and only its fraction stays a float.
    """
    batch, channels, height, width = image.shape
    rows, columns = height + 2 * _MARGIN, width + 2 * _MARGIN
    padded = F.pad(image, (_MARGIN,) * 4, mode="replicate" if padding == "border" else "constant")
    whole = offsets.floor()
    corner = whole.long() + (pixels + _MARGIN)
    last = vector([columns - 2, rows - 2], corner).view(1, 2, 1, 1)
    corner = corner.maximum(corner.new_tensor([0, 0]).view(1, 2, 1, 1)).minimum(last)  # TensorRT clips floats alone
    index, fraction = corner[:, 1:] * columns + corner[:, :1], offsets - whole
    if channels <= _COLOURS:  # rows of so few values are slower to copy and to weigh than planes
        planes, index = padded.flatten(2), torch.cat([index.flatten(2)] * channels, 1)
        right, down = fraction.flatten(2).split([1, 1], 1)
        upper, lower = (lerp(planes.gather(2, at), planes.gather(2, at + 1), right) for at in (index, index + columns))
        return lerp(upper, lower, down).unflatten(2, offsets.shape[-2:])
    # ONNX Runtime copies rows of 32 or 64 channels in a half or a quarter of the time that its GridSample takes.
    table = padded.permute(0, 2, 3, 1).reshape(-1, channels)
    index = (torch.arange(batch, device=image.device).view(batch, 1, 1, 1) * (rows * columns) + index).flatten()
    right, down = fraction[:, :1].reshape(-1, 1), fraction[:, 1:].reshape(-1, 1)
    upper, lower = (
        lerp(table.index_select(0, left), table.index_select(0, left + 1), right) for left in (index, index + columns)
    )
    return lerp(upper, lower, down).reshape(batch, *offsets.shape[-2:], channels).permute(0, 3, 1, 2)


def lerp(start: Tensor, end: Tensor, weight: Tensor) -> Tensor:
    """torch.lerp in three operators. Between equal values it is exact in every precision."""
    return start + weight * (end - start)


def _antialiased(image: Tensor, size: Sequence[int]) -> Tensor:
    """F.interpolate's antialiased bilinear (B,C,*size), without that attribute of Resize, which TensorRT lacks."""
    for length in size:
        image = _resized_rows(image, length).transpose(2, 3)
    return image


def _resized_rows(image: Tensor, new: int) -> Tensor:
    """Image (B,C,H,W) with `new` rows, each the mean of old ones under a triangle."""
    batch, channels, old, width = image.shape
    # Lengths are in units of 1 / (2·new) old rows, in which all are integers.
    reach = 2 * torch.sym_max(old, new)
    taps = (reach + new - 1) // new
    centres = (2 * torch.arange(new, device=image.device)[:, None] + 1) * old
    sources = quotient(centres - reach + new, vector([2 * new], centres)) + torch.arange(taps, device=image.device)
    inside = ((sources >= 0) & (sources < old)).long()
    distances = ((2 * sources + 1) * new - centres).to(image.dtype).abs()  # cv2.dnn has no Abs of integers
    shares = (1 - distances / reach).relu() * inside
    shares = shares / shares.sum(dim=1, keepdim=True)
    rows = image.index_select(2, (sources * inside).flatten()).reshape(batch * channels, new, taps, width)
    return (rows * shares[..., None]).sum(dim=2).reshape(batch, channels, new, width)
