"""Install the package from a wheel, an sdist and a git URL, as users do, and predict with each outside the checkout.

python scripts/check_package.py

In these three only mdflow itself is installed anew, beside the packages of the environment that runs this. The
kernels come compiled in the wheel. The other two are built as if there were no compiler, and give a wheel for every
platform; one of them then finds a compiler for the core's sources, the other does not.

Then the wheel is installed with the newest versions that setup.cfg allows, and each command runs once. Only torch keeps
its pinned version, since another one is gigabytes. Last, mdflow_core is built and tested beside NumPy and OpenCV alone,
on this Python and on the latest, which mdflow's other dependencies do not support yet.
"""

import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import venv
from pathlib import Path
from zipfile import ZipFile

ROOT = Path(__file__).resolve().parents[1]
CLIP = ROOT / "data" / "room.mp4"
NO_COMPILER = {"CXX": "no-compiler"}
ALL_STAGES = "a search, candidate fusion"  # what `predict` says only where the core runs
LARGEST_CORE = 5_000_000  # bytes of its wheel
LATEST_PYTHON = "python3.15"


def main() -> None:
    """Build, install, predict; an error ends it."""
    if not (latest := shutil.which(LATEST_PYTHON)):
        raise SystemExit(f"mdflow_core is tested on {LATEST_PYTHON}, which is not on the PATH; install it.")
    with tempfile.TemporaryDirectory(prefix="mdflow-package-") as folder:
        run([sys.executable, "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "-w", folder, "."], ROOT)
        run([sys.executable, "-c", f"from setuptools import build_meta; build_meta.build_sdist({folder!r})"], ROOT)
        (wheel,), (sdist,) = Path(folder).glob("*-py3-none-linux_x86_64.whl"), Path(folder).glob("*.tar.gz")
        assert len([name for name in ZipFile(wheel).namelist() if "/prebuilt/" in name]) == 6, "libraries are missing"
        check(Path(folder) / "from_wheel", str(wheel), {"HOME": folder} | NO_COMPILER, ALL_STAGES)
        check(Path(folder) / "from_sdist", str(sdist), {}, ALL_STAGES)
        check(Path(folder) / "from_git", f"git+file://{ROOT}", NO_COMPILER, "runs without its refiner")
        check_newest(Path(folder) / "newest", wheel)
        check_core(Path(folder) / "core", [sys.executable, latest])
    print("5 passed, 0 failed")


def check(place: Path, source: str, environment: dict[str, str], expected: str) -> None:
    """Install from a source in a place of its own, and predict a clip there in an environment; it says `expected`."""
    venv.create(place, with_pip=True)
    python = place / "bin" / "python"
    (own,) = place.glob("lib/python*/site-packages")
    (own / "others.pth").write_text(sysconfig.get_path("purelib") + "\n")
    install = ["install", "--quiet", "--no-deps", "--force-reinstall", source]
    run([str(python), "-m", "pip", *install], place, NO_COMPILER)
    said = run([str(place / "bin" / "mdflow"), "predict", str(CLIP), "-o", "flow", "--to", "5"], place, environment)
    assert (place / "flow" / "colour.mp4").stat().st_size > 0, f"nothing predicted from {source}"
    assert expected in said, said
    where = run([str(python), "-c", "import mdflow; print(mdflow.__file__)"], place, environment)
    assert where.startswith(str(own)), f"{source} was not installed, but {where}"
    print(f"predicted with mdflow from {source}", flush=True)


def check_newest(place: Path, wheel: Path) -> None:
    """Install the wheel as pip does without constraints, first plain and then with extras, and run each command."""
    venv.create(place, with_pip=True)
    python, script = str(place / "bin" / "python"), str(ROOT / "scripts" / "check_commands.py")
    (torch,) = (line for line in (ROOT / "constraints.txt").read_text().splitlines() if line.startswith("torch=="))
    for extras, flags in (("", []), ("[demo,export,lmdb]", ["--extras"])):
        installed = run([python, "-m", "pip", "install", f"{wheel}{extras}", torch], place)
        print(*(line for line in installed.splitlines() if line.startswith("Successfully installed")))
        print(run([python, script, *flags], place), end="", flush=True)


def check_core(place: Path, pythons: list[str]) -> None:
    """Build the wheel of mdflow_core, and test it in an environment of its own with each of these Pythons."""
    run([sys.executable, "-m", "pip", "wheel", "--no-deps", "-w", str(place), str(ROOT / "core")], place.parent)
    (wheel,) = place.glob("mdflow_core-*-py3-none-*.whl")
    assert wheel.stat().st_size <= LARGEST_CORE, f"{wheel.name} has {wheel.stat().st_size} bytes"
    python = str(place / "venv" / "bin" / "python")
    for one in pythons:
        run([one, "-m", "venv", "--clear", "venv"], place)
        run([python, "-m", "pip", "install", str(wheel), "opencv-contrib-python-headless"], place)
        run([python, str(ROOT / "core" / "tests" / "check_wheel.py")], place)
        version = run([python, "--version"], place).strip()
        print(f"computed with {wheel.name}, {wheel.stat().st_size / 1e6:.1f} MB, on {version}", flush=True)


def run(command: list[str], folder: Path, environment: dict[str, str] | None = None) -> str:
    """What a command says, run there without this checkout on Python's path."""
    clean = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"} | (environment or {})
    done = subprocess.run(command, cwd=folder, env=clean, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode:
        raise SystemExit(f"{' '.join(command)} failed:\n{done.stdout}")
    return done.stdout


if __name__ == "__main__":
    main()
