"""Run a built example, and compare what it gives with the recorded flows. Needs Python alone.

python3 core/tests/check_examples.py flow|camera [EMULATOR ...] PROGRAM
"""

import math
import os
import struct
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import fmean

CORE = Path(__file__).resolve().parents[1]
RECORDED = CORE / "tests" / "recorded"
WIDTH, HEIGHT, EVERY = 203, 150, 3


def said(*command: str | Path, status: int = 0) -> str:
    """What a command prints; a window needs no screen."""
    environment = os.environ | {"QT_QPA_PLATFORM": "offscreen"}
    done = subprocess.run(
        command, env=environment, capture_output=True, encoding="utf-8", errors="replace", timeout=300
    )
    assert done.returncode == status, done
    return done.stderr if status else done.stdout


def vectors(content: bytes) -> list[tuple[float, ...]]:
    """Pairs of floats."""
    return list(struct.iter_unpack("<2f", content))


def check_flow(program: list[str], folder: Path) -> None:
    """examples/c, with the built-in weights and with a file."""
    one, two, out = RECORDED / "1.ppm", RECORDED / "2.ppm", folder / "out.flo"
    recorded = vectors((RECORDED / "balanced.f32").read_bytes())
    for weights in ([], [CORE / "weights" / "presets.mdflow"]):
        out.unlink(missing_ok=True)
        said(*program, one, two, out, *weights)
        assert out.read_bytes()[:12] == struct.pack("<4s2i", b"PIEH", WIDTH, HEIGHT)
        flow = vectors(out.read_bytes()[12:])
        kept = [flow[y * WIDTH + x] for y in range(0, HEIGHT, EVERY) for x in range(0, WIDTH, EVERY)]
        off = fmean(math.dist(*both) for both in zip(kept, recorded, strict=True))
        assert off < 0.01, off
    print(f"example in C       {off:.5f} px from the recorded flow")
    assert "no .mdflow file" in said(*program, one, two, out, one, status=1)
    assert "Expected a binary .ppm" in said(*program, out, two, out, status=1)


def check_camera(program: list[str], folder: Path) -> None:
    """examples/camera: images as a video, into a film; then that film, in a window."""
    for number, name in enumerate("121"):
        (folder / f"{number}.ppm").write_bytes((RECORDED / f"{name}.ppm").read_bytes())
    lines = said(*program, folder / "%d.ppm", folder / "out.mp4").splitlines()
    there, back = ([float(word) for word in line.split()[4:6]] for line in lines)
    recorded = [fmean(one) for one in zip(*vectors((RECORDED / "fast.f32").read_bytes()), strict=True)]
    off = math.dist(there, recorded)
    assert off < 0.1, (there, recorded)  # of all pixels, and of every ninth
    assert math.dist(back, [-one for one in there]) < 0.5 * math.hypot(*there), (there, back)
    print(f"example in C++     {off:.5f} px from the mean of the recorded flow")
    assert said(*program, folder / "out.mp4").count("mean motion") == 1
    assert "No frame from" in said(*program, folder / "none.mp4", status=1)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        {"flow": check_flow, "camera": check_camera}[sys.argv[1]](sys.argv[2:], Path(temporary))
