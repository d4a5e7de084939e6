"""The table of errors as shares of DIS's."""

import pytest

from benchmarks import shares
from mdflow.kernels.core_library import has_core


@pytest.mark.skipif(not has_core(), reason="needs a compiler and AVX2")
def test_dis_is_the_yardstick_and_the_truth_is_the_better_start(capsys):
    shares.main(["synthetic?length=2&texture_count=2&seed=4", "--speed", "fast", "--network", "dis"])
    rows = [line.rsplit(maxsplit=2) for line in capsys.readouterr().out.splitlines()[-3:]]
    means = {name.strip(): float(mean) for name, _, mean in rows}
    assert means["dis"] == 1
    assert means["fast, from the truth"] < means["fast"] < 1
