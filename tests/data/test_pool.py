"""What a step draws from a pool depends on its number alone, in constant room."""

from itertools import count

import numpy as np
import pytest
import torch
from pretended_gpu import pretended_gpus

from mdflow.config import RunConfig
from mdflow.data.pool import Pool, stacked
from mdflow.errors import InputError
from mdflow.training import pool_size
from mdflow.training.pool_size import pool_slots


def drawn(steps, read=None):
    """Each step's two entries from a pool of six. Four come at once, and then one every ten steps."""

    def numbers(first):
        for number in count(first):
            (read if read is not None else []).append(number)
            yield number

    pool = Pool(6, lambda steps: min(steps, 4 + steps // 10), numbers)
    found = [pool.draw(step, 2, np.random.default_rng(step)) for step in steps]
    assert len(pool.entries) <= 6
    return found


def test_a_long_run_learns_from_every_entry_and_only_from_the_latest():
    found = drawn(range(960), read := [])
    assert read == list(range(100)) and set(np.ravel(found)) == set(read)
    assert all(min(both) >= 4 + (step + 1) // 10 - 6 for step, both in enumerate(found))
    assert [found[step][0] for step in (0, 1, 2, 3, 9, 19)] == [0, 1, 2, 3, 4, 5]


def test_a_resumed_run_draws_the_same_and_reads_only_what_the_pool_held():
    assert drawn(range(137, 200), read := []) == drawn(range(200))[137:]
    assert read == list(range(11, 24))


def test_maps_of_several_sizes_are_padded_to_one():
    maps = [torch.tensor([[[1, 2]]], dtype=torch.uint8), torch.tensor([[[3], [4]]], dtype=torch.uint8)]
    assert stacked(maps, "replicate")[:, 0].tolist() == [[[1, 2], [1, 2]], [[3, 3], [4, 4]]]
    assert stacked(maps, "constant")[:, 0].tolist() == [[[1, 2], [0, 0]], [[3, 0], [4, 0]]]


@pytest.mark.parametrize(
    ("device", "memory", "slots"), [("cpu", 10**10, 128), ("cpu", 10**8, 30), ("cuda", 10**9, 300)]
)
def test_the_device_sets_the_pool_and_the_run_says_its_sizes(device, memory, slots, monkeypatch, capsys):
    with pretended_gpus():
        monkeypatch.setattr(pool_size, "machine_bytes", lambda: memory * (device == "cpu"))
        monkeypatch.setattr(pool_size, "gpu_bytes", lambda _: (memory * (device == "cuda"), 10**11))
        assert pool_slots(RunConfig(device=device), 10**6, 4) == slots
    said = capsys.readouterr().out
    assert f"on {device} has 4 crop(s) of 192x256, in float32, from a pool of up to {slots} pair(s)" in said
    assert ("all that fit" in said) == (slots != 128)


def test_too_little_memory_for_a_batch_is_refused(monkeypatch):
    monkeypatch.setattr(pool_size, "machine_bytes", lambda: 10**7)
    with pytest.raises(
        InputError, match="has 3 MB for the training pairs, and a process needs 4 MB for 4 of them; give"
    ):
        pool_slots(RunConfig(device="cpu"), 10**6, 4)
