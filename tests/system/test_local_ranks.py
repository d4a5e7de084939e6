import os
from functools import partial

import pytest
import torch

from mdflow.errors import InputError
from mdflow.system import local_ranks, ranks

pytestmark = pytest.mark.slow


def meet_then_refuse(folder):
    mean = float(ranks.mean(torch.tensor(float(ranks.number()))))
    (folder / f"{ranks.number()}").write_text(f"{os.getpid()} {mean}")
    ranks.any_of(False)
    if ranks.number() == 1:
        raise InputError("Frame 7 is damaged.")
    ranks.any_of(False)


def test_ranks_meet_and_a_refusal_of_the_second_ends_both(tmp_path):
    with pytest.raises(InputError, match=r"^Frame 7 is damaged\.$"):
        local_ranks.run_on(2, partial(meet_then_refuse, tmp_path))
    (own, mean0), (other, mean1) = ((tmp_path / name).read_text().split() for name in "01")
    assert (int(own), mean0, mean1) == (os.getpid(), "0.5", "0.5")
    assert ranks.count() == 1
    with pytest.raises(ProcessLookupError):
        os.kill(int(other), 0)


def die_as_the_second():
    if ranks.number() == 1:
        raise ValueError("out of order")
    ranks.any_of(False)


def test_a_crash_of_another_rank_is_told():
    with pytest.raises(RuntimeError, match="ValueError: out of order"):
        local_ranks.run_on(2, die_as_the_second)


@pytest.mark.parametrize(("threads", "processes"), [(1, 1), (2, 2), (3, 2), (6, 4), (64, 4)])
def test_processes_follow_the_threads(monkeypatch, threads, processes):
    monkeypatch.setattr(torch, "get_num_threads", lambda: threads)
    assert local_ranks.usable() == processes
