from contextlib import contextmanager

import pytest
import torch

from mdflow.kernels import core_library, native
from mdflow.kernels.kept import made


@pytest.fixture
def on_threads():
    """A block in which PyTorch has so many threads."""

    @contextmanager
    def block(count):
        before = torch.get_num_threads()
        torch.set_num_threads(count)
        try:
            yield
        finally:
            torch.set_num_threads(before)

    return block


@pytest.fixture
def other_library(monkeypatch):
    """Within the test the library is looked for anew, by what the test changes before its first use."""
    monkeypatch.setattr(native, "known_panel", None)
    monkeypatch.setattr(native, "known_unit", False)
    native.native_library.cache_clear()
    core_library.library.cache_clear()
    made.clear()
    yield
    monkeypatch.undo()
    native.native_library.cache_clear()
    core_library.library.cache_clear()
    made.clear()


@pytest.fixture
def other_registers(monkeypatch, other_library):
    """The kernels for the other width of registers, and without a matrix unit.

    A processor with AVX-512 takes 16 numbers at once; the same sources are compiled so, for this one to imitate.
    """
    capability = torch.backends.cpu.get_cpu_capability()
    wide = ["-DWIDE_LANES"] if capability == "AVX2" else ["-mno-avx512f", "-U__AVX512F__", "-mavx2"]
    monkeypatch.setitem(native.FLAGS, capability, [*native.FLAGS[capability], *wide])
    monkeypatch.setattr(native, "MATRIX_FLAGS", [])
    assert native.panel() == (32 if capability == "AVX2" else 16)
    assert not native.has_matrix_kernels()
