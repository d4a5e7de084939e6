"""The recipes of the students and of the head, cut down to seconds."""

import sys
from pathlib import Path

import pytest
import torch
import yaml
from safetensors.torch import load_file
from torch import nn

from mdflow.networks import create
from mdflow.networks.head import SHIPPED
from scripts.make_weights import recipes
from teachers import load
from teachers.from_raft import UPDATE
from teachers.recognise import MOTION, error_of

ROOT = Path(__file__).parents[2]


@pytest.fixture(autouse=True)
def seeded():
    torch.manual_seed(0)


@pytest.fixture
def make(tmp_path, monkeypatch):
    """The network of a shipped recipe, from one clip and with one step for each training."""

    def call(name, *settings, **changes):
        recipe = yaml.safe_load((ROOT / "configs" / "shipped" / f"{name}.yaml").read_text(encoding="utf-8"))
        (tmp_path / "recipe.yaml").write_text(
            yaml.safe_dump(recipe | {"textures": ["room.mp4"]} | changes, sort_keys=False)
        )
        words = ["make_weights.py", tmp_path / "recipe.yaml", "-o", tmp_path, "--videos", ROOT / "data"]
        words += [f"--set={one}" for one in ("minutes=0.00001", "texture_count=4", "size=[128,128]", *settings)]
        monkeypatch.setattr(sys, "argv", list(map(str, words)))
        assert recipes.main() == 0
        path = tmp_path / (UPDATE if name == "deqflow" else f"{name}.safetensors")
        return (
            load_file(path)
            if name in ("head", "deqflow")
            else load(name.partition("_")[0] if name.endswith(("_roads", "_default")) else name, path)
        )

    return call


@pytest.mark.slow
@pytest.mark.parametrize("name", ["raft", "pwcnet"])
def test_a_grown_network_sees_motion_after_a_few_pairs(name, make):
    assert error_of(make(name, "pairs=12", "motion=[2,12]")) < MOTION / 4


@pytest.mark.slow
def test_the_whole_raft_learns_from_video_and_keeps_its_statistics(make):
    network = make("raft", "synthetic=0", stages={"raft": {"method": "train_whole", "network.init": "shipped"}})
    changed = [key for key, one in load("raft").state_dict().items() if not torch.equal(one, network.state_dict()[key])]
    assert {key.partition(".")[0] for key in changed} == {"features", "context", "update", "upsampling"}
    assert not [key for key in changed if "running" in key] and error_of(network) < MOTION / 10


@pytest.mark.slow
def test_the_heads_recipe_starts_from_steps_that_already_refine(make):
    network = load("fastflownet", "older", shrink=2, fine_iterations=0, head=True)
    network.refinement.load_state_dict(make("head", "pairs=4", "batch_size=1"))
    assert error_of(network) < 0.7 * error_of(load("fastflownet", "older", shrink=2, fine_iterations=0))


@pytest.mark.slow
def test_a_head_goes_on_from_the_weights_that_it_is_given(make):
    stage = {"method": "train", "network.init": "shipped", "pairs": 1}
    trained, start = make("head", stages={"head": stage}), load_file(SHIPPED)
    assert 0 < max((trained[key] - start[key]).abs().max() for key in start) < 1e-3


@pytest.mark.slow
def test_two_processes_move_every_layer_though_each_optimises_only_half(make):
    network = make("raft", stages={"raft": {"method": "train_whole", "network.init": "shipped", "processes": 2}})
    start = load("raft").state_dict()
    assert not [key for key, one in network.named_parameters() if one.dim() > 1 and torch.equal(one, start[key])]
    assert error_of(network) < MOTION / 10


@pytest.mark.slow
def test_lightflow_starts_near_zero_flow_and_is_trained_on_the_flow_that_it_gives(make):
    from scripts.make_weights.students.lightflow import partial_flow

    network, images = make("lightflow", "batch_size=2"), torch.rand(2, 1, 3, 64, 128)
    assert error_of(network) == pytest.approx(MOTION, abs=1)
    torch.testing.assert_close(partial_flow(network, *images, 6), 4 * network(*images)[0], atol=1e-4, rtol=0)


@pytest.mark.parametrize(("kernel", "stride", "padding"), [(3, 1, 1), (3, 2, 1), ((1, 5), 1, (0, 2))])
@torch.no_grad()
def test_least_squares_recover_a_convolution(kernel, stride, padding):
    from scripts.make_weights.students.layers import fit

    wanted, found = (nn.Conv2d(4, 3, kernel, stride, padding) for _ in range(2))
    maps = torch.randn(3, 4, 16, 22) + 1
    fit(found, maps, wanted(maps))
    torch.testing.assert_close(found.state_dict(), wanted.state_dict(), atol=5e-3, rtol=0)


@torch.no_grad()
def test_pwcnet_holds_the_features_of_fastflownet():
    from scripts.make_weights.students.pwcnet import copy_encoder, teacher, their_features

    network, fast, images = create("pwcnet", centred=True), teacher(), torch.rand(2, 1, 3, 64, 128) / 4
    copy_encoder(network.encoder, fast)
    found = [their_features(one, level) for level, one in enumerate(network.encode(*images)[0], 2)]
    torch.testing.assert_close(found, fast.encode(*images)[0], atol=1e-4, rtol=0)


@pytest.mark.slow
def test_deqflows_recipe_starts_from_rafts_update_block_and_writes_only_that(make):
    trained, start = make("deqflow", "synthetic=1"), load("raft").update.state_dict(prefix="update.")
    assert trained.keys() == start.keys()
    assert 0 < max((trained[key] - start[key]).abs().max() for key in start) < 1e-3


@pytest.mark.slow
@pytest.mark.parametrize("recipe", ["fastflownet_default", "raft_roads"])
def test_a_recipe_with_drives_gives_a_network_like_the_shipped_one(recipe, make, monkeypatch, tmp_path):
    monkeypatch.setattr("scripts.make_weights.students.drives.FIRST", 2)
    monkeypatch.setattr("scripts.make_weights.students.drives.TEXTURES", 4)
    name = recipe.partition("_")[0]
    alone = {"head": False, "coarse_passes": 0} if name == "fastflownet" else {}  # train_stages.py adds the head
    network, shipped = make(recipe, "known=0", "synthetic=0", "pairs=2"), load(name, "roads", **alone)
    assert network.options == shipped.options and network.state_dict().keys() == shipped.state_dict().keys()
    assert (tmp_path / "drives" / "parts.safetensors").exists() == (name == "raft")
