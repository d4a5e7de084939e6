"""The library of kernels: taken from the wheel, or compiled once for each user, or done without."""

import ctypes
import pwd
import tempfile
import warnings

import pytest
import torch

from mdflow.kernels import building, loading, native
from mdflow.kernels.building import SOURCES, cache_folders, compiler_command, writable_cache
from mdflow.kernels.native import panel
from mdflow.networks.convolution import Convolution

needs_kernels = pytest.mark.skipif(panel() is None, reason="no kernels for this processor, or no compiler")


@pytest.fixture
def sources(tmp_path):
    """A folder with a library that compiles at once."""
    folder = tmp_path / "kernel"
    folder.mkdir()
    (folder / "one.cpp").write_text('extern "C" int one() { return 1; }\n')
    return folder


@pytest.fixture
def no_home(monkeypatch):
    """A user whom the system does not know, as in many containers."""

    def unknown(user):
        raise KeyError(user)

    monkeypatch.delenv("HOME")
    monkeypatch.setattr(pwd, "getpwuid", unknown)


def test_a_compiler_may_have_arguments(monkeypatch):
    monkeypatch.setenv("CXX", "sh -c 'a b'")
    program, *words = compiler_command()
    assert program.endswith("/sh") and words == ["-c", "a b"]


def test_a_compiler_that_is_not_there_is_said(monkeypatch):
    monkeypatch.setenv("CXX", "no-such-compiler -O3")
    with pytest.warns(UserWarning, match="no-such-compiler"):
        assert compiler_command() is None


@pytest.mark.usefixtures("other_library")
@pytest.mark.parametrize("missing", ["compiler", "processor"])
def test_without_a_compiler_or_for_other_processors_there_is_no_library(missing, monkeypatch):
    if missing == "compiler":
        monkeypatch.setenv("CXX", "no-such-compiler")
    else:
        monkeypatch.setattr(torch.backends.cpu, "get_cpu_capability", lambda: "DEFAULT")
    with warnings.catch_warnings(action="ignore"):  # of the compiler; see test_native
        assert native.native_library(SOURCES) is None
        layer, x = Convolution(32, 32, 3, padding=1), torch.randn(1, 32, 16, 16)
        assert "Winograd" not in type(layer(x).grad_fn).__name__


def test_the_core_is_built_for_the_processor_that_pytorch_sees():
    assert loading.core_flags() == building.FLAGS.get(torch.backends.cpu.get_cpu_capability(), [])


def test_a_compiler_that_fails_is_a_warning_with_its_words(monkeypatch, tmp_path):
    compiler = tmp_path / "compiler"
    compiler.write_text("#!/bin/sh\necho 'out of luck' >&2\nexit 1\n")
    compiler.chmod(0o755)
    sources = tmp_path / "kernel"
    sources.mkdir()
    (sources / "one.cpp").write_text("int one() { return 1; }\n")
    monkeypatch.setenv("CXX", str(compiler))
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(torch.backends.cpu, "get_cpu_capability", lambda: "AVX2")
    with pytest.warns(UserWarning, match="kernel could not be compiled.*out of luck"):
        assert native.native_library(sources) is None


@needs_kernels
def test_a_library_is_compiled_once_and_then_read(monkeypatch, tmp_path):
    sources = tmp_path / "kernel"
    sources.mkdir()
    (sources / "one.cpp").write_text('extern "C" int one() { return 1; }\n')
    monkeypatch.setenv("HOME", str(tmp_path))
    library = native.native_library(sources)
    assert isinstance(library, ctypes.CDLL) and library.one() == 1
    native.native_library.cache_clear()
    monkeypatch.setattr(loading, "compile_library", lambda *_: pytest.fail("compiled again"))
    assert native.native_library(sources).one() == 1
    native.native_library.cache_clear()


@needs_kernels
@pytest.mark.parametrize("home", ["/dev/null", None])
def test_without_a_home_it_is_kept_among_temporary_files(home, monkeypatch, tmp_path, sources, request):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    if home:
        monkeypatch.setenv("HOME", home)
    else:
        request.getfixturevalue("no_home")
    assert native.native_library(sources).one() == 1
    (kept,) = tmp_path.glob("mdflow-*/native/*.so")
    assert kept.parents[1].stat().st_mode & 0o077 == 0
    assert writable_cache("compiled") == kept.parents[1] / "compiled"


@pytest.mark.usefixtures("no_home")
def test_what_others_can_write_to_is_not_run(monkeypatch, tmp_path):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    (folder,) = cache_folders("native")
    folder.parent.chmod(0o777)
    with pytest.raises(PermissionError, match="not this user's own"):
        list(cache_folders("native"))


@needs_kernels
@pytest.mark.parametrize("damaged", [False, True])
def test_the_wheels_own_library_is_taken_if_it_can_be(damaged, monkeypatch, tmp_path, sources, capsys):
    monkeypatch.setattr(building, "PREBUILT", tmp_path / "prebuilt")
    monkeypatch.setenv("HOME", str(tmp_path))
    flags = native.processor_flags()
    file = building.prebuilt_library(sources, flags)
    building.compile_library([*compiler_command(), *building.OPTIONS, *flags], building.sources_of(sources), file)
    if damaged:
        file.write_bytes(b"for another system")
    loading.say_compiling.cache_clear()  # a process says it once
    assert native.native_library(sources).one() == 1
    assert ("compiling" in capsys.readouterr().err) == damaged
