"""OpenEXR images, as renderers and film programs save them: light in floats, in named channels."""

import io
import re
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from types import ModuleType
from typing import NamedTuple

import numpy as np

from mdflow.data.decoding.alpha import without_alpha
from mdflow.data.decoding.damage import Damage, check_claim
from mdflow.data.decoding.levels import say_once
from mdflow.errors import missing
from mdflow.system.storage import write_whole

MAGIC = b"v/1\x01"
COLOURS = ("BGRA", "bgra", ("blue", "green", "red", "alpha"), "YA")
FINISHED = re.compile(r"(^|[._ ])(combined|beauty|rgba?|c|image|final(image)?|main)([._](left|right|l|r|main))?$", re.I)
"""What Blender, Arnold, Nuke, Houdini, Unreal and others call the finished picture."""
DATA = re.compile(r"crypto|normal|depth|vector|motion|position|mist|(^|[._ ])(ao|uv|[npz])$", re.IGNORECASE)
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

    Of several parts or layers it is the finished picture by its name, else the first with colours. Raises Damage.
    """
    package = openexr()
    try:
        headers = [part.header for part in package.File(io.BytesIO(data), header_only=True).parts]
        for header in headers:
            for window in (header["dataWindow"], header["displayWindow"]):
                check_claim(*(window[1] - window[0] + 1).tolist(), 0, len(data))
        names = [[channel.name for channel in header["channels"]] for header in headers]
        layers = _layers(names, [str(header.get("name", "")) for header in headers])
        if not layers:
            found = ", ".join(sorted(name for inside in names for name in inside)[:8])
            raise Damage(f"it has no colour, but the channels {found}", "give the rendered picture")
        _, place, name, colours = layers[0]
        channels = package.File(io.BytesIO(data), separate_channels=True).parts[place].channels
        stored = np.dstack([channels[colour].pixels for colour in colours]).astype(np.float32)
    except (RuntimeError, ValueError, LookupError, TypeError) as error:
        raise Damage("it is damaged, or of a kind that the package OpenEXR does not read") from error
    if len(layers) > 1 and layers[0].rank == layers[1].rank:
        say_once(f"The OpenEXR frames have several layers, such as {name} and {layers[1].name}; {name} is taken.")
    shown = as_on_screen(
        without_alpha(in_display(stored, headers[place]["dataWindow"], headers[place]["displayWindow"]))
    )
    return shown if shown.shape[2] == 3 else shown[..., 0]


class _Layer(NamedTuple):
    """Channels that make a picture, reversed and with alpha last; the lowest rank is the finished one's."""

    rank: int
    part: int
    name: str
    channels: list[str]


def _layers(channels: Sequence[Iterable[str]], parts: Sequence[str]) -> list[_Layer]:
    """The pictures among the channels of each part, the likeliest first."""
    found = []
    for part, names in enumerate(map(set, channels)):
        for prefix in sorted({name[: name.rfind(".") + 1] for name in names}, key=lambda one: (one.count("."), one)):
            colours = next((kind for kind in COLOURS if names >= {prefix + one for one in kind[:-1]}), None)
            if colours is None or (colours[0] == "Y" and prefix + "X" in names):  # a vector's Y is no luminance
                continue
            name = prefix[:-1] or (parts[part] if len(parts) > 1 else "")
            rank = 0 if not name else 1 if FINISHED.search(name) else 3 if DATA.search(name) else 2
            found.append(_Layer(rank, part, name, [prefix + one for one in colours if prefix + one in names]))
    return sorted(found, key=lambda layer: (layer.rank, len(layer.channels) < 3))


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
    with package.File(header, {name: np.ascontiguousarray(one) for name, one in channels.items()}) as file:
        file.write(content := io.BytesIO())
    write_whole(path, content.getvalue(), sync=False)
