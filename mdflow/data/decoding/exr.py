"""OpenEXR images, as renderers and film programs save them: light in floats, in named channels."""

import io
from collections.abc import Iterable, Mapping
from pathlib import Path
from types import ModuleType

import numpy as np

from mdflow.data.decoding.damage import Damage, check_claim
from mdflow.errors import InputError, missing

MAGIC = b"v/1\x01"
Window = tuple[np.ndarray, np.ndarray]
"""The first and the last pixel, x before y."""


def openexr() -> ModuleType:
    """The package OpenEXR; InputError without the extra exr."""
    try:
        import OpenEXR
    except ImportError as error:
        raise missing("OpenEXR files need the package OpenEXR", "exr") from error
    return OpenEXR


def decode_exr(data: bytes) -> np.ndarray:
    """The picture as a screen shows it, (H,W,3) float32 with reversed channels, or (H,W) of luminance; 1 is white.

    Of several parts or layers it is the first that has colours. Raises Damage.
    """
    package = openexr()
    try:
        headers = [part.header for part in package.File(io.BytesIO(data), header_only=True).parts]
        for header in headers:
            for window in (header["dataWindow"], header["displayWindow"]):
                check_claim(*(window[1] - window[0] + 1).tolist(), 0, len(data))
        names = [[channel.name for channel in header["channels"]] for header in headers]
        place = next((place for place, inside in enumerate(names) if colours_among(inside)), None)
        if place is None:
            found = ", ".join(sorted(name for inside in names for name in inside)[:8])
            raise Damage(f"it has no colour, but the channels {found}", "give the rendered picture")
        channels = package.File(io.BytesIO(data), separate_channels=True).parts[place].channels
        stored = np.dstack([channels[name].pixels for name in colours_among(names[place])]).astype(np.float32)
    except (RuntimeError, ValueError, LookupError, TypeError) as error:
        raise Damage("it is damaged, or of a kind that the package OpenEXR does not read") from error
    shown = as_on_screen(in_display(stored, headers[place]["dataWindow"], headers[place]["displayWindow"]))
    return shown if shown.shape[2] == 3 else shown[..., 0]


def colours_among(channels: Iterable[str]) -> list[str]:
    """Blue, green and red of the main layer (B, or ViewLayer.Combined.B), else its luminance, if there is one."""
    names = sorted(channels, key=lambda name: (name.count("."), name))
    for wanted in ("BGR", "Y"):
        for layer in (name[: -len(wanted[0])] for name in names if name.split(".")[-1] == wanted[0]):
            if all(layer + colour in names for colour in wanted):
                return [layer + colour for colour in wanted]
    return []


def in_display(stored: np.ndarray, data: Window, display: Window) -> np.ndarray:
    """The pixels where the picture has them: a program may store only what is not empty, or more than is shown."""
    (left, top), (right, bottom) = display[0].tolist(), display[1].tolist()
    height, width = bottom - top + 1, right - left + 1
    picture = np.zeros((height, width, stored.shape[2]), np.float32)
    x, y = (data[0] - display[0]).tolist()
    part = stored[max(-y, 0) : max(height - y, 0), max(-x, 0) : max(width - x, 0)]
    picture[max(y, 0) :, max(x, 0) :][: len(part), : part.shape[1]] = part
    return picture


def as_on_screen(light: np.ndarray) -> np.ndarray:
    """Linear light by sRGB's curve (IEC 61966-2-1), which goes on above white; what is below black is black."""
    light = np.maximum(light, 0)
    return np.where(light <= 0.0031308, 12.92 * light, 1.055 * light ** (1 / 2.4) - 0.055).astype(np.float32)


def write_exr(path: Path, channels: Mapping[str, np.ndarray]) -> None:
    """Write named channels (H,W), float32 or float16; InputError when the file cannot be written."""
    package = openexr()
    header = {"compression": package.ZIP_COMPRESSION, "type": package.scanlineimage}
    try:
        with package.File(header, {name: np.ascontiguousarray(one) for name, one in channels.items()}) as file:
            file.write(str(path))
    except (RuntimeError, OSError) as error:
        raise InputError(f"{path} cannot be written: {error}.") from error
