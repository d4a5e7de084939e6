"""mdflow.h by ctypes. The full package loads this file too, with a library of its own."""

import ctypes
import os
import threading
from collections.abc import Sequence
from ctypes import byref, c_char_p, c_float, c_int, c_size_t, c_void_p

import numpy as np

BACKGROUNDS = ("still", "moving")
GRAY, RGB, BGR, RGBA, BGRA, GRAY16, GRAY_FLOAT = range(7)
NO_MEMORY = 3
NO_CAMERA_STEP = 1
KINDS = {"flow": ((2,), np.float32), "occlusion": ((), np.uint8), "confidence": ((), np.float32)}
OUTPUTS = {way + name: kind for way in ("", "backward_") for name, kind in KINDS.items()}
MAX_SIDE, MAX_PIXELS, MAX_THREADS = 2**15, 2**26, 64


class Options(ctypes.Structure):
    _fields_ = (
        ("preset", c_char_p),
        ("file", c_char_p),
        ("buffer", c_char_p),
        ("buffer_size", c_size_t),
        ("threads", c_int),
        ("background", c_int),
        ("instructions", c_char_p),
    )


class CreateArgs(ctypes.Structure):
    _fields_ = (("struct_size", c_size_t), ("options", Options), ("flags", c_size_t))


class Image(ctypes.Structure):
    _fields_ = (("pixels", c_void_p), ("width", c_int), ("height", c_int), ("stride", c_size_t), ("format", c_int))


class ComputeArgs(ctypes.Structure):
    _fields_ = (
        ("struct_size", c_size_t),
        ("images", Image * 2),
        ("before", c_void_p),
        ("outputs", c_void_p * len(OUTPUTS)),
        ("levels", c_float * 2),
    )


class Context:
    """A context of a library. Threads that share it take turns. Raises ValueError and MemoryError."""

    def __init__(
        self,
        library: ctypes.CDLL,
        preset: str | None = None,
        weights: bytes | str | os.PathLike[str] | None = None,
        threads: int = 0,
        background: str = "still",
        instructions: str | None = None,
        camera_step: bool = True,
    ) -> None:
        self.library, self.handle = library, c_void_p()
        if background not in BACKGROUNDS:
            raise ValueError(f"Unknown background {background!r}; choose from {', '.join(BACKGROUNDS)}.")
        if threads not in range(MAX_THREADS + 1):
            raise ValueError(f"Expected 1 to {MAX_THREADS} threads, or 0 for one a core, got {threads!r}.")
        options = Options(text(preset), None, None, 0, int(threads), BACKGROUNDS.index(background), text(instructions))
        if isinstance(weights, bytes):
            options.buffer, options.buffer_size = weights, len(weights)
        elif weights is not None:
            options.file = os.fsencode(weights)
        library.mdflow_preset.restype = library.mdflow_instructions.restype = c_char_p
        library.mdflow_destroy.restype = None
        self.lock, self.process = threading.Lock(), os.getpid()
        arguments = CreateArgs(ctypes.sizeof(CreateArgs), options, 0 if camera_step else NO_CAMERA_STEP)
        self.call("mdflow_create_ex", byref(arguments), byref(self.handle))
        self.preset = library.mdflow_preset(self.handle).decode()
        self.instructions = library.mdflow_instructions(self.handle).decode()

    def __del__(self) -> None:
        if self.handle:
            self.library.mdflow_destroy(self.handle)

    def call(self, function: str, *arguments: object) -> None:
        error = ctypes.create_string_buffer(512)
        with self.lock:
            status = getattr(self.library, function)(*arguments, error)
        if status:
            raise (MemoryError if status == NO_MEMORY else ValueError)(error.value.decode(errors="replace"))

    def compute(
        self,
        images: Sequence[np.ndarray],
        blue_first: bool,
        wanted: Sequence[str] = ("flow",),
        flow: np.ndarray | None = None,
        levels: tuple[float, float] | None = None,
    ) -> list[np.ndarray]:
        """The `wanted` of OUTPUTS for two images. `flow`: a C-contiguous float32 array (H,W,2) to write to."""
        if self.process != os.getpid():  # forked, perhaps while another thread held the lock
            self.lock, self.process = threading.Lock(), os.getpid()
        one, two = (rows_of(image) for image in images)
        size = one.shape[:2]
        found: dict[str, np.ndarray] = {name: np.empty(size + OUTPUTS[name][0], OUTPUTS[name][1]) for name in wanted}
        if flow is not None:
            found["flow"] = flow
        outputs = tuple(found[name].ctypes.data if name in found else None for name in OUTPUTS)
        pair = described(one, blue_first), described(two, blue_first)
        arguments = ComputeArgs(ctypes.sizeof(ComputeArgs), pair, None, outputs, levels or (0, 0))
        self.call("mdflow_compute_ex", self.handle, byref(arguments))
        return [found[name] for name in wanted]


def text(name: str | None) -> bytes | None:
    return None if name is None else str(name).encode()


def takes(height: int, width: int) -> bool:
    """Whether frames of a size are within the limits."""
    return 0 < height * width <= MAX_PIXELS and max(height, width) <= MAX_SIDE


def rows_of(image: np.ndarray) -> np.ndarray:
    """An image as (H,W,C) of uint8, uint16 or float32 with no gaps in its rows: a crop is not copied."""
    if not isinstance(image, np.ndarray) or image.dtype.kind not in "uif":
        given = f"{image.dtype} array" if isinstance(image, np.ndarray) else type(image).__name__
        raise ValueError(f"Expected uint8 images, or gray ones of integers or floats, got {given}.")
    pixels = image[..., None] if image.ndim == 2 else image
    if pixels.ndim != 3 or pixels.shape[2] not in (1, 3, 4):
        raise ValueError(f"Expected an image (H,W) in gray, or (H,W,3) or (H,W,4) in colour, got {image.shape}.")
    if not takes(*pixels.shape[:2]):
        raise ValueError(f"Expected sides of 1 to {MAX_SIDE} and at most {MAX_PIXELS} pixels, got {image.shape}.")
    if pixels.dtype != np.uint8:
        if pixels.shape[2] > 1:
            raise ValueError(
                f"Expected uint8 for images in colour, got {image.dtype}; convert them to that, or to gray."
            )
        pixels = pixels.astype(np.uint16 if pixels.dtype.type is np.uint16 else np.float32, copy=False)
    plain = pixels[0].flags.c_contiguous and pixels.strides[0] >= pixels[0].nbytes
    return pixels if plain else pixels.copy(order="C")


def described(pixels: np.ndarray, blue_first: bool) -> Image:
    height, width, channels = pixels.shape
    gray = {1: GRAY, 2: GRAY16, 4: GRAY_FLOAT}[pixels.itemsize]
    layout = gray if channels == 1 else (RGB if channels == 3 else RGBA) + blue_first
    return Image(pixels.ctypes.data, width, height, pixels.strides[0], layout)
