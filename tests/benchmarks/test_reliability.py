"""The table of how often a confident flow is right."""

from benchmarks import reliability
from mdflow.data.datasets.synthetic import Synthetic


def test_a_labelled_set_gets_a_row(monkeypatch, capsys):
    monkeypatch.setattr(reliability, "SCENES", [Synthetic(1, (64, 64), texture_count=2)[0]])
    source = "synthetic?length=1&texture_count=2"
    monkeypatch.setattr("sys.argv", ["reliability", "--network", "dis", "--data", source])
    reliability.main()
    name, *_, most_confident, everywhere = capsys.readouterr().out.splitlines()[-1].split()
    assert name == source and float(most_confident) > float(everywhere)
