import pytest

from benchmarks import networks, steps
from mdflow.networks import NETWORKS

# A checkout whose training takes so many steps on each core, after a student's turn.
FAKE = """
import json, os, pathlib, sys
clock = pathlib.Path(sys.argv[sys.argv.index("-o") + 1], {clock!r})
clock.parent.mkdir(parents=True, exist_ok=True)
clock.write_text(json.dumps(dict(done=dict(student=1, teacher={count} * int(os.environ["OMP_NUM_THREADS"])))))
"""


def test_each_checkout_runs_its_own_code(tmp_path, monkeypatch, capsys):
    for count in 20, 30:
        (package := tmp_path / str(count) / "mdflow").mkdir(parents=True)
        (package / "__init__.py").touch()
        (package / "__main__.py").write_text(FAKE.format(clock=str(steps.CLOCK), count=count))
    monkeypatch.setattr(steps, "HERE", tmp_path / "30")
    steps.main([str(tmp_path / "20"), "video.mp4", "--only", "raft", "--cores", "2"])
    assert capsys.readouterr().out.split()[-3:] == ["40", "60", "1.50"]


def test_a_folder_without_mdflow_is_refused(tmp_path, capsys):
    with pytest.raises(SystemExit):
        steps.main([str(tmp_path), "video.mp4"])
    assert "is no checkout" in capsys.readouterr().err


def test_the_table_of_networks_has_every_architecture():
    assert set(networks.NAMES) == {name for name in NETWORKS if not name.startswith("deqflow_")} - {"zero", "dis"}
