import pickle

import pytest
import torch
from safetensors.torch import save_file

import teachers
from mdflow import Predictor
from mdflow.errors import InputError
from mdflow.networks import NETWORKS, create
from mdflow.networks.checkpoint import save_network
from mdflow.networks.scaled_fastflownet import ScaledFastFlowNet
from teachers import RELEASES, load, untrained


@pytest.fixture
def network():
    """FastFlowNet is the one whose keys are those of its release."""
    torch.manual_seed(0)
    return create("fastflownet", normalize=False)


def same_weights(a, b):
    other = b.state_dict()
    return all(torch.equal(value, other[key]) for key, value in a.state_dict().items())


@pytest.mark.parametrize("wrap", [lambda s: s, lambda s: {"state_dict": s, "epoch": 3}, lambda s: {"model": s}])
@pytest.mark.parametrize("prefix", ["", "module."])
def test_a_released_file_is_read_as_it_is(network, tmp_path, wrap, prefix):
    state = {prefix + key: value for key, value in network.state_dict().items()}
    torch.save(wrap(state), tmp_path / "released.pth")
    loaded = load("fastflownet", tmp_path / "released.pth")
    assert same_weights(network, loaded)
    assert not loaded.training
    assert not loaded.normalize


class Lightning(torch.nn.Module):
    """A module of the user's around a network."""

    def __init__(self, network):
        super().__init__()
        self.net, self.scale = network, torch.nn.Parameter(torch.ones(1))


@pytest.mark.parametrize(
    "save",
    [
        lambda network: network.state_dict(),
        lambda network: {"epoch": 3, "model_state_dict": network.state_dict(), "optimizer": {"state": {}}},
        lambda network: torch.nn.DataParallel(network).state_dict(),
        lambda network: torch.optim.swa_utils.AveragedModel(network).state_dict(),
        lambda network: {"state_dict": Lightning(network).state_dict()},
        lambda network: {"student": create("raft_small").state_dict(), "teacher": network.state_dict()},
    ],
    ids=["bare", "tutorial", "parallel", "averaged", "wrapped", "two"],
)
def test_a_state_dict_of_ours_carries_its_options(tmp_path, save):
    """As `torch.save(network.state_dict(), path)` does; with the release's options the flow would be 50 px off."""
    network = create("fastflownet", normalize=True, fine_iterations=2)
    torch.save(save(network), tmp_path / "mine.pth")
    loaded = load("fastflownet", tmp_path / "mine.pth")
    assert same_weights(network, loaded)
    assert loaded.options == network.options
    assert load("fastflownet", tmp_path / "mine.pth", fine_iterations=0).fine_iterations == 0


def test_a_state_dict_of_ours_is_one_for_any_program(tmp_path):
    network = create("fastflownet")
    torch.save(network.state_dict(), tmp_path / "mine.pth")
    state = torch.load(tmp_path / "mine.pth", weights_only=True)
    assert all(isinstance(value, torch.Tensor) for value in state.values())
    assert state.keys() == {name for name, _ in (*network.named_parameters(), *network.named_buffers())}
    ScaledFastFlowNet().load_state_dict(state, strict=True)


@pytest.mark.parametrize("name", ["fastflownet", "raft_small"])
def test_weights_that_have_lost_their_options_are_recognised(tmp_path, caplog, name):
    """A copy of the tensors alone, or a file of an earlier version."""
    network = load(name)
    torch.save({key: value.clone() for key, value in network.state_dict().items()}, tmp_path / "mine.pth")
    assert load(name, tmp_path / "mine.pth").options == network.options
    assert "mine.pth' does not say the options of its network" in caplog.text


def test_weights_with_keys_of_ours_have_options_of_ours(tmp_path):
    network = create("pwcnet")
    torch.save(dict(network.state_dict()), tmp_path / "mine.pth")
    assert load("pwcnet", tmp_path / "mine.pth").normalize


def test_our_own_file_carries_its_options(tmp_path):
    network = create("raft_small", iterations=3)
    save_network(tmp_path / "network.safetensors", network)
    loaded = load("raft_small", tmp_path / "network.safetensors")
    assert same_weights(network, loaded)
    assert loaded.iterations == 3
    assert load("raft_small", tmp_path / "network.safetensors", iterations=5).iterations == 5


def test_our_own_file_of_another_network_is_refused(network, tmp_path):
    save_network(tmp_path / "network.safetensors", network)
    with pytest.raises(InputError, match=r"network.safetensors' holds .*'fastflownet', expected 'raft'"):
        load("raft", tmp_path / "network.safetensors")


def test_weights_that_do_not_fit_are_refused_with_what_is_wrong(network, tmp_path):
    state = network.state_dict()
    state["odd.weight"] = state.pop("rconv2.0.weight")
    state["up3.bias"] = torch.zeros(5)
    torch.save(state, tmp_path / "released.pth")
    with pytest.raises(InputError) as error:
        load("fastflownet", tmp_path / "released.pth")
    message = str(error.value)
    assert "missing: rconv2.0.weight" in message
    assert "unexpected: odd.weight" in message
    assert "up3.bias (5,) instead of (2,)" in message


