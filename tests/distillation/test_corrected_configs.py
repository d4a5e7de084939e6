"""A job that resumes with the same command, after an upgrade has corrected its config."""

import yaml
from noisy import panning, written

from mdflow.commands import main


def test_it_goes_on_with_the_values_that_it_began_with(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    written(tmp_path / "clip", panning(3, step=2, noise=2, size=(64, 64)))
    command = "pretrain --network ladderflow --config stage.yaml --data clip --size 64x64 --batch-size 1 -o run"
    command += " --set reference_flow=false --set data.workers=0 --resume --steps"
    for steps, text in enumerate(["self_weight: 0.1", "{self_weight: 0.005, loss: {smooth_native: true}}"], 1):
        (tmp_path / "stage.yaml").write_text(text)
        assert main([*command.split(), str(steps)]) == 0
    stored = yaml.safe_load((tmp_path / "run" / "config.yaml").read_text())
    assert (stored["steps"], stored["self_weight"], stored["loss"]["smooth_native"]) == (2, 0.1, False)
    assert "ignores the file's self_weight, loss.smooth_native" in capsys.readouterr().err
