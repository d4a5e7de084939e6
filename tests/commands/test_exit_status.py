"""Status 0 means that all was done, whatever becomes of the outputs, and Ctrl+C ends a command by its signal."""

import os
import signal
import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest
from films import write_moving

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs signals and /dev/full")
PREDICT = [sys.executable, "-m", "mdflow", "predict", "frames", "-o", "out", "--speed", "fastest"]
# `mdflow networks` with another body.
WITH_BODY = """
import signal, sys, types
from mdflow.commands import main
from mdflow.system.stopping import Stopped, stop_signal
def run(arguments):
    {}
sys.modules["mdflow.commands.networks"] = types.SimpleNamespace(__doc__="", add_arguments=id, run=run)
sys.exit(main(["networks"]))
"""


@pytest.fixture(autouse=True)
def frames(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_moving(Path("frames"), 4, 2)


def run_body(body):
    as_in_a_terminal = partial(signal.signal, signal.SIGINT, signal.SIG_DFL)
    command = [sys.executable, "-c", WITH_BODY.format(body)]
    return subprocess.run(command, capture_output=True, text=True, preexec_fn=as_in_a_terminal)


@pytest.mark.parametrize("unbuffered", ["", "1"])
@pytest.mark.parametrize("closed", [("stdout",), ("stderr",), ("stdout", "stderr")], ids="+".join)
def test_the_work_goes_on_when_the_reader_has_left(closed, unbuffered):
    reading, writing = os.pipe()
    os.close(reading)
    outputs = {name: writing if name in closed else subprocess.PIPE for name in ("stdout", "stderr")}
    done = subprocess.run(PREDICT, env=os.environ | {"PYTHONUNBUFFERED": unbuffered}, **outputs)
    os.close(writing)
    assert done.returncode == 0 and len(list(Path("out/flow").iterdir())) == 3
    assert b"Broken" not in (done.stderr or b"")


@pytest.mark.parametrize(("redirection", "status"), [(">&- 2>&-", 0), ("2>/dev/full", 0), (">/dev/full", 2)])
def test_the_work_goes_on_without_an_output_and_lost_text_shows_in_the_status(redirection, status):
    done = subprocess.run(["sh", "-c", f'"$@" {redirection}', "sh", *PREDICT], capture_output=True, text=True)
    assert done.returncode == status and len(list(Path("out/flow").iterdir())) == 3
    assert ("Cannot write to standard output: No space left" in done.stderr) == bool(status)


def test_another_broken_pipe_is_no_success():
    assert run_body("raise BrokenPipeError").returncode == 1


@pytest.mark.parametrize(("name", "status"), [("SIGINT", -signal.SIGINT), ("SIGTERM", 143)])
@pytest.mark.parametrize(
    ("body", "said"),
    [
        ("signal.raise_signal(signal.{})", "interrupted"),
        ("with stop_signal() as asked: signal.raise_signal(signal.{}); asked(); raise Stopped('Saved.')", "--resume"),
    ],
    ids=["at once", "after saving"],
)
def test_ctrl_c_ends_a_command_by_the_signal(body, said, name, status):
    done = run_body(body.format(name))
    assert done.returncode == status and said in done.stderr and "Traceback" not in done.stderr
