"""Using an exported network: flow by ONNX Runtime, on a machine that need not have PyTorch."""

import json
import logging
import os
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np

from mdflow.deployment.frame import INPUTS, LONGEST_SIDE, STRIDE, WHITE
from mdflow.errors import InputError, missing
from mdflow.inference.exported import ExportedNetwork
from mdflow.system.paths import utf8_name

if TYPE_CHECKING:
    pass

_FIVE_LEVELS = 1024  # the longest side for which LadderFlow needs no more
_USUAL_STRIDE = 64  # FastFlowNet's, for a file that does not state its own


class OnnxPredictor(ExportedNetwork):
    """A file of `mdflow export` or `mdflow quantize`, called as mdflow.Predictor is.

    `size` is the (height, width) that the file takes, None for any. It also takes smaller images that the network
    pads to the same multiples of its stride. `threads` is how many cores it uses, by default all that the process may
    use. With `refine` the flow is brought nearer to the images behind the network
    (mdflow.inference.refiner.refinement). Raises InputError for a file that is no such network, or without the extra
    export.
    """

    def __init__(self, path: Path | str, threads: int = 0, refine: bool | int = False) -> None:
        self.path, self.refine = Path(path), int(refine)
        self.session = open_session(self.path, threads)
        inputs = {one.name: one for one in self.session.get_inputs()}
        if tuple(inputs) != INPUTS:
            raise InputError(f"'{path}' takes {', '.join(inputs)}; expected a file that `mdflow export` wrote.")
        self.takes_floats = inputs[INPUTS[0]].type == "tensor(float)"
        height, width = inputs[INPUTS[0]].shape[2:]
        self.size = (height, width) if isinstance(height, int) and isinstance(width, int) else None
        metadata = self.session.get_modelmeta().custom_metadata_map
        self._longest = int(metadata.get(LONGEST_SIDE, 0))
        self._stride = int(metadata.get(STRIDE, _USUAL_STRIDE))
        self._fixed_levels = metadata.get("network") == "ladderflow" and not self.size and not self._longest
        with suppress(KeyError, TypeError, ValueError):  # another network, or a file that was made by other means
            self._binning = int(json.loads(metadata["options"])["binning"])

    def _flow(self, image1: np.ndarray, image2: np.ndarray) -> np.ndarray:
        height, width = image1.shape[:2]
        self._check_levels(height, width)
        margins = self._margins(height, width)
        planes = [np.ascontiguousarray(image.transpose(2, 0, 1)[None]) for image in (image1, image2)]
        planes = [np.pad(plane, ((0, 0), (0, 0), *margins), mode="edge") for plane in planes]
        if self.takes_floats:
            planes = [plane.astype(np.float32) / WHITE["uint8"] for plane in planes]
        (flow,) = self.session.run(None, dict(zip(INPUTS, planes, strict=True)))
        (top, _), (left, _) = margins
        return np.ascontiguousarray(flow[0, :, top : top + height, left : left + width].transpose(1, 2, 0))

    def _check_levels(self, height: int, width: int) -> None:
        """Refuse frames for which a file says that it has too few levels; of an older file, warn once."""
        if 0 < self._longest < max(height, width):
            raise InputError(
                f"'{self.path}' takes sides of up to {self._longest} px, got {height}x{width}; "
                "export it with that --size and without --dynamic."
            )
        if self._fixed_levels and max(height, width) > _FIVE_LEVELS:
            self._fixed_levels = False
            logging.getLogger(__name__).warning(
                "'%s' is from an older mdflow and may miss fast motion in frames so large; export it again.", self.path
            )

    def _margins(self, height: int, width: int) -> tuple[tuple[int, int], tuple[int, int]]:
        """How many rows above and below, columns left and right bring an image to the file's size.

        With the file's own padding they are PyTorch's. InputError if that cannot be, since more would change the flow.
        """
        margins, size = [], self.size or (height, width)
        for full, length in zip(size, (height, width), strict=True):
            own, needed = -full % self._stride, -length % self._stride
            if length > full or length + needed != full + own:
                raise InputError(
                    f"'{self.path}' is for images of {size[0]}x{size[1]}, got {height}x{width}; "
                    "export it with that --size, or with --dynamic."
                )
            before = needed // 2 - own // 2
            margins.append((before, full - length - before))
        return margins[0], margins[1]


def open_session(path: Path, threads: int = 0):  # onnxruntime is optional: no type
    """The file as an onnxruntime.InferenceSession on the CPU; InputError when that fails."""
    try:
        import onnxruntime
    except ImportError as error:
        raise missing(f"'{path}' needs ONNX Runtime", "export") from error
    if not path.exists():
        raise InputError(f"'{path}' does not exist; expected an .onnx file that `mdflow export` wrote.")
    if not path.is_file() or path.suffix != ".onnx":
        raise InputError(f"'{path}' is not an .onnx file; expected one that `mdflow export` wrote.")
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = threads or confined_cores()
    options.log_severity_level = 3
    options.add_session_config_entry("session.intra_op.allow_spinning", "0")  # as mdflow.system.threads has it
    try:
        with utf8_name(path) as name:
            return onnxruntime.InferenceSession(name, options, providers=["CPUExecutionProvider"])
    except Exception as error:  # its exceptions have no common class below Exception
        raise InputError(f"'{path}' cannot be run by ONNX Runtime: {str(error).splitlines()[0]}.") from error


def confined_cores() -> int:
    """How many cores the process may use if that is not all of them, else 0.

    ONNX Runtime starts a thread for each core of the machine; two on one core take nearly twice the time of one.
    """
    usable = os.process_cpu_count() or 0
    return usable if usable != os.cpu_count() else 0
