"""Builds the package, and with a compiler its kernels too, so that users of a wheel need none.

The names, versions and files stand in setup.cfg.
"""

import platform
import runpy
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

from setuptools import Distribution, setup
from setuptools.command.bdist_wheel import bdist_wheel
from setuptools.command.build_py import build_py

building = SimpleNamespace(
    **runpy.run_path(str(Path(__file__).resolve().with_name("mdflow") / "kernels" / "building.py"))
)
COMPILER = building.compiler_command()
X86 = platform.machine().lower() in ("x86_64", "amd64")


class WithKernels(build_py):
    """Python files, recipes, the core's files, and libraries for each kind of processor that the compiler knows."""

    def run(self) -> None:
        """Editable installations have no library: it would be old after the first change of a kernel."""
        if self.editable_mode:
            return super().run()
        shutil.rmtree(self.build_lib, ignore_errors=True)  # or files that are gone would come back from there
        super().run()
        for file in (*building.core_files(), *building.MODULES, building.PRESETS):
            copy = Path(self.build_lib, "mdflow", "kernels", "core", file.relative_to(building.CORE))
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, copy)
        shutil.copytree(Path("configs", "recipes"), Path(self.build_lib, "mdflow", "_recipes"))
        return self.add_libraries(COMPILER) if COMPILER else None

    def add_libraries(self, compiler: list[str]) -> None:
        """The core on every system, the kernels for training on Linux with x86-64."""
        processors: list[list[str]] = [[], *building.FLAGS.values()] if X86 else [[]]
        for flags in processors:
            self.add_library(building.core_name(flags), building.core_command(compiler, flags), building.core_sources())
        for flags in building.VARIANTS if X86 and sys.platform == "linux" else []:
            command = [*compiler, *building.OPTIONS, *flags]
            self.add_library(
                building.library_name(building.SOURCES, flags), command, building.sources_of(building.SOURCES)
            )

    def add_library(self, name: str, command: list[str], sources: list[str]) -> None:
        """A compiler that is too old for a processor leaves its library to the machine that wants it."""
        try:
            building.compile_library(command, sources, Path(self.build_lib, "mdflow", "kernels", "prebuilt", name))
        except subprocess.CalledProcessError as error:
            print(f"no library by {' '.join(command)}: {error.stderr}", file=sys.stderr)


class ForAnyPython(bdist_wheel):
    """The kernels know neither Python nor torch, so one wheel serves every version of them."""

    def get_tag(self) -> tuple[str, str, str]:
        """py3, no ABI, and the platform."""
        return "py3", "none", super().get_tag()[2]


class Compiled(Distribution):
    """A package that belongs to one platform where there is a compiler, and to all where there is none."""

    def has_ext_modules(self) -> bool:
        """Whether it has files for one platform."""
        return COMPILER is not None


setup(cmdclass={"build_py": WithKernels, "bdist_wheel": ForAnyPython}, distclass=Compiled)
