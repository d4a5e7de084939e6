"""The table of the refiner's rules, off and on."""

import pytest

from benchmarks import rules
from mdflow.kernels.core_library import has_core


@pytest.mark.skipif(not has_core(), reason="needs a compiler")
def test_in_dim_light_brightening_gains_and_the_rule_for_overlays_does_not_act(capsys):
    rules.main(["synthetic?length=2&texture_count=2&seed=4", "--speed", "fast", "--light", "dim"])
    rows = [line.partition("EPE") for line in capsys.readouterr().out.splitlines()]
    figures = {name.strip(): rest.split() for name, _, rest in rows}
    assert figures["dim frames"][0] == "2/2" and float(figures["dim frames"][1]) < 1
    assert figures["overlays"] == ["0/2"]
