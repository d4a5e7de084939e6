"""What tests share, and which of them `make test` and `make test-fast` run."""

import copy
import functools
import gc
import logging
import os
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import torch

from mdflow.data.datasets import synthetic
from mdflow.deployment import export
from mdflow.kernels import building, core_library, native
from mdflow.networks import create

TESTS = Path(__file__).parent
SLOW = (  # files and folders whose tests train, export, start processes or compile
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
    "networks",
    "scripts",
    "system/test_ranks.py",
    "system/test_spawning.py",
    "system/test_threads.py",
    "teachers",
    "test_bad_input.py",
    "test_imports.py",
    "test_python_page.py",
    "test_recipes.py",
    "training",
)
NOT_SLOW = ("commands/test_command_line.py", "networks/test_upsampling.py", "networks/test_raft_update.py")  # of those
QUICK = {  # what `make test` runs: in each folder these files test_NAME.py, except tests that are marked slow there
    ".": "config docs fast_paths opencv",
    "applications": "interpolate interpolated_video points warp",
    "benchmarks": "result_tables shipped_errors",
    "commands": "command_line predict_command",
    "data": "cuts division flow_files held_out io mixture parts previous sample sample_camera sample_drive",
    "data/augment": "*",
    "data/curation": "small_things",
    "data/datasets": "*",
    "data/decoding": "*",
    "data/packing": "*",
    "data/reading": "*",
    "synthetic": "drives recording scene",
    "data/sequences": "*",
    "demo_page": "desk guard upload viewing",
    "deployment": "frame",
    "distillation": "*",
    "labels/drives": "*",
    "labels": "confidence label_stages",
    "evaluation": "examine label_quality metrics quality submission validation",
    "inference": "*",
    "inference/outputs": "*",
    "inference/refiner": "backward hard_scenes local_planes pipeline special_cases stored_plans",
    "kernels": "activation census cosines gates half kept ladder listed_correlation mixing native normalization "
    "refine_flow second_derivatives settling shapes windows winograd",
    "networks": "checkpoint create one_decoder raft_update recorded sizes upsampling",
    "ops": "*",
    "reports": "*",
    "scripts": "as_typed featureless make_environment settings_page",
    "system": "cuda on_windows paths processor stopping",
    "teachers": "load roads",
    "training": "augment clock unsupervised",
    "training/runs": "folder",
}
COSTLY_FIXTURES = "kept_traces", "other_registers"  # their tests stand in a row, so that one process gets them


@pytest.fixture(scope="session", autouse=True)
def shared_textures():
    """Synthetic sets of one seed share their procedural textures, which take seconds to make; none may change them."""
    make_textures = synthetic.make_textures

    @functools.lru_cache(maxsize=32)
    def kept(count, seed):
        textures = make_textures(count, seed)
        for texture in textures:
            texture.flags.writeable = False
        return textures

    def shared(count, seed, folder=None):
        return list(kept(count, seed)) if folder is None else make_textures(count, seed, folder)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(synthetic, "make_textures", shared)
        yield


@pytest.fixture(scope="session", autouse=True)
def no_waiting_for_the_disk():
    """Checkpoints need not outlive a loss of power here. The descriptor is still checked."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(os, "fsync", os.fstat)
        yield


@pytest.fixture(scope="session")
def kept_traces():
    """An untrained LadderFlow, and the exporter's tracing with a memory."""
    torch.manual_seed(0)
    return create("ladderflow").eval(), functools.cache(export.traced)


@pytest.fixture
def ladderflow_to_export(kept_traces, monkeypatch):
    """A LadderFlow whose exports at one size share one trace, which takes most of a minute."""
    network, traced = kept_traces
    monkeypatch.setattr(export, "traced", lambda *arguments: copy.deepcopy(traced(*arguments)))
    return network


def pytest_configure() -> None:
    """Compile both libraries before the workers start; with a compiler, a failure is an error and no reason to skip."""
    # pytest listens to each logger that does not propagate. With a listener here, PyTorch prints every graph it traces.
    traces = logging.getLogger("torch.__trace")
    traces.handlers, traces.propagate = [], True
    libraries = [core_library.library, *([native.native_library] if native.processor_flags() else [])]
    with warnings.catch_warnings(record=True) as said, ThreadPoolExecutor() as pool:
        warnings.simplefilter("always")
        found = list(pool.map(lambda library: library(), libraries))
    if None in found and building.compiler_command():
        raise pytest.UsageError("The C++ sources do not compile.", *(str(one.message) for one in said))


def pytest_collection_finish() -> None:
    """The garbage collector need not look through PyTorch and thousands of tests again and again."""
    gc.freeze()
    gc.set_threshold(20_000)


def is_quick(file: Path) -> bool:
    """Whether QUICK names a file of tests."""
    names = QUICK.get(file.parent.relative_to(TESTS).as_posix(), "")
    return any(file.match(f"test_{name}.py") for name in names.split())


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """`make test` does not even import the other files."""
    if config.option.markexpr == "quick" and collection_path.match("test_*.py") and not is_quick(collection_path):
        return True
    return None


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark slow tests, and those that wait for a second library of kernels; and the quick ones."""
    items.sort(key=lambda item: [name not in item.fixturenames for name in COSTLY_FIXTURES])
    for item in items:
        path = item.path.relative_to(TESTS)
        places = {place.as_posix() for place in (path, *path.parents)}
        marked_slow = item.get_closest_marker("slow") or "other_registers" in item.fixturenames
        if marked_slow or (places & set(SLOW) and path.as_posix() not in NOT_SLOW):
            item.add_marker(pytest.mark.slow)
        if is_quick(item.path) and not marked_slow:
            item.add_marker(pytest.mark.quick)


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """CI's log shows a failure at once, long before the summary."""
    if report.failed and "CI" in os.environ and "PYTEST_XDIST_WORKER" not in os.environ:
        print(f"\n{report.nodeid} failed:\n{report.longreprtext[-2000:]}", flush=True)
