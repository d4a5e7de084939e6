"""What Windows does differently, pretended where the tests run elsewhere."""

import ast
import codecs
import errno
import io
import os
from pathlib import Path

import numpy as np
import pytest
from films import write_moving

from mdflow.commands import main
from mdflow.data import open_dataset
from mdflow.data.datasets.chairs import split_members
from mdflow.data.packing.pack import pack
from mdflow.data.packing.shards import write_shards
from mdflow.system.storage import write_whole

ROOT = Path(__file__).parents[2]


def refuse(*_):
    raise PermissionError(errno.EACCES, "Permission denied")


def test_a_file_is_saved_where_no_folder_opens_and_a_scanner_holds_it(tmp_path, monkeypatch):
    tries = iter([refuse, Path.replace])
    monkeypatch.setattr(Path, "replace", lambda *paths: next(tries)(*paths))
    monkeypatch.setattr(os, "open", refuse)
    write_whole(tmp_path / "file", b"content")
    assert (tmp_path / "file").read_bytes() == b"content"


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_lists_are_read_as_its_editors_and_shells_save_them(tmp_path, monkeypatch, encoding):
    (tmp_path / "chairs_split.txt").write_bytes(codecs.encode("1\r\n2\r\n1\r\n", encoding))
    assert split_members(tmp_path, "1") == {1, 3}
    frames = open_dataset(write_moving(tmp_path / "frames", count=3, step=2))
    write_shards(frames, tmp_path / "größe", suffix=".png")
    (tmp_path / "list.txt").write_bytes(codecs.encode('"größe\\000000.tar"\r\n', encoding))
    monkeypatch.delattr(os, "pread", raising=False)
    assert np.array_equal(open_dataset(f"shards={tmp_path / 'list.txt'}")[1].image2, frames[1].image2)


def test_a_packed_file_grows_as_it_is_written(tmp_path, monkeypatch):
    pytest.importorskip("lmdb")
    scenes = open_dataset("synthetic", length=3, size=(128, 192), texture_count=2)
    monkeypatch.setattr("platform.system", lambda: "Windows")
    pack(scenes, "scenes", tmp_path / "a.lmdb", workers=0)
    assert (tmp_path / "a.lmdb").stat().st_size > 2**20
    assert np.array_equal(open_dataset(tmp_path / "a.lmdb")[2].flow12, scenes[2].flow12)


def test_a_name_that_the_output_cannot_spell_ends_nothing(tmp_path, monkeypatch):
    output = io.TextIOWrapper(io.BytesIO(), "cp1252", write_through=True)
    monkeypatch.setattr("sys.stdout", output)
    frames = write_moving(tmp_path / "frames", count=2, step=2)
    assert main(["predict", str(frames), "--network", "zero", "-o", str(tmp_path / "流")]) == 0
    assert b"\\u6d41" in output.buffer.getvalue()


def in_the_systems_encoding(call: ast.Call) -> bool:
    """Whether a call reads or writes a path's text without saying how."""
    name = getattr(call.func, "attr", "")
    mode = getattr(call.args[0], "value", None) if call.args else "r"
    as_text = name in ("read_text", "write_text") or (name == "open" and mode in ("r", "w", "a", "x", "r+", "w+", "a+"))
    return as_text and all(keyword.arg != "encoding" for keyword in call.keywords)


def test_no_text_file_is_left_to_the_systems_encoding():
    found = [
        f"{file.relative_to(ROOT)}:{node.lineno}"
        for package in ("mdflow", "teachers")
        for file in (ROOT / package).rglob("*.py")
        for node in ast.walk(ast.parse(file.read_bytes()))
        if isinstance(node, ast.Call) and in_the_systems_encoding(node)
    ]
    assert found == []
