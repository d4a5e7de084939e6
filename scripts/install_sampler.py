"""Build spatial-correlation-sampler for the installed PyTorch, and install it beside that.

python scripts/install_sampler.py [--cpu] [flags of pip install]

pip alone cannot: the package's setup.py asks for C++17, and PyTorch's headers need C++20. The build needs a C++
compiler and the CUDA toolkit of PyTorch's major version, whose folder CUDA_HOME names if nvcc is not on the PATH.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

RELEASE = "spatial-correlation-sampler==0.5.0"


def main() -> None:
    """Download the source, correct it, and install it."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cpu", action="store_true", help="build without CUDA and unoptimised, as the tests need it")
    arguments, flags = parser.parse_known_args()
    with tempfile.TemporaryDirectory(prefix="mdflow-sampler-") as name:
        # Its setup.py asks where CUDA is, even to tell its version.
        pip("download", "--no-binary", ":all:", "--dest", name, RELEASE, CUDA_HOME=name)
        shutil.unpack_archive(next(Path(name).glob("*.tar.gz")), name)
        (setup,) = Path(name).glob("*/setup.py")
        replace(setup, b"'-std=c++17', ", b"'-O0', '-g0', " if arguments.cpu else b"")
        if arguments.cpu:
            replace(setup, b"CPU_ONLY = False", b"CPU_ONLY = True")
            binding = setup.parent / "Correlation_Module" / "correlation_sampler.cpp"
            replace(binding, b"#include <c10/cuda/CUDAGuard.h>", b"")
        pip("install", "--force-reinstall", *flags, str(setup.parent))


def pip(*words: str, **environment: str) -> None:
    """Run a command of pip that builds with the installed PyTorch; its failure ends the script."""
    command = [sys.executable, "-m", "pip", *words, "--no-deps", "--no-build-isolation"]
    if status := subprocess.run(command, env=os.environ | environment).returncode:
        raise SystemExit(status)


def replace(file: Path, old: bytes, new: bytes) -> None:
    """Replace a piece of a source file."""
    file.write_bytes(file.read_bytes().replace(old, new))


if __name__ == "__main__":
    main()
