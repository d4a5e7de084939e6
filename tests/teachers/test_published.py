"""Our flow against the documented calls of torchvision and ptlflow, with random weights in their download cache."""

import sys
from pathlib import Path
from urllib.error import URLError

import numpy as np
import pytest
import torch
from toy import Pairs

from mdflow import Predictor
from mdflow.errors import InputError
from mdflow.evaluation.evaluate import evaluate
from mdflow.networks.checkpoint import save_network
from teachers import load, untrained

FRAME = np.kron(np.random.default_rng(0).integers(0, 256, (36, 44, 3)), np.ones((4, 4, 1))).astype(np.uint8)


@pytest.fixture(autouse=True)
def cache(tmp_path, monkeypatch):
    def offline(*_, **__):
        raise URLError("offline")

    torch.manual_seed(0)
    monkeypatch.setenv("TORCH_HOME", str(tmp_path))
    monkeypatch.setattr(torch.hub, "download_url_to_file", offline)
    (tmp_path / "hub" / "checkpoints").mkdir(parents=True)
    return tmp_path / "hub" / "checkpoints"


def assert_same(network, pair, flow):
    expected = flow.permute(1, 2, 0).numpy()
    assert np.abs(Predictor(network)(*pair) - expected).max() < 1e-3 * np.abs(expected).max()


@pytest.mark.parametrize(("theirs", "ours"), [("raft_large", "raft"), ("raft_small", "raft_small")])
@torch.no_grad()
def test_torchvision(theirs, ours, cache, caplog):
    models = pytest.importorskip("torchvision.models")
    model, weights = models.get_model(theirs), models.get_model_weights(theirs).C_T_V2
    pair = FRAME[:128, :160], FRAME[2:130, 3:163]
    images = weights.transforms()(*(torch.tensor(image).permute(2, 0, 1)[None] for image in pair))
    model(*images, num_flow_updates=1)  # gives each batch normalisation statistics of its own
    torch.save(model.state_dict(), file := cache / Path(weights.url).name)
    flow = model.eval()(*images)[-1][0]
    for network in (load(f"torchvision:{theirs}"), load(f"torchvision:{theirs}", file), load(ours, file)):
        assert_same(network, pair, flow)
    assert "BSD-3-Clause" in caplog.text


@pytest.mark.parametrize("name", ["sea_raft_s", "neuflow2", "waft_dav2_a1", "rapidflow", "pwcnet"])
@torch.no_grad()
def test_ptlflow(name, cache, caplog):
    ptlflow = pytest.importorskip("ptlflow")
    from ptlflow.utils.io_adapter import IOAdapter

    model, pair = ptlflow.get_model(name).eval(), (FRAME[:131, :165], FRAME[2:133, 3:168])
    torch.save({"state_dict": model.state_dict()}, cache / Path(model.pretrained_checkpoints["things"]).name)
    inputs = IOAdapter(model, pair[0].shape[:2]).prepare_inputs([image[..., ::-1].copy() for image in pair])
    flow, network = model(inputs)["flows"][0, 0], load(f"ptlflow:{name}")
    assert_same(network, pair, flow)
    assert "LICENSE" in caplog.text
    assert Predictor(network).both(FRAME, FRAME).flow21.shape == (144, 176, 2)  # another size and batch
    save_network(cache / "w.safetensors", network)
    assert_same(load(f"ptlflow:{name}", cache / "w.safetensors"), pair, flow)


@pytest.mark.parametrize("package", ["torchvision", "ptlflow"])
def test_weights_that_cannot_be_had_are_explained(package):
    pytest.importorskip(package)
    with pytest.raises(InputError, match="download https"):
        load(f"{package}:raft_small")
    with pytest.raises(InputError, match="neither a file nor weights"):
        load(f"{package}:raft_small", "thing")


@pytest.mark.parametrize(("package", "module"), [("torchvision", "torchvision.models"), ("ptlflow", "ptlflow")])
def test_a_missing_package_names_its_extra(package, module, monkeypatch):
    monkeypatch.setitem(sys.modules, module, None)
    with pytest.raises(InputError, match=rf"\[{package}\]"):
        load(f"{package}:raft_small")


def test_options_cannot_make_ptlflow_import_code():
    with pytest.raises(InputError, match="takes numbers"):
        untrained("ptlflow:raft", loss_fn="mine.loss")


@pytest.mark.parametrize(("weights", "warned"), [("C_T_V2", []), ("DEFAULT", ["sintel", "kitti2015"])])
def test_weights_that_have_learned_a_benchmark_are_named_when_measured_on_it(weights, warned, cache, caplog):
    models = pytest.importorskip("torchvision.models")
    file = cache / Path(models.get_model_weights("raft_large")[weights].url).name
    torch.save(models.get_model("raft_large").state_dict(), file)
    for given in (weights, file):
        network, pairs = load("torchvision:raft_large", given, iterations=1), Pairs(1)
        for pairs.name in ("sintel", "kitti2015", "middlebury"):
            caplog.clear()
            evaluate(network, pairs)
            assert ("trained on the ground truth" in caplog.text) == (pairs.name in warned)


@pytest.mark.parametrize("name", ["dpflow", "waft_dav2_a1", "sea_raft_s"])
def test_models_that_compute_their_own_loss_can_be_trained(name):
    pytest.importorskip("ptlflow")
    network = untrained(f"ptlflow:{name}").train()
    network(*torch.rand(2, 1, 3, 128, 136))[-1].mean().backward()
    assert any(weight.grad is not None and weight.grad.any() for weight in network.parameters())


@pytest.mark.parametrize("name", ["memfof", "streamflow"])
def test_models_of_more_frames_are_explained(name):
    with pytest.raises(InputError, match="three or more frames"):
        load(f"ptlflow:{name}")


@pytest.mark.parametrize(("name", "file"), [("fastflownet", "fastflownet_ft_mix.pth"), ("pwcnet", "pwc_net.pth.tar")])
@torch.no_grad()
def test_our_networks_give_ptlflows_flow_where_costs_are_negative(name, file, tmp_path):
    model = pytest.importorskip("ptlflow").get_model(name).eval()
    state, costs = model.state_dict(), []
    for key in {"pconv2_3.0.weight", "conv2b.0.weight"} & state.keys():
        state[key][:] = 10 * (state[key][0] - state[key][0].mean((1, 2), keepdim=True))  # all channels turn together
    torch.save(dict(state), tmp_path / file)
    network, pair = load(name, tmp_path / file), (FRAME[:128, :128], FRAME[2:130, 3:131])
    network.correlate.register_forward_hook(lambda _, __, cost: costs.append(cost.min()))
    images = torch.tensor(np.stack(pair)).permute(0, 3, 1, 2).flip(1)[None] / 255
    if name == "pwcnet":  # ptlflow gives it RGB, where its authors give BGR, and enlarges the flow with aligned corners
        images, model.upsample1.align_corners = images.flip(2), False
    assert_same(network, pair, model({"images": images})["flows"][0, 0])
    assert min(costs) < -0.1
