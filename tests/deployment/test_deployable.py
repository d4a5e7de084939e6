from mdflow.commands import main
from mdflow.deployment import deployable
from mdflow.errors import InputError
from mdflow.networks import create


def test_a_network_of_convolutions_can_be_integers_for_the_most_part(capsys, monkeypatch):
    sizes = []
    monkeypatch.setattr(deployable, "to_onnx", lambda network, size: sizes.append(size))  # it takes ten seconds
    assert main(["networks", "--check", "fastflownet"]) == 0
    exported, integers, floats = capsys.readouterr().out.splitlines()
    assert exported == "fastflownet: it can be exported." and sizes == [(128, 128)]
    assert integers.startswith("  48 convolutions, ") and 90 < float(integers.split()[2]) <= 100
    assert f": {', '.join(f'up{level} (ConvTranspose2d)' for level in (3, 4, 5, 6))}, and all" in floats


def test_an_obstacle_is_passed_on(monkeypatch):
    def refuse(network, size):
        raise InputError("'x' cannot be exported: layer: reason.")

    monkeypatch.setattr(deployable, "to_onnx", refuse)
    said = deployable.check_deployable(create("lightflow", width=0.1))
    assert said.splitlines()[0] == "'x' cannot be exported: layer: reason."
