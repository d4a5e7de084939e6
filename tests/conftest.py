"""Which tests `make test-fast` leaves out."""

from pathlib import Path

import pytest
import torch

from mdflow.system.lanes import in_lanes

TESTS = Path(__file__).parent
SLOW = (  # files and folders whose tests train, export, start processes or compile
    "adaptation",
    "benchmarks",
    "commands",
    "data/curation",
    "demo_page/test_browser.py",
    "demo_page/test_static_page.py",
    "demo_page/test_static_presets.py",
    "deployment",
    "evaluation/test_evaluate.py",
    "examples",
    "kernels/test_building.py",
    "kernels/test_triton.py",
    "kernels/test_triton_census.py",
    "kernels/test_triton_correlation.py",
    "legacy",
    "networks",
    "scripts",
    "system/test_ranks.py",
    "system/test_threads.py",
    "teachers",
    "test_bad_input.py",
    "test_imports.py",
    "test_old_paths.py",
    "test_python_page.py",
    "test_recipes.py",
    "training",
)
QUICK = ("commands/test_command_line.py", "networks/test_upsampling.py", "networks/test_raft_update.py")  # of those


@pytest.fixture
def two_threads():
    """PyTorch has two threads, whatever the machine."""
    before = torch.get_num_threads()
    torch.set_num_threads(2)
    yield
    torch.set_num_threads(before)


@pytest.fixture
def lanes(two_threads):
    """Two lanes are open."""
    with in_lanes():
        yield


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark slow tests, and those that wait for a second library of kernels."""
    for item in items:
        path = item.path.relative_to(TESTS)
        places = {place.as_posix() for place in (path, *path.parents)}
        if "other_registers" in item.fixturenames or (places & set(SLOW) and path.as_posix() not in QUICK):
            item.add_marker(pytest.mark.slow)
