"""Other people's programs, which open what mdflow writes; scripts/install_readers.sh installs them."""

import os
import shutil
import subprocess

import pytest


def program(name: str) -> str:
    """Where a program is; without it the test is skipped."""
    return shutil.which(name) or shutil.which(name, path="/usr/sbin") or pytest.skip(f"not installed: {name}")


def output_of(name: str, *arguments: str | os.PathLike[str]) -> bytes:
    """What a program prints."""
    done = subprocess.run([program(name), *arguments], capture_output=True, timeout=300)
    assert done.returncode == 0, done.stderr.decode(errors="replace")
    return done.stdout
