import argparse
import json
from pathlib import Path

import numpy as np
import pytest
import torch

from mdflow.commands import main, profile
from mdflow.deployment import stage_times
from mdflow.inference.core.plan import Kind, PackedStep
from mdflow.inference.refiner.plans import Pyramid
from mdflow.inference.stages import STAGES
from mdflow.kernels.core_library import has_core
from mdflow.stored.shipped import PRESET_NETWORK
from mdflow.system import processor

EXPORTED = Path(__file__).parents[2] / "core" / "tests" / "recorded" / "fastflownet.mdflow"


@pytest.mark.parametrize("mixed", [True, False])
def test_each_precision_that_the_processor_has_computes_in_what_its_name_says(monkeypatch, capsys, mixed):
    for room in (processor, profile):
        monkeypatch.setattr(room, "has_bfloat16", lambda device: mixed)
    parser = argparse.ArgumentParser()
    profile.add_arguments(parser)
    torch.manual_seed(0)
    ways = profile.ways_to_run(parser.parse_args(["fastflownet"]), (64, 128))
    flow = ways["float32"]()
    assert flow.shape == (64, 128, 2)
    if mixed:
        rounded = ways["bfloat16"]()
        assert 0 < np.abs(rounded - flow).max() < 0.1 * np.abs(flow).max()
    else:
        assert list(ways) == ["float32"]
        assert "bfloat16 is not timed: this processor does not support it." in capsys.readouterr().out


@pytest.mark.skipif(not has_core(), reason="needs a compiler")
@pytest.mark.parametrize("given", [*(["--speed", speed] for speed in STAGES), [str(EXPORTED)], [str(PRESET_NETWORK)]])
def test_each_stage_of_a_preset_or_a_file_has_its_time(given, tmp_path, capsys):
    out = tmp_path / "figures.json"
    assert main(["profile", *given, "--size", "96x128", "--rounds", "2", "--json", str(out)]) == 0
    first, *others = stages = json.loads(out.read_text())["stages"]
    assert first["stage"] == "FastFlowNet" and first["ms"] > 0 and sum(one["ms"] for one in stages) > 0
    assert "learned variational step" in capsys.readouterr().out
    if given[0] == "--speed":
        cells = [step.cell for step, _ in STAGES[given[1]] if not isinstance(step, Pyramid)]
        assert [one["cell"] for one in others] == cells


def test_a_stage_is_charged_what_it_adds(monkeypatch):
    steps = [PackedStep(kind, 8) for kind in (Kind.SHRUNK, Kind.SEARCH, Kind.PYRAMID, Kind.VOTE)]
    monkeypatch.setattr(stage_times, "time_plan", lambda plan, *_: [99, sum(step.kind for step in plan)])
    assert [one.ms for one in stage_times.time_stages(steps, [], 8, 1)] == [12 + 10, 1, 2]


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("", "Nothing was given"),
        ("raft --speed fast", "got 'raft'"),
        ("--speed fast --compile", "leave out"),
        ("missing.mdflow", "does not exist"),
    ],
)
def test_what_has_no_stages_is_refused(line, words, capsys):
    assert main(["profile", *line.split()]) == 2 and words in capsys.readouterr().err
