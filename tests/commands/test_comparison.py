"""`evaluate` says what is best within so many milliseconds."""

import argparse
import json
import time

import numpy as np
import pytest

from mdflow.commands import main
from mdflow.commands.evaluate import add_arguments
from mdflow.commands.rows import chosen_rows
from mdflow.evaluation.paired import paired_ratio
from mdflow.kernels.core_library import has_core
from mdflow.networks.checkpoint import save_network
from mdflow.networks.zero import ZeroFlow
from mdflow.reports.tables import ERRORS, REGIONS, narrow_tables
from mdflow.stored.trained_for import TrainedFor
from teachers import load

DATA = "synthetic?length=3&size=[64,96]&texture_count=4"


def evaluated(flags, tmp_path):
    out = tmp_path / "figures.json"
    assert main(["evaluate", "--data", DATA, "--per-pair", "--json", str(out), *flags.split()]) == 0
    return json.loads(out.read_text())


def errors_of(result):
    return np.array([pair["epe"] for pair in result["pairs"].values()])


@pytest.mark.parametrize("flags", ["", "--label-free"])
def test_each_row_has_its_time_and_its_ratio_to_the_first(flags, tmp_path, capsys, monkeypatch):
    estimate = ZeroFlow.estimate
    monkeypatch.setattr(ZeroFlow, "estimate", lambda *given: time.sleep(0.05) or estimate(*given))
    found = evaluated(f"--network zero --network dis {flags}", tmp_path)
    (zero, dis), (first, second) = found["results"], found["comparison"]
    assert 50 <= zero["ms"] == first["ms"] < 100 and 0 < dis["ms"] < 50 and first["ratio"] is None
    assert second["ratio"] == pytest.approx(np.exp(np.log(errors_of(dis) / errors_of(zero)).mean()))
    (low, high), said = second["interval"], capsys.readouterr().out
    assert low < second["ratio"] < high
    assert f"{second['ratio']:#.3g} ({low:#.3g} to {high:#.3g})" in said and f" {zero['ms']:.1f}" in said
    assert max(len(line) for line in said.splitlines() if line.startswith(("---", "synthetic"))) <= 120


def test_rows_of_one_name_are_pooled_as_seeds(tmp_path):
    found = evaluated("--network zero --network dis --network fastflownet --brief still ours ours", tmp_path)
    (zero, *seeds), (_, ours) = found["results"], found["comparison"]
    assert (ours["name"], ours["seeds"]) == ("ours", 2)
    assert ours["epe"] == pytest.approx(np.mean([one["figures"]["epe"] for one in seeds]))
    expected = paired_ratio(np.array([errors_of(one) for one in seeds]), errors_of(zero)[None])
    assert (ours["ratio"], *ours["interval"]) == pytest.approx(expected)


def test_nineteen_of_twenty_intervals_hold_with_unequal_numbers_of_seeds():
    rng, held = np.random.default_rng(0), []
    for _ in range(400):
        pairs = rng.lognormal(0, 2, 30)
        _, low, high = paired_ratio(*(pairs * rng.lognormal(mean, 0.1, (n, 1)) for mean, n in ((0.2, 9), (0, 6))))
        held.append(low < np.exp(0.2) < high)
    assert 0.93 < np.mean(held) < 0.995


def test_long_names_and_many_columns_fit_the_width_and_lose_nothing():
    columns = [*ERRORS, *REGIONS]
    names = [f"fastflownet=runs/{seed}/{'long/' * 30}teacher.safetensors" for seed in "ab"]
    text = narrow_tables(["data", "network"], [(["room", one], {c.key: 1 for c in columns}) for one in names], columns)
    tables, notes = text.rsplit("\n\n", 1)
    assert max(map(len, tables.splitlines())) <= 120 and all(column.heading in tables for column in columns)
    assert notes.splitlines() == [f"[1] {names[0]}", f"[2] {names[1]}"] and "[2] ..." in tables


@pytest.mark.skipif(not has_core(), reason="needs a compiler")
@pytest.mark.parametrize(("speed", "expected"), [("fast", ["fast", "fast"]), ("best", ["best", "fast", "best"])])
def test_a_result_has_one_row_in_the_preset_that_it_was_trained_for(speed, expected, tmp_path):
    network = load("fastflownet", "older", head=True, fine_iterations=0)
    network._trained_for = TrainedFor("fast")
    save_network(file := tmp_path / "teacher.safetensors", network)
    add_arguments(parser := argparse.ArgumentParser())
    rows = chosen_rows(parser.parse_args(["--speed", speed, "--network", f"fastflownet={file}"]))
    assert [row.setup.preset.refiner for row in rows] == expected and all(row.setup.preset.sets_scale for row in rows)
