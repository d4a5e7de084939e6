"""Write the core's built-in weights, and the flows that each of its builds is tested against.

python -m scripts.make_weights.pack_presets

Run it after a change of the presets' network, of a plan or of a plan's weights. The flows are those of the reference
steps in Python. It also writes the FastFlowNets of the core's tests, with PyTorch's flows.
"""

from pathlib import Path
from typing import Any

import cv2
import numpy as np

from mdflow import Predictor, read_image
from mdflow.inference.core.built_in import built_in_plan
from mdflow.inference.core.fastflownet import fastflownet_plan
from mdflow.inference.core.plan import packed
from mdflow.inference.predictor import image_tensor
from mdflow.inference.presets import DEFAULT, PRESETS
from scripts.make_weights.refiner.preset import preset_flow
from teachers import load

CORE = Path(__file__).resolve().parents[2] / "core"
WEIGHTS, RECORDED = CORE / "weights" / "presets.mdflow", CORE / "tests" / "recorded"
EVERY = 3  # rows and columns of a flow that are kept, as core/tests/flows.cpp reads them
_STILL_LIMITS = (1.0, 3.0), (0.0, 0.25), (0.125, 0.375), (0.125, 0.375)  # of the recorded heads
_FASTFLOWNETS: dict[str, dict[str, Any]] = {  # the options of each, by its name in core/tests/testing.h
    "half": {"shrink": 2, "fine_iterations": 0, "head": True},
    "full": {"shrink": 1, "fine_iterations": 0, "head": True, "border": "replicate"},
    "headless": {"shrink": 2, "fine_iterations": 1, "coarse_passes": 1},
}


def presets() -> bytes:
    """All presets in one file, the default first."""
    return packed({speed: built_in_plan(speed) for speed in sorted(PRESETS, key=lambda speed: speed != DEFAULT)})


def reference_flow(speed: str) -> np.ndarray:
    """Of the recorded frames, (rows,columns,2) float32."""
    one, two = (cv2.imread(str(RECORDED / name), cv2.IMREAD_COLOR_RGB) for name in ("1.ppm", "2.ppm"))
    assert one is not None and two is not None
    flow = preset_flow(speed, one, two)
    return flow.transpose(1, 2, 0)[::EVERY, ::EVERY].astype("<f4")


def _fastflownets() -> dict[str, Any]:
    """The networks of the recorded file. It stands for the files that users have stored, so its bytes stay."""
    networks: dict[str, Any] = {name: load("fastflownet", **options) for name, options in _FASTFLOWNETS.items()}
    for network in (one for one in networks.values() if one.head):
        network.refinement.still_limits.numpy()[:] = _STILL_LIMITS
    return networks


def _record_fastflownets() -> None:
    networks = _fastflownets()
    plans = {name: fastflownet_plan(network) for name, network in networks.items()}
    (RECORDED / "fastflownet.mdflow").write_bytes(packed(plans))
    images = [image_tensor(read_image(RECORDED / name)) for name in ("1.ppm", "2.ppm")]
    for name, network in networks.items():
        flow = np.asarray(Predictor(network)(*images))[0].transpose(1, 2, 0)
        (RECORDED / f"{name}.f32").write_bytes(flow[::EVERY, ::EVERY].astype("<f4").tobytes())


def main() -> None:
    """Write them all."""
    WEIGHTS.write_bytes(presets())
    for speed in PRESETS:
        (RECORDED / f"{speed}.f32").write_bytes(reference_flow(speed).tobytes())
    _record_fastflownets()
    print(f"Wrote {WEIGHTS} and the flows in {RECORDED}.")


if __name__ == "__main__":
    main()
