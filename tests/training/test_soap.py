import io

import torch
from pretended_gpu import pretended_gpus
from torch import nn

from mdflow.config import OptimiserConfig
from mdflow.system.pickled import read_pickled
from mdflow.training.optimiser import make_optimiser
from mdflow.training.soap import MOMENTUM

CONFIG = OptimiserConfig(soap=True, learning_rate=0.02)
X = torch.randn(4, 2, 8, 8, generator=torch.Generator().manual_seed(0))


def small():
    torch.manual_seed(0)
    return nn.Sequential(nn.Conv2d(2, 8, 3, padding=1), nn.Conv2d(8, 2, 1))


def learn(network, optimiser, steps):
    for _ in range(steps):
        optimiser.zero_grad()
        loss = (network(X) - X).square().mean()
        loss.backward()
        optimiser.step()
    return loss.item()


def test_the_first_step_moves():
    network = small()
    learn(network, make_optimiser(network, CONFIG), 1)
    assert not torch.allclose(network[0].weight, small()[0].weight, atol=1e-3)


def test_it_learns_and_goes_on_alike_from_a_checkpoint(tmp_path):
    network, twin = small(), small()
    optimiser, resumed = make_optimiser(network, CONFIG), make_optimiser(twin, CONFIG)
    assert learn(network, optimiser, 30) < 0.1  # from about 1
    torch.save(optimiser.state_dict(), stored := io.BytesIO())
    twin.load_state_dict(network.state_dict())
    resumed.load_state_dict(read_pickled(stored.getvalue(), tmp_path))
    assert learn(network, optimiser, 15) == learn(twin, resumed, 15)


def test_it_goes_on_from_a_state_without_the_projected_momentum():
    network, twin = small(), small()
    optimiser, older = make_optimiser(network, CONFIG), make_optimiser(twin, CONFIG)
    assert learn(network, optimiser, 5) == learn(twin, older, 5)
    for layer in twin:
        del older.state[layer.weight][MOMENTUM]
    learn(network, optimiser, 5)
    learn(twin, older, 5)
    torch.testing.assert_close(twin.state_dict(), network.state_dict(), atol=1e-3, rtol=0)


def test_a_device_without_eigh_has_its_bases_found_on_the_cpu(monkeypatch):
    def trained(device):
        layer = small()[1].to(device)
        optimiser = make_optimiser(layer, CONFIG)
        for _ in range(22):
            layer.weight.grad = torch.randn(layer.weight.shape).to(device)
            optimiser.step()
        return layer.weight.cpu()

    usual, seen = trained("cpu"), set()
    monkeypatch.setattr("mdflow.training.soap.NO_EIGH", ("cuda",))
    for name in ("eigh", "qr"):
        real = getattr(torch.linalg, name)
        monkeypatch.setattr(torch.linalg, name, lambda one, real=real: seen.add(one.device.type) or real(one))
    with pretended_gpus():
        assert torch.equal(trained("cuda"), usual) and seen == {"cpu"}
