"""`mdflow quickstart` at a few steps."""

import pytest

from mdflow.commands import main, quickstart
from mdflow.evaluation.evaluate import evaluate
from teachers import load

SIZE = [64, 128]
KEPT = {
    "first/network": "LadderFlow, pretrained without labels",
    "student": "its student, with more iterations",
    "teacher": "LadderFlow, taught back by the student",
    "adapted": "the same, adapted without labels",
}


def test_every_stage_is_measured_and_its_weights_are_kept(tmp_path, monkeypatch, capsys):
    for name, steps in {"PRETRAIN": 3, "STUDENT": 40, "TEACHER": 40, "ADAPT": 1}.items():
        monkeypatch.setattr(quickstart, f"{name}_STEPS", steps)
    monkeypatch.setattr(quickstart, "TEST_PAIRS", 4)
    data = quickstart.SHARED["data"] | {"workers": 0, "frame": SIZE}
    data["synthetic"] = data["synthetic"] | {"length": 16, "size": SIZE, "texture_count": 4}
    small = {"data": data, "score_pairs": 1, "augment": quickstart.SHARED["augment"] | {"crop": SIZE}}
    monkeypatch.setattr(quickstart, "SHARED", quickstart.SHARED | small)
    judged_on, open_held_out = [], quickstart.open_held_out

    def remembered(config):
        judged_on.append(open_held_out(config))
        return judged_on[-1]

    monkeypatch.setattr(quickstart, "open_held_out", remembered)
    run = tmp_path / "run"
    assert main(["quickstart", "-o", str(run)]) == 0
    table = (run / "result.txt").read_text()
    assert table in capsys.readouterr().out
    rows = [line.rsplit(maxsplit=4) for line in table.splitlines()[2:]]
    errors = {name: float(epe) for name, epe, *_ in rows}
    assert len(errors) == 7
    assert errors["the same, adapted without labels"] < 0.5 * errors["zero flow"]
    assert errors[KEPT["teacher"]] < 0.9 * min(errors[KEPT["first/network"]], errors["zero flow"])
    for name, row in KEPT.items():
        kept = load("fastflownet" if name == "adapted" else "ladderflow", run / f"{name}.safetensors")
        assert evaluate(kept, judged_on[0])["epe"] == pytest.approx(errors[row], abs=0.006)
    assert "offline: true" in (run / "config.yaml").read_text()
    assert main(["quickstart", "-o", str(run)]) == 2
    assert "already contains a run" in capsys.readouterr().err
    # As after a stop in the distillation.
    for path in (run / "checkpoints").glob("last_round1_*"):
        path.unlink()
    (run / "result.txt").unlink()
    assert main(["quickstart", "-o", str(run), "--resume"]) == 0
    assert (run / "result.txt").read_text() == table
