"""Write the core's built-in weights, and the flows that each of its builds is tested against.

python -m scripts.make_weights.pack_presets

Run it after a change of the default's weights or of a preset's stages. The flows are this machine's.
"""

from pathlib import Path

import cv2
import numpy as np

from mdflow.inference.core.plan import packed
from mdflow.inference.core.preset import built_in_plan
from mdflow.inference.presets import DEFAULT, PRESETS
from mdflow.kernels.core_library import open_context

CORE = Path(__file__).resolve().parents[2] / "core"
WEIGHTS, RECORDED = CORE / "weights" / "presets.mdflow", CORE / "tests" / "recorded"
EVERY = 3  # rows and columns of a flow that are kept, as core/tests/flows.cpp reads them


def presets() -> bytes:
    """All presets in one file, the default first."""
    return packed({speed: built_in_plan(speed) for speed in sorted(PRESETS, key=lambda speed: speed != DEFAULT)})


def compute_flow(speed: str) -> np.ndarray:
    """A preset's flow of the recorded frames, (rows,columns,2) float32."""
    one, two = (cv2.imread(str(RECORDED / name), cv2.IMREAD_COLOR_RGB) for name in ("1.ppm", "2.ppm"))
    assert one is not None and two is not None
    (flow,) = open_context(WEIGHTS, preset=speed).compute([one, two], False)
    return np.asarray(flow[::EVERY, ::EVERY], "<f4")


def main() -> None:
    """Write them all."""
    WEIGHTS.write_bytes(presets())
    for speed in PRESETS:
        (RECORDED / f"{speed}.f32").write_bytes(compute_flow(speed).tobytes())
    print(f"Wrote {WEIGHTS} and the flows in {RECORDED}.")


if __name__ == "__main__":
    main()
