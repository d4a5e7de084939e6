"""Which network, weights, fit and refinement each combination of arguments gets, in Python and as flags."""

import argparse
from pathlib import Path

import pytest
import torch
from own_refiner import with_plan

from mdflow import Predictor
from mdflow.commands import predict
from mdflow.inference.matching import shipped_network
from mdflow.inference.refiner.plans import PLANS, weights_of
from mdflow.kernels.core_library import has_core
from mdflow.kernels.native import without_kernels
from mdflow.networks.checkpoint import save_network
from mdflow.ops.padding import FITS
from mdflow.stored.shipped import PRESET_LADDERFLOW
from teachers import load

pytestmark = pytest.mark.skipif(not has_core(), reason="needs a compiler")

FAST, BALANCED = "run/speeds/fast.safetensors", "run/speeds/balanced.safetensors"
PLAIN, OLD = "run/network.safetensors", "old/network.safetensors"
FILES = {101: FAST, 102: BALANCED, 103: PLAIN, 104: OLD}  # by the first of their weights

# speed, other arguments: network, weights (None: shipped), the fit or by how much a preset shrinks a FastFlowNet's
# frames, the refiner's plan or the plain refinement's steps
TABLE = [
    (None, {}, ("fastflownet", None, 2, "balanced")),
    ("fastest", {}, ("fastflownet", None, 8, "fastest")),
    ("fast", {}, ("fastflownet", None, 4, "fast")),
    ("fast", {"fit": "pad"}, ("fastflownet", None, 4, "fast")),
    ("balanced", {}, ("fastflownet", None, 2, "balanced")),
    ("best", {"refine": True}, ("fastflownet", None, 2, "best")),
    ("fast", {"review": False}, ("fastflownet", None, 4, 0)),
    ("best", {"review": False, "refine": True}, ("fastflownet", None, 2, 2)),
    ("fastest", {"refine": False}, ("fastflownet", None, 8, 0)),
    ("fast", {"refine": False, "review": True}, ("fastflownet", None, 4, "fast")),
    ("balanced", {"fit": "half"}, ("fastflownet", None, "half", "balanced")),
    ("fast", {"size": (64, 128)}, ("fastflownet", None, "resize", "fast")),
    ("fastest", {"checkpoint": "run"}, ("ladderflow", FAST, "eighth", "fastest")),
    ("balanced", {"checkpoint": "run"}, ("ladderflow", BALANCED, "half", "balanced")),
    ("fast", {"checkpoint": "run", "fit": "pad"}, ("ladderflow", FAST, "pad", "fast")),
    ("fast", {"checkpoint": "run", "compile": True}, ("ladderflow", FAST, "quarter", "fast")),
    ("fast", {"checkpoint": "old"}, ("fastflownet", OLD, 4, "fast")),
    ("best", {"checkpoint": PLAIN}, ("fastflownet", PLAIN, 2, "best")),
    ("fast", {"checkpoint": FAST, "fit": "pad"}, ("ladderflow", FAST, "pad", "fast")),
    ("fast", {"network": "ladderflow"}, ("ladderflow", None, "quarter", "fast")),
    ("fast", {"network": "fastflownet"}, ("fastflownet", None, 4, "fast")),
    ("fast", {"network": "dis"}, ("dis", None, "small", 1)),
    ("balanced", {"network": "dis", "review": True}, ("dis", None, "pad", "balanced")),
    (None, {"network": "ladderflow"}, ("ladderflow", None, "pad", 0)),
    (None, {"network": "dis", "refine": True}, ("dis", None, "pad", 1)),
    (None, {"network": "dis", "review": True}, ("dis", None, "pad", "best")),
]
# Likewise, where some of the weights in FAST are not used.
UNUSED = [
    ("fast", {"checkpoint": "run", "review": False}, ("ladderflow", FAST, "quarter", 1)),
    ("fast", {"checkpoint": "run", "refine": False}, ("ladderflow", FAST, "quarter", 0)),
    ("fast", {"checkpoint": FAST, "review": False}, ("ladderflow", FAST, "quarter", 1)),
    ("best", {"checkpoint": FAST}, ("ladderflow", FAST, "half", "best")),
]


@pytest.fixture(scope="module", autouse=True)
def among_runs(tmp_path_factory):
    """In a folder with a run of `adapt`, and an old one that has no presets; nothing is compiled."""
    folder = tmp_path_factory.mktemp("runs")
    for mark, file in FILES.items():
        network = load("ladderflow" if "speeds" in file else "fastflownet")
        next(network.parameters()).data.fill_(mark)
        network._refiners = {"fast": with_plan(PLANS["fast"], weights_of("fast"))} if file == FAST else {}
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        save_network(folder / file, network)
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setattr("mdflow.inference.in_pytorch.compiled", lambda function: function)
        yield


def in_python(speed, network=None, **given):
    return Predictor(network and load(network), speed=speed, **given)


