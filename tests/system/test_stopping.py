import os
import signal
import sys
import threading
import time
import weakref
from contextlib import suppress

import pytest
import torch
from toy import Translation

from mdflow.system.stopping import Stopped, Terminated, stop_signal, terminate_as_interrupt
from mdflow.training import loop
from mdflow.training.runs.folder import open_run
from tests.training.test_loop import examine, pull, settings, stream, train


@pytest.fixture(autouse=True)
def as_in_a_terminal():
    """A job in the background ignores Ctrl+C."""
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


def test_what_is_ignored_still_is():
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    with stop_signal() as asked:
        os.kill(os.getpid(), signal.SIGINT)
        assert not asked()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_signal_is_noticed_and_the_old_behaviour_comes_back(number):
    before = signal.getsignal(number)
    with stop_signal() as asked:
        assert not asked()
        os.kill(os.getpid(), number)
        assert asked()
    assert signal.getsignal(number) is before


def test_a_cluster_may_ask_twice():
    with stop_signal() as asked:
        os.kill(os.getpid(), signal.SIGTERM)
        os.kill(os.getpid(), signal.SIGTERM)
        assert asked()


def test_a_second_ctrl_c_ends_what_does_not_stop():
    with stop_signal(), pytest.raises(KeyboardInterrupt):
        os.kill(os.getpid(), signal.SIGINT)
        os.kill(os.getpid(), signal.SIGINT)


@pytest.mark.parametrize(("number", "kind"), [(signal.SIGTERM, Terminated), (signal.SIGINT, KeyboardInterrupt)])
@pytest.mark.parametrize("fate", ["in a finaliser", "swallowed", "made an error", "after the last step"])
def test_a_signal_is_never_lost(fate, number, kind, monkeypatch):
    shown, closed, began = [], [], time.monotonic()
    monkeypatch.setattr("sys.unraisablehook", shown.append)
    with pytest.raises(KeyboardInterrupt) as raised, terminate_as_interrupt():
        try:
            if fate == "in a finaliser":
                weakref.finalize(Translation(), signal.raise_signal, number)
            elif fate == "after the last step":
                with stop_signal():
                    signal.raise_signal(number)
            else:
                with suppress(KeyboardInterrupt):
                    signal.raise_signal(number)
                if fate == "made an error":
                    raise ValueError("not a tensor")
            time.sleep(20)
        finally:
            time.sleep(0.3)  # closing files is not interrupted
            closed.append(True)
    assert raised.type is kind and closed and not shown and time.monotonic() - began < 10


def test_an_import_is_not_interrupted(tmp_path, monkeypatch):
    (tmp_path / "signalling.py").write_text("import signal\nsignal.raise_signal(signal.SIGTERM)")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(Terminated), terminate_as_interrupt():
        __import__("signalling")
    assert sys.modules.pop("signalling")


def test_a_thread_may_train_too():
    found = []

    def inside():
        with stop_signal() as asked:
            found.append(asked())

    thread = threading.Thread(target=inside)
    thread.start()
    thread.join()
    assert found == [False]


@pytest.mark.parametrize(("stop", "number"), [(0, signal.SIGTERM), (3, signal.SIGINT), (7, signal.SIGTERM)])
def test_a_run_saves_after_the_step_at_hand_and_goes_on_to_the_same_weights(tmp_path, stop, number):
    """Also when the last step is at hand: the stage after it must not begin."""
    expected = train(tmp_path, "whole", steps=8, checkpoint_every=100)
    network, seen = Translation(), []

    def step(batch, progress):
        seen.append(int(batch["number"]))
        if seen[-1] == stop:
            os.kill(os.getpid(), number)
        return pull(network)(batch, progress)

    config = settings(tmp_path, "parts", steps=8, checkpoint_every=100)
    with pytest.raises(Stopped, match=f"Stopped after step {stop + 1} of 8 of stage, and saved in '.*parts'"):
        loop.train(network, step, stream, examine, config, 8, open_run(config), "stage")
    assert seen == list(range(stop + 1))
    again = train(tmp_path, "parts", Translation(9, 9), steps=8, checkpoint_every=100, resume=True)
    assert torch.equal(again.motion, expected.motion)


def test_the_handlers_of_a_program_that_embeds_python_stay(monkeypatch):
    before, get_handler = signal.getsignal(signal.SIGTERM), signal.getsignal
    monkeypatch.setattr(signal, "getsignal", lambda number: None if number == signal.SIGTERM else get_handler(number))
    with terminate_as_interrupt(), stop_signal():
        assert get_handler(signal.SIGTERM) is before
    assert get_handler(signal.SIGTERM) is before