def test_weights_of_another_release_are_refused(network, tmp_path):
    torch.save(dict(network.state_dict()), tmp_path / "released.pth")
    with pytest.raises(InputError, match="do not fit"):
        load("raft", tmp_path / "released.pth")


class Malicious:
    """Runs code of the attacker's choice in whoever unpickles it."""

    def __init__(self, target):
        self.target = target

    def __reduce__(self):
        return (open, (str(self.target), "w"))


@pytest.mark.parametrize("save", [torch.save, lambda value, path: path.write_bytes(pickle.dumps(value, 2))])
def test_pickled_code_is_refused_and_not_run(tmp_path, save):
    save({"weight": Malicious(tmp_path / "owned")}, tmp_path / "released.pth")
    with pytest.raises(InputError, match=r"released\.pth"):
        load("fastflownet", tmp_path / "released.pth")
    assert not (tmp_path / "owned").exists()


@pytest.mark.parametrize("suffix", [".pth", ".pt", ".safetensors"])
@pytest.mark.parametrize("content", [None, b"", b"not weights at all"])
def test_files_that_hold_no_weights_are_refused_by_name(tmp_path, suffix, content):
    path = tmp_path / f"broken{suffix}"
    if content is not None:
        path.write_bytes(content)
    with pytest.raises(InputError, match="broken"):
        load("fastflownet", path)


def test_a_file_without_a_state_dict_is_refused(tmp_path):
    torch.save([torch.zeros(2)], tmp_path / "list.pth")
    with pytest.raises(InputError, match=r"list.pth' holds no state dict"):
        load("fastflownet", tmp_path / "list.pth")


def test_a_foreign_safetensors_file_is_refused(tmp_path):
    save_file({"weight": torch.zeros(2)}, tmp_path / "foreign.safetensors")
    with pytest.raises(InputError, match="does not say which network"):
        load("fastflownet", tmp_path / "foreign.safetensors")


def test_unknown_names_are_answered_with_the_known_ones():
    with pytest.raises(InputError, match=r"expected one of .*raft_mdflow"):
        load("nobody")
    with pytest.raises(InputError, match=r"did you mean 'raft_mdflow'\?"):
        load("raft_mdflo")


def test_a_release_names_a_network_without_its_weights_too():
    network = untrained("raft_mdflow", iterations=2)
    assert network.name == "raft"
    assert network.options == create("raft", **RELEASES["raft_mdflow"].options, iterations=2).options


@pytest.mark.parametrize("name", [name for name in NETWORKS if name in RELEASES])
def test_a_networks_own_name_gives_it_new_as_one_trains_it_not_as_its_release_was(name):
    """A FastFlowNet without cosines, as released, would sit at zero flow for thousands of steps."""
    assert untrained(name).options == create(name).options


def test_without_shipped_weights_the_source_is_named():
    with pytest.raises(InputError, match=r"ships no weights for 'raft_mdflow'.*https://"):
        load("raft_mdflow")


def test_networks_without_parameters_need_no_weights():
    assert load("zero").name == "zero"


@pytest.mark.parametrize("name", RELEASES)
def test_every_release_makes_its_network_and_says_where_it_is_from(name):
    release = RELEASES[name]
    assert create(release.network, **release.options).stride
    assert release.source.startswith("https://")
    assert release.licence
    assert release.published


def test_weights_of_another_network_are_refused_with_its_name(tmp_path):
    torch.save(dict(create("raft_small").state_dict()), tmp_path / "weights.pth")
    with pytest.raises(InputError, match="they are those of 'raft_small'"):
        load("raft", tmp_path / "weights.pth")
    assert load("raft_small", tmp_path / "weights.pth").options == create("raft_small").options


def test_shipped_weights_serve_unless_an_option_changes_the_tensors(tmp_path, monkeypatch):
    monkeypatch.setattr(teachers, "WEIGHTS", tmp_path)
    assert not teachers.fits_shipped("raft", {})
    save_network(tmp_path / "raft.safetensors", network := create("raft"))
    assert same_weights(network, load("raft", "shipped"))
    assert teachers.fits_shipped("raft", {"iterations": 3})
    assert not teachers.fits_shipped("raft", {"context_norm": "instance"})
    with pytest.raises(InputError, match=r"and \d+ more\. They were trained with context_norm=batch"):
        load("raft", context_norm="instance")


def test_newly_shipped_weights_do_not_change_the_options_of_stored_tensors(tmp_path, monkeypatch):
    monkeypatch.setattr(teachers, "WEIGHTS", tmp_path)
    torch.manual_seed(0)
    network = create("pwcnet")
    torch.save(dict(network.state_dict()), tmp_path / "mine.pth")
    save_network(tmp_path / "pwcnet.safetensors", create("pwcnet", align_corners=False))
    assert load("pwcnet", tmp_path / "mine.pth").options == network.options


def test_fastflownet_is_the_network_of_the_default():
    default = Predictor().network
    assert all(same_weights(default, load("fastflownet", word)) for word in (None, "shipped", "default"))
    assert not torch.equal(default.decoder3.conv7.weight, load("fastflownet", "older").decoder3.conv7.weight)
