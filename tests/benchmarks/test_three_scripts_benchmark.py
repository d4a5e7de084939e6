import argparse
import importlib
from pathlib import Path

import pytest
from toy import Pairs, Translation

from benchmarks.three_scripts import ROWS, command_of, errors
from mdflow.networks import create
from mdflow.workflows import _planning, _pretraining


@pytest.mark.parametrize("row", ROWS)
def test_each_row_is_a_command_that_goes_by_the_clock(row, monkeypatch):
    verb, *words = command_of(row, Path("my runs"), "clips", 2)
    command, parser = importlib.import_module(f"mdflow.commands.{verb}"), argparse.ArgumentParser()
    command.add_arguments(parser)
    request = command._request_of(parser.parse_args(words))
    # The earlier stages' files are not there.
    monkeypatch.setattr("mdflow.training._start.load", lambda name, _, **options: create(name, **options))
    monkeypatch.setattr("mdflow.workflows._run.is_trained", lambda _: False)
    config = _pretraining.config_of(request)[1] if verb == "pretrain" else _planning.planned(request)[0]
    assert config.minutes and (config.seed, config.out) == (2, Path("my runs", row))
    assert (config.optimiser.soap, config.optimiser.orthogonal) == (True, False)


def test_errors_are_those_of_each_set():
    assert errors(Translation(2, 3), [[Pairs()[0]], [Pairs()[1]]]).tolist() == [3, 3]
