import pytest
import torch

from mdflow.errors import InputError
from mdflow.networks import create
from teachers import load
from teachers.layouts import LIGHTFLOW, rename


def test_one_value_cannot_be_normalised():
    network = create("lightflow").train()
    with pytest.raises(InputError, match=r"LightFlow normalises over the batch: .* larger --size or --batch-size"):
        network(*torch.rand(2, 1, 3, 64, 64))
    assert network.eval()(*torch.rand(2, 1, 3, 64, 64))[-1].shape == (1, 2, 64, 64)


def save_as_released(network, path, div_flow):
    state = rename(network.state_dict(), {rf"{ours}\.": f"{theirs}." for theirs, ours in LIGHTFLOW.items()})
    torch.save({"arch": "flownetl", "state_dict": state, "div_flow": div_flow}, path)
    return path


@pytest.mark.parametrize("div_flow", [1, "1"])
def test_a_released_file_gives_its_own_unit_of_flow(tmp_path, div_flow):
    network, images = create("lightflow").eval(), torch.rand(2, 1, 3, 64, 64)
    loaded = load("lightflow", save_as_released(network, tmp_path / "best.pth.tar", div_flow))
    torch.testing.assert_close(20 * loaded(*images)[-1], network(*images)[-1])


@pytest.mark.parametrize("div_flow", [0, "many", None, float("nan")])
def test_a_wrong_unit_is_refused_unless_an_option_replaces_it(tmp_path, div_flow):
    path = save_as_released(create("lightflow"), tmp_path / "best.pth.tar", div_flow)
    with pytest.raises(InputError, match="div_flow"):
        load("lightflow", path)
    assert load("lightflow", path, div_flow=5.0).div_flow == 5
