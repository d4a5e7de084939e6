"""How the kernels in C++ become a library: on a machine that has none yet, or beforehand, for a wheel.

It imports nothing but the standard library, because setup.py reads it where torch is not installed.
"""

import hashlib
import os
import shlex
import shutil
import stat
import subprocess
import sys
import tempfile
import warnings
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

SOURCES = Path(__file__).with_name("cpp")
PREBUILT = Path(__file__).with_name("prebuilt")  # the libraries that came with a wheel
FLAGS = {"AVX2": ["-mavx2", "-mfma"], "AVX512": ["-mavx512f", "-mfma"]}  # by the name that PyTorch gives a processor
MATRIX_FLAGS = ["-mavx512bw", "-mavx512vl", "-mavx512bf16", "-mamx-tile", "-mamx-bf16"]  # also, with a matrix unit
OPTIONS = ["-O3", "-fno-trapping-math", "-std=c++17", "-fopenmp", "-shared", "-fPIC"]
VARIANTS = [*FLAGS.values(), FLAGS["AVX512"] + MATRIX_FLAGS]  # those that a wheel has
# The core's sources: an installed package has a copy beside this file, a checkout has them at its top.
CORE = SOURCES.with_name("core") if SOURCES.with_name("core").is_dir() else SOURCES.parents[2] / "core"
MODULES = [CORE / "python" / "mdflow_core" / f"{name}.py" for name in ("binding", "cuts", "stream")]  # that mdflow uses
PRESETS = CORE / "weights" / "presets.mdflow"  # scripts/make_weights/pack_presets.py writes it
_STEPS = SOURCES.with_name("core_steps.cpp")
_CORE_OPTIONS = "-O3 -fno-trapping-math -fno-math-errno -ffp-contract=fast -std=c++17 -pthread -shared -fPIC -Wno-psabi"
_CORE_OPTIONS += " -fvisibility=hidden -DMDFLOW_EXPORTS -DMDFLOW_ONE_TARGET -DMDFLOW_NO_PRESETS"
_CORE_OPTIONS += " -static -Wa,-muse-unaligned-vector-move" if sys.platform == "win32" else ""  # as core/CMakeLists.txt


def compiler_command() -> list[str] | None:
    """$CXX, which may have arguments of its own ("ccache g++"), or g++; None where there is no such program."""
    words = shlex.split(os.environ.get("CXX", "").replace(os.sep, "/")) or ["g++"]
    program = shutil.which(words[0])
    if program is None and "CXX" in os.environ:
        warnings.warn(f"CXX={os.environ['CXX']} is not a program, so the slower PyTorch code is used.", stacklevel=2)
    return None if program is None else [program, *words[1:]]


def library_name(folder: Path, command: Sequence[str]) -> str:
    """The file name of the library that a command makes of a folder; another one for every change of either."""
    content = b"".join(file.read_bytes() for file in sorted(folder.iterdir()))
    return f"{folder.name}-{hashlib.sha256(content + ' '.join(command).encode()).hexdigest()[:16]}.so"


def prebuilt_library(folder: Path, flags: Sequence[str]) -> Path:
    """Where a wheel has the library of a folder for processors with these flags."""
    return PREBUILT / library_name(folder, flags)


def core_files() -> list[Path]:
    """All that the core's library is made of."""
    found = [file for folder in ("include", "src") for file in (CORE / folder).rglob("*")]
    return sorted(file for file in found if file.suffix in (".h", ".cpp"))


def core_sources() -> list[str]:
    """core_steps.cpp has the pipeline, for the one processor that the compiler is told of."""
    return [
        str(_STEPS),
        *(str(CORE / "src" / f"{name}.cpp") for name in ("mdflow", "model", "network", "heap", "team")),
    ]


def core_command(compiler: Sequence[str], flags: Sequence[str]) -> list[str]:
    flags = ["-mavx512bw", *flags] if "-mavx512f" in flags else flags  # PyTorch's AVX512 includes it
    return [*compiler, *_CORE_OPTIONS.split(), *flags, f"-I{CORE / 'include'}", f"-I{CORE / 'src'}"]


def core_name(words: Sequence[str]) -> str:
    """As `library_name`, and the same wherever the sources lie."""
    content = b"".join(file.read_bytes() for file in (*core_files(), _STEPS))
    return f"core-{hashlib.sha256(content + ' '.join([_CORE_OPTIONS, *words]).encode()).hexdigest()[:16]}.so"


def compile_library(command: list[str], sources: list[str], library: Path) -> None:
    """Compile under another name first, so that no other process sees half of it."""
    library.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=library.parent) as folder:
        made, objects = Path(folder) / library.name, [f"{folder}/{Path(source).stem}.o" for source in sources]
        steps = [[*command, "-c", source, "-o", to] for source, to in zip(sources, objects, strict=True)]
        with ThreadPoolExecutor(os.process_cpu_count()) as pool:
            list(pool.map(run, steps))
        run([*command, *objects, "-o", str(made)])
        if not library.exists():  # another process may have been quicker, and Windows replaces no loaded library
            made.replace(library)


def run(command: list[str]) -> None:
    """A step of a compilation; CalledProcessError has what the compiler said."""
    subprocess.run(command, check=True, capture_output=True, encoding="utf-8", errors="replace")


def sources_of(folder: Path) -> list[str]:
    """The files of a folder that are compiled."""
    return [str(file) for file in sorted(folder.glob("*.cpp"))]


def cache_folders(name: str) -> Iterator[Path]:
    """Where compiled code may lie: ~/.cache/mdflow/NAME, then the same in this user's folder of temporary files.

    The second one is for users without a home, or with one that cannot be written to. OSError where it belongs to
    somebody else, whose code must not be run.
    """
    with suppress(RuntimeError):  # there is no home
        yield Path.home() / ".cache" / "mdflow" / name
    if sys.platform == "win32":  # where each user has a folder of temporary files
        yield Path(tempfile.gettempdir()) / "mdflow" / name
        return
    folder = Path(tempfile.gettempdir()) / f"mdflow-{os.getuid()}"
    folder.mkdir(mode=0o700, exist_ok=True)
    found = folder.lstat()
    if found.st_uid != os.getuid() or found.st_mode & (stat.S_IWGRP | stat.S_IWOTH) or not stat.S_ISDIR(found.st_mode):
        raise PermissionError(f"{folder} is not this user's own folder")
    yield folder / name


def writable_cache(name: str) -> Path:
    """The first of `cache_folders` that can be written to, made if it is missing; OSError if there is none."""
    for folder in cache_folders(name):
        with suppress(OSError):
            folder.mkdir(parents=True, exist_ok=True)
            if os.access(folder, os.W_OK):
                return folder
    raise PermissionError("There is no folder for compiled code; set HOME to one that can be written to")
