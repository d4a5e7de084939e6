import pytest
import torch
import torch.nn.functional as F
from noisy import panning, written
from safetensors.torch import load_file

from mdflow.commands import main
from mdflow.networks import create
from mdflow.networks.raft_start import start_as_matcher


@pytest.mark.parametrize("name", ["raft", "raft_small", "gma", "deqflow"])
@torch.no_grad()
def test_an_untrained_network_follows_a_pan_in_both_directions(name):
    torch.manual_seed(0)
    start_as_matcher(network := create(name).eval())
    image = F.interpolate(torch.rand(1, 3, 16, 16), scale_factor=8, mode="bilinear")
    both = network.both_directions(image, image.roll((-4, 7), (2, 3)))
    for flows, sign in zip(both, (1, -1), strict=True):
        assert (flows[-1].flatten(2).median(2).values - sign * torch.tensor([7, -4])).norm() < 3


def test_a_stored_config_repeats_the_start_and_one_without_the_key_has_none(tmp_path):
    def has_start(name, flags):
        assert main(["pretrain", "-o", str(tmp_path / name), *flags.split()]) == 0
        return not load_file(tmp_path / name / "checkpoints/start_network.safetensors")["features.conv2.bias"].any()

    small = "--steps 1 --size 64x64 --set data.frame=64x64 --set score_pairs=1 --set reference_flow=false"
    clip, config = written(tmp_path / "clip", panning(4)), tmp_path / "first/config.yaml"
    assert has_start("first", f"--network raft_small --init untrained --data {clip} {small}")
    assert has_start("again", f"--config {config}")
    config.write_text(config.read_text().replace("matching_start: true\n", ""))
    assert not has_start("older", f"--config {config}")