def by_flags(speed, **given):
    flags = ["clip", "-o", "out", "--device", "cpu"]
    for name, value in {"speed": speed, **given}.items():
        if isinstance(value, bool):
            flags += [f"--{name}" if value else f"--no-{name}"]
        elif value:
            flags += [f"--{name}", "x".join(map(str, value)) if name == "size" else value]
    parser = argparse.ArgumentParser()
    predict.add_arguments(parser)
    return predict.choose_predictor(parser.parse_args(flags))


def what_runs(predictor):
    mark = next((weight.flatten()[0].item() for weight in predictor.network.parameters()), None)
    fit = next((name for name in FITS if FITS[name] is predictor._engine._fit), "resize")
    if predictor._setup.preset.sets_scale:
        assert fit == "pad"
        fit = predictor.network.input_scale.factor
    return predictor.network.name, FILES.get(mark), fit, predictor.review or predictor.refine


@pytest.mark.parametrize(("speed", "given", "expected"), TABLE, ids=str)
def test_what_runs(speed, given, expected, recwarn, capsys):
    assert what_runs(in_python(speed, **given)) == what_runs(by_flags(speed, **given)) == expected
    assert not recwarn.list and not capsys.readouterr().err


@pytest.mark.parametrize(("speed", "given", "expected"), UNUSED, ids=str)
def test_weights_that_go_unused_are_a_warning(speed, given, expected, capsys):
    with pytest.warns(UserWarning, match=r"fast\.safetensors' is not used") as caught:
        assert what_runs(in_python(speed, **given)) == what_runs(by_flags(speed, **given)) == expected
    assert capsys.readouterr().err == f"Warning: {caught[0].message}\n" and caught[0].filename == __file__


def test_a_preset_does_not_read_the_attributes_of_a_foreign_module():
    module = torch.nn.Identity()
    module.name, module.options = "ladderflow", argparse.Namespace()
    assert Predictor(module, speed="best").describe() == (
        "Identity, then a variational refinement; in PyTorch, since the C library does not compute the network "
        "torch.nn.modules.linear:Identity"
    )


def test_a_predictor_says_what_it_runs():
    adapted = in_python("fast", checkpoint="run").describe()
    assert (
        adapted == f"ladderflow={Path(FAST)}, on frames of 1/4 the size, then the refiner as adapted; in the C library"
    )
    assert in_python(None, "dis", review=True).describe() == (
        "dis, then the refiner of best; in PyTorch, since the C library does not compute the network dis before the "
        "refiner"
    )


@pytest.mark.parametrize(
    ("speed", "given", "expected", "options"),
    [
        (None, {"checkpoint": "run"}, ("ladderflow", BALANCED, "half", "balanced"), {"coarse_steps": 3}),
        (None, {"checkpoint": BALANCED}, ("ladderflow", BALANCED, "pad", 0), {}),
        (None, {"option": "fine_iterations=2"}, ("fastflownet", None, "pad", 0), {"fine_iterations": 2}),
        ("best", {"option": "fine_iterations=2"}, ("fastflownet", None, "half", "best"), {"fine_iterations": 2}),
        ("fast", {"network": f"fastflownet={OLD}"}, ("fastflownet", OLD, 4, "fast"), {"fine_iterations": 0}),
        ("fast", {"network": "LadderFlow"}, ("ladderflow", None, "quarter", "fast"), {}),
    ],
)
def test_what_only_flags_can_ask_for(speed, given, expected, options):
    predictor = by_flags(speed, **given)
    assert what_runs(predictor) == expected and predictor.network.options.items() >= options.items()


def test_without_the_core_a_preset_keeps_its_network_and_ladderflow_takes_the_plain_refinement():
    with without_kernels():
        assert what_runs(in_python("fast")) == ("fastflownet", None, 4, 0)
        with pytest.warns(UserWarning, match="The adapted refiner.* is not used"):
            assert what_runs(in_python("fast", checkpoint="run")) == ("ladderflow", FAST, "quarter", 1)


@pytest.mark.parametrize("speed", list(PLANS))
def test_a_preset_with_ladderflow_has_the_one_that_its_refiner_was_trained_behind(speed):
    own = shipped_network(speed, "ladderflow").update.weight
    assert torch.equal(own, load("ladderflow", PRESET_LADDERFLOW).update.weight)
    assert not torch.equal(own, load("ladderflow").update.weight)


@pytest.mark.parametrize(("device", "name"), [(0, "cuda:0"), (torch.device("cuda", 1), "cuda:1"), (None, None)])
def test_a_device_is_named_as_in_pytorch(device, name, monkeypatch):
    setups = []
    monkeypatch.setattr("mdflow.inference.predictor._engine_of", lambda setup, _: setups.append(setup))
    Predictor(speed="fast", device=device)
    assert (setups[0].device.name, setups[0].device.is_gpu) == (name, name is not None)
