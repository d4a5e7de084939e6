"""Training steps that overlap."""

import math
import threading

import pytest
import torch
from toy import Translation

from mdflow.errors import InputError
from mdflow.training import loop
from mdflow.training.runs.folder import open_run
from tests.training.test_loop import examine, pull, settings, stream

pytestmark = pytest.mark.usefixtures("lanes")


def train(tmp_path, twin_step, steps, network=None):
    network = network or Translation()
    config = settings(tmp_path, steps=steps, optimiser={"learning_rate": 0.2, "ema": 0.5, "clip": 100})
    loop.train(network, None, stream, examine, config, steps, open_run(config), "stage", twin_step=twin_step)
    return network


def test_two_steps_run_at_once_each_batch_once_and_the_loss_falls(tmp_path):
    both, seen = threading.Barrier(2, timeout=20), []

    def step(twin, batch):
        seen.append(int(batch["number"]))
        if batch["number"] < 2:
            both.wait()
        return pull(twin)(batch, 0)

    assert (train(tmp_path, step, 80).motion - 2).abs().max() < 0.5
    assert sorted(seen) == list(range(81))  # one was under way at the end


def test_a_step_that_is_not_finite_leaves_weights_and_statistics(tmp_path):
    network = Translation()
    network.register_buffer("statistic", torch.zeros(()))

    def step(twin, batch):
        factor = math.nan if batch["number"] == 3 else 1.0
        twin.statistic += factor
        return {"pull": factor * pull(twin)(batch, 0)["pull"]}

    train(tmp_path, step, 20, network)
    assert network.motion.isfinite().all() and network.statistic > 0


def test_an_error_in_a_lane_ends_the_training(tmp_path):
    with pytest.raises(InputError, match="All loss weights are 0"):
        train(tmp_path, lambda twin, batch: {}, 4)
