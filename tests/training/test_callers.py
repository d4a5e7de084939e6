"""A training in the places that people start one from, and ended as they end it."""

import multiprocessing
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import torch
import toy
from toy import Pairs, Translation

from mdflow.config import SuperviseConfig
from mdflow.system.spawning import can_spawn
from mdflow.training import supervise
from mdflow.training.runs.folder import RunFolder, open_run

SMALL = {"steps": 5, "batch_size": 1, "augment": {"crop": (32, 32), "colour": 0}}
UNGUARDED = f"""
from toy import Pairs, Translation
from mdflow.config import SuperviseConfig
from mdflow.training import supervise
from mdflow.training.runs.folder import open_run
import signal

signal.signal(signal.SIGHUP, signal.SIG_DFL)
config = SuperviseConfig(out="run", data=dict(frame=(32, 32), workers=1), **{SMALL | {"steps": 10**5}})
supervise.run(config, Translation(), Pairs(), Pairs(1), open_run(config))
"""


def train(out, network, pairs, workers=0):
    config = SuperviseConfig(out=out, data={"frame": (32, 32), "workers": workers}, **SMALL)
    supervise.run(config, network, pairs, Pairs(1), open_run(config))
    return network.motion.tolist()


@pytest.mark.parametrize("mode", [torch.no_grad, torch.inference_mode])
def test_gradients_that_the_caller_switched_off_stay_off_for_the_caller_alone(tmp_path, mode):
    usual, network = train(tmp_path / "usual", Translation(), Pairs()), Translation()
    with mode():
        assert train(tmp_path / "off", network, Pairs()) == usual != [0, 0]
        assert not torch.is_grad_enabled()


def test_a_pools_worker_loads_its_batches_itself(tmp_path, monkeypatch):
    usual = train(tmp_path / "usual", Translation(), Pairs())
    monkeypatch.setattr(multiprocessing.current_process(), "daemon", True)
    assert train(tmp_path / "pool", Translation(), Pairs(), workers=2) == usual


def test_a_notebooks_own_data_set_is_not_sent_to_workers(monkeypatch):
    monkeypatch.setitem(sys.modules, "__main__", type(sys)("__main__"))
    sys.modules["__main__"].Mine = type("Mine", (Pairs,), {"__module__": "__main__"})
    assert can_spawn([Pairs()]) and not can_spawn([sys.modules["__main__"].Mine()])


def test_slow_steps_are_saved_by_the_clock(tmp_path, monkeypatch):
    monkeypatch.setattr("mdflow.training.loop._SAVE_EVERY", 0)
    with pytest.raises(toy.Stopped):
        train(tmp_path, Translation(), Pairs(reads=1))
    assert RunFolder(tmp_path).restore("last_supervise")["step"] == 1


@pytest.mark.skipif(sys.platform == "win32", reason="has no such terminals")
def test_a_script_without_a_guard_trains_and_saves_when_its_terminal_is_closed(tmp_path):
    (tmp_path / "script.py").write_text(UNGUARDED)
    terminal, output = os.openpty()
    pytest.importorskip("termios").tcsetwinsize(output, (24, 120))
    paths = {"PYTHONPATH": os.pathsep.join(map(str, Path(__file__).parents[1:3][::-1])), "TQDM_MININTERVAL": "0"}
    with subprocess.Popen([sys.executable, "script.py"], cwd=tmp_path, stderr=output, env=os.environ | paths) as script:
        os.close(output)
        try:
            while not (tmp_path / "run" / "metrics.jsonl").exists():
                assert b"Traceback" not in os.read(terminal, 4096)
            os.close(terminal)
            script.send_signal(signal.SIGHUP)
            script.wait(60)
        finally:
            script.kill()
    assert 0 < RunFolder(tmp_path / "run").restore("last_supervise")["step"] < 500
