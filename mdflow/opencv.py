"""In place of OpenCV's DIS flow: one line of a program changes, the rest stays.

dis = cv2.DISOpticalFlow_create(cv2.DISOPTICAL_FLOW_PRESET_FAST)
dis = DenseFlow(speed="fast")

flow = dis.calc(previous, next, None)
"""

import logging
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import cv2
import numpy as np

from mdflow.data.limits import check_pixels
from mdflow.deployment.runtime import OnnxPredictor
from mdflow.errors import InputError
from mdflow.inference.predictor import Predictor

FAR = 16  # pixels: motion that a network finds more surely if it is told of it

log = logging.getLogger(__name__)


class DenseFlow:
    """Dense flow that is called as cv2.DISOpticalFlow is, by the networks that come with mdflow or by an ONNX file.

    `speed` is "fastest", "fast", "balanced" or "best"; by default "balanced". A `checkpoint` without a speed runs as it
    was trained. `onnx` is a file of `mdflow export` or `mdflow quantize`, run as it was exported, without PyTorch.
    `device`: "cuda" for a GPU. `background` and `camera_step`: as Predictor's. Raises InputError for an unknown speed
    and for a file that is no such network.
    """

    def __init__(
        self,
        speed: str | None = None,
        onnx: Path | str | None = None,
        device: str = "cpu",
        checkpoint: Path | str | None = None,
        background: str = "still",
        camera_step: bool = True,
    ) -> None:
        if onnx is not None and checkpoint is not None:
            raise InputError(f"'{onnx}' is a network with its weights; leave out the checkpoint.")
        if onnx is not None and not camera_step:
            raise InputError(f"'{onnx}' runs as it was exported; export it with --no-camera-step instead.")
        if onnx is not None and (speed or background != "still" or str(device) != "cpu"):
            raise InputError(f"'{onnx}' runs as it was exported; leave out speed, device and background.")
        self._settings: dict[str, object] = {}
        self.predict: Callable[..., Any]
        if onnx is not None:
            self.predict = OnnxPredictor(onnx)
        else:
            self.predict = Predictor(
                speed=speed,
                device=device,
                checkpoint=checkpoint,
                background=background,
                camera_step=camera_step,
            )

    def calc(self, I0: Any, I1: Any, flow: Any = None) -> Any:
        """The flow (H,W,2) float32 in pixels from I0 to I1, uint8 images (H,W) in gray or (H,W,3) in BGR.

        `flow`: None, or what is known of the motion. As by OpenCV a float32 array or cv2.UMat takes the result too, one
        that is empty or of another size counts as None, and any cv2.UMat gives cv2.UMat. Raises InputError for other
        images.
        """
        image1, image2 = (as_rgb(image) for image in (I0, I1))
        if image1.shape != image2.shape:
            raise InputError(f"Both images must have the same size, got {image1.shape[:2]} and {image2.shape[:2]}.")
        known = flow.get() if isinstance(flow, cv2.UMat) else flow
        fits = np.shape(known) == (*image1.shape[:2], 2)
        dx, dy = common_motion(np.asarray(known)) if fits else (0, 0)
        found = self.predict(image1, moved_back(image2, dx, dy))
        if dx or dy:
            found += np.array([dx, dy], np.float32)
        if fits and isinstance(known, np.ndarray) and known.dtype == np.float32 and known.flags.writeable:
            if isinstance(flow, cv2.UMat):
                cv2.copyTo(found, None, flow)  # type: ignore[call-overload]
            else:
                flow[:] = found
            return flow
        return cv2.UMat(found) if any(isinstance(one, cv2.UMat) for one in (I0, I1, flow)) else found

    def clear(self) -> None:
        """Nothing is kept from one call to the next."""

    collectGarbage = clear

    def empty(self) -> bool:
        """Never: there is a network."""
        return False

    def getDefaultName(self) -> str:
        """What it is called among OpenCV's algorithms."""
        return "DenseOpticalFlow.mdflow"

    def __getattr__(self, name: str) -> Callable[..., Any]:
        """The settings of DIS flow, such as setFinestScale: they can be read back but change nothing, which is said."""
        if not name.startswith(("set", "get")) or not hasattr(cv2.DISOpticalFlow, name):
            raise AttributeError(f"'DenseFlow' has no '{name}'")
        if name.startswith("set"):
            return partial(self._set, name)
        return lambda: self._settings.get(f"set{name[3:]}", getattr(cv2.DISOpticalFlow.create(), name)())

    def _set(self, name: str, val: object) -> None:  # OpenCV's name of the argument
        if name not in self._settings:
            log.warning("%s is a setting of DIS flow and changes nothing here; choose a preset instead", name)
        self._settings[name] = val


def as_rgb(image: Any) -> np.ndarray:
    """A uint8 image in gray or BGR, as OpenCV has it, as (H,W,3) RGB."""
    pixels = image.get() if isinstance(image, cv2.UMat) else image
    if not isinstance(pixels, np.ndarray) or pixels.dtype != np.uint8:
        given = f"{pixels.dtype} array" if isinstance(pixels, np.ndarray) else type(pixels).__name__
        raise InputError(f"Expected uint8 images in gray or BGR, got {given}; read them by cv2.imread.")
    if pixels.ndim == 3 and pixels.shape[2] == 1:
        pixels = pixels[..., 0]
    if not pixels.size or not (pixels.ndim == 2 or (pixels.ndim == 3 and pixels.shape[2] == 3)):
        raise InputError(f"Expected an image (H,W) in gray or (H,W,3) in BGR, got {pixels.shape}.")
    check_pixels(pixels.shape[1], pixels.shape[0], "The image")
    return cv2.cvtColor(pixels, cv2.COLOR_GRAY2RGB if pixels.ndim == 2 else cv2.COLOR_BGR2RGB)


def common_motion(flow: np.ndarray) -> tuple[int, int]:
    """The motion (dx, dy) that most of a flow has, in whole pixels; none where it is small or not known."""
    dx, dy = np.median(flow.reshape(-1, 2), axis=0)
    return (round(float(dx)), round(float(dy))) if FAR <= np.hypot(dx, dy) < min(flow.shape[:2]) else (0, 0)


def moved_back(image: np.ndarray, dx: int, dy: int) -> np.ndarray:
    """The image with what lies at (x + dx, y + dy) at (x, y); its border goes on beyond it."""
    if not (dx or dy):
        return image
    way = cv2.INTER_NEAREST | cv2.WARP_INVERSE_MAP
    matrix = np.array([[1, 0, dx], [0, 1, dy]], np.float32)
    moved = cv2.warpAffine(image, matrix, image.shape[1::-1], flags=way, borderMode=cv2.BORDER_REPLICATE)
    return np.asarray(moved)
