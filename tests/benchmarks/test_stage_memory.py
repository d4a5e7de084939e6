"""The memory of the configs for a GPU."""

import pytest
import torch

from benchmarks.stage_memory import Tally, gibibytes, stage_of


def test_the_tally_counts_what_autograd_keeps_and_no_view():
    start = torch.empty(1000, device="meta", requires_grad=True)
    with Tally() as tally:
        loss = (start + 1).view(10, 100).exp().sum()  # the exponential keeps its result alone
    assert (sum(tally.alive.values()), tally.peak) == (4000 + loss.nbytes, 8000)


@pytest.mark.slow
def test_the_largest_stage_leaves_room_on_a_card_of_16_gb():
    kept, peak = gibibytes(*stage_of("sintel", 2))
    assert 1 < kept < peak < 13
