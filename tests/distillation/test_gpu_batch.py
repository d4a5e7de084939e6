"""The batch size on a GPU, which is pretended."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from pretended_gpu import pretended_gpus
from test_stored_runs import begin, planned, requests, unpack

from mdflow.distillation.pretraining import config_of
from mdflow.training.request import Request


@pytest.fixture(autouse=True)
def machine(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setattr("os.sched_getaffinity", lambda _: range(8), raising=False)
    monkeypatch.setattr("mdflow.training.request.shareable_bytes", lambda: 16 << 30)
    with pretended_gpus():
        yield


def batches(request: Request) -> list[int]:
    config, turns = planned(request)
    return [turn.config(config).batch_size for turn in turns]


@pytest.mark.parametrize(
    ("settings", "sizes"), [("", [4, 32]), ("batch_size=6", [6, 6]), ("offline=false", [4, 4]), ("device=cpu", [1, 2])]
)
def test_only_fastflownet_gets_a_larger_batch(settings: str, sizes: list[int]) -> None:
    assert batches(Request({}, overrides=["device=cuda", *settings.split()])) == sizes


@pytest.mark.parametrize(
    ("network", "recipe", "size"), [("fastflownet", None, 32), ("fastflownet", "paper", 4), ("raft", None, 4)]
)
def test_pretraining_does_the_same(network: str, recipe: str | None, size: int) -> None:
    assert config_of(Request({"device": "cuda", "network__name": network}, recipe))[1].batch_size == size


def test_fastflownet_from_random_weights_gets_larger_crops_on_a_gpu() -> None:
    crops = [config_of(Request({"device": device}))[1].augment.crop for device in ("cuda", "cpu")]
    assert crops == [(256, 320), (192, 256)]


def test_a_stored_run_keeps_the_batch_that_a_small_gpu_gave_it(tmp_path: Path) -> None:
    with pytest.MonkeyPatch.context() as small:
        small.setattr("mdflow.training.request.gpu_bytes", lambda _: (2 << 30, 2 << 30))
        run = begin(Request({"out": tmp_path / "run", "device": "cuda"}))
    assert [batches(request) for request in requests(run).values()] == [[4, 4]] * 3


def test_the_plan_of_a_release_keeps_its_batch_on_a_gpu(tmp_path: Path) -> None:
    plan = unpack(tmp_path) / "df51e3c" / "default" / "plan.yaml"
    assert batches(Request({"device": "cuda"}, file=plan)) == batches(Request({}, file=plan))


@pytest.mark.parametrize("memory", [80 << 30, 8 << 30, 1 << 30])
def test_a_larger_batch_sees_new_pairs_as_often(memory: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("mdflow.training.request.gpu_bytes", lambda _: (memory, memory))
    turns = [planned(Request({"device": device}))[1][1] for device in ("cpu", "cuda")]
    assert [turn.pair_every * turn.settings["batch_size"] for turn in turns] == [64, 64]


@pytest.mark.parametrize(
    ("settings", "steps"),
    [
        ("batch_size=2", 32),
        ("batch_size=64", 1),
        ("batch_size=2 teacher_turn.batch_size=8", 8),
        ("batch_size=2 teacher_turn.pair_every=5", 5),
    ],
)
def test_a_typed_batch_gets_a_new_pair_after_64_samples(settings: str, steps: int, tmp_path: Path) -> None:
    run = begin(Request({"out": tmp_path / "run", "device": "cuda"}, overrides=settings.split()))
    assert [planned(request)[1][1].pair_every for request in requests(run).values()] == [steps] * 3
