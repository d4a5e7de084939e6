"""What `--compile` asks of PyTorch on a GPU. No graph is recorded here: a stand-in reuses its output as one does."""

from concurrent.futures import ThreadPoolExecutor

import pytest
import torch
from pretended_gpu import pretended_gpus

from mdflow.errors import InputError
from mdflow.inference.compiled import compiled
from mdflow.inference.predictor import Predictor
from mdflow.kernels import triton_check
from mdflow.networks import create


def test_a_gpu_replays_a_graph_whose_results_outlive_the_next_call(monkeypatch):
    modes, output = [], torch.zeros(2)

    def compile_(function, dynamic, mode=None):
        return lambda image: modes.append(mode) or [output.copy_(function(image))]

    monkeypatch.setattr(torch, "compile", compile_)
    with pretended_gpus():
        negated, image = compiled(torch.neg), torch.ones(2, device="cuda")
        with torch.no_grad():
            (first,), (second,), _ = negated(image), negated(2 * image), negated(3 * image.cpu())
        negated(image)
    assert modes == ["reduce-overhead", "reduce-overhead", None, None]
    assert (first.tolist(), second.tolist()) == ([-1, -1], [-2, -2])


@pytest.mark.parametrize(
    ("is_installed", "capability", "lack"),
    [(False, (8, 6), "is not installed"), (True, (6, 1), "below compute capability 7"), (True, (8, 6), "cannot run")],
)
def test_a_gpu_without_triton_is_refused_at_once(monkeypatch, is_installed, capability, lack):
    with pretended_gpus(), monkeypatch.context() as patch:
        patch.setattr("mdflow.kernels.HAS_TRITON", is_installed)
        patch.setattr(torch.cuda, "get_device_capability", lambda device: capability)
        patch.setattr(torch, "compile", lambda function, **_: function)
        with pytest.raises(InputError, match=f"needs Triton, which .*{lack}.* leave out --compile"):
            Predictor(create("ladderflow"), device="cuda", compile=True)
        Predictor(create("ladderflow"), device="cpu", compile=True)
        if lack == "cannot run":
            triton_check.known[torch.device("cuda", 0)] = True
            Predictor(create("ladderflow"), device="cuda", compile=True)


def test_other_threads_compile_for_many_sizes_too(monkeypatch):
    monkeypatch.setattr(torch, "compile", lambda function, **_: function)
    limit = compiled(lambda: torch._dynamo.config.recompile_limit)
    with ThreadPoolExecutor(1) as other:
        assert other.submit(limit).result() >= 1024
