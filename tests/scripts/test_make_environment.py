"""How `make` gets its environment, with shell scripts in the places of Python and pip."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PYTHON = """#!/bin/sh
case "$1" in
  -V) echo Python 3.{minor}.0;;
  -c) exec "{real}" -S -c "import sys; sys.version_info = (3, {minor}, 0); $2";;
  -m) if [ "$3" = --clear ]; then rm -r "$4"; shift; fi
      mkdir -p "$3/bin"; touch "$3/pyvenv.cfg"
      [ -e "$3/bin/python" ] || cp "$0" "$3/bin/python"  # venv keeps a Python that is there
      printf '#!/bin/sh\\necho pip of $("%s/bin/python" -V) "$@"\\n' "$3" > "$3/bin/pip"; chmod +x "$3/bin/pip";;
esac
"""

pytestmark = pytest.mark.skipif(not shutil.which("make") or sys.platform == "win32", reason="no make")


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    for name in ("Makefile", ".python-version", "setup.cfg", "pyproject.toml", "constraints.txt"):
        shutil.copy(ROOT / name, tmp_path)
    for minor in (9, 14, 15):
        (python := tmp_path / f"python3.{minor}").write_text(PYTHON.format(minor=minor, real=sys.executable))
        python.chmod(0o755)
    return tmp_path


def make(clone: Path, minor: int) -> subprocess.CompletedProcess[str]:
    command = ["make", "-s", ".venv/.ready", f"PYTHON=./python3.{minor}"]
    return subprocess.run(command, cwd=clone, env={"PATH": os.environ["PATH"]}, capture_output=True, text=True)


@pytest.mark.parametrize(("minor", "found"), [(9, "Python 3.9.0"), (15, "Python 3.15.0"), (13, "missing")])
def test_a_python_that_does_not_suit_makes_nothing(clone: Path, minor: int, found: str) -> None:
    done = make(clone, minor)
    assert done.returncode and f"needs Python 3.14, and ./python3.{minor} is {found}." in done.stderr
    assert not (clone / ".venv").exists()


def test_the_environment_of_an_old_python_is_made_anew(clone: Path) -> None:
    subprocess.run(["./python3.9", "-m", "venv", ".venv"], cwd=clone, check=True)
    done = make(clone, 14)
    assert not done.returncode and "pip of Python 3.14.0 install" in done.stdout and "--quiet" not in done.stdout


def test_a_good_environment_is_kept(clone: Path) -> None:
    subprocess.run(["./python3.14", "-m", "venv", ".venv"], cwd=clone, check=True)
    (own := clone / ".venv" / "installed by the user").touch()
    assert "pip of Python 3.14.0 install" in make(clone, 9).stdout and own.exists()


def test_a_folder_that_is_no_environment_is_not_emptied(clone: Path) -> None:
    (own := clone / ".venv" / "notes").mkdir(parents=True)
    assert not make(clone, 14).returncode and own.exists()
