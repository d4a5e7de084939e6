"""The lines that `make package` runs, which would otherwise go stale unnoticed until its end."""

import importlib
import runpy
import shlex
from pathlib import Path

import pytest

from mdflow.commands import VERBS, Parser

SCRIPT = runpy.run_path(str(Path(__file__).parents[2] / "scripts" / "check_commands.py"))
LINES = SCRIPT["PLAIN"] | SCRIPT["WITH_EXTRAS"]


def test_a_command_without_a_line_is_named(monkeypatch):
    monkeypatch.setitem(VERBS, "new", "a command that nobody tries")
    assert SCRIPT["untried_commands"]() == ["new"]


@pytest.mark.parametrize("verb", LINES)
def test_a_command_knows_the_flags_of_its_line(verb):
    parser = Parser()
    importlib.import_module(f"mdflow.commands.{verb}").add_arguments(parser)
    assert parser.parse_known_args(shlex.split(LINES[verb]))[1] == []
