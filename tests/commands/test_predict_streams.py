"""`predict` on a stream that changes its size, and on a disk that is too small."""

from types import SimpleNamespace

import pytest
import torch
from noisy import panning, written

from mdflow import read_flow
from mdflow.commands import main
from mdflow.data.decoding.video import Video


def predict(frames, folder, *flags):
    written(folder / "clip", frames)
    return main(["predict", str(folder / "clip"), "--network", "dis", "-o", str(folder / "out"), *flags])


def test_only_the_pair_across_a_change_of_size_is_left_out(tmp_path, capsys):
    assert predict([*panning(3, size=(64, 96)), *panning(3, size=(49, 65))], tmp_path, "--pictures", "mp4") == 0
    assert [len(read_flow(file)[0]) for file in sorted(tmp_path.glob("out/flow/*"))] == [64, 64, 49, 49]
    assert len(Video(tmp_path / "out/colour.mp4")) == 4 and "that pair is left out" in capsys.readouterr().err


@pytest.mark.parametrize(("free", "is_told"), [(200_000, True), (300_000, False)])
def test_the_size_of_the_results_is_given_and_held_against_the_disk(free, is_told, tmp_path, capsys, monkeypatch):
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=free))
    assert predict(panning(5, size=(100, 100)), tmp_path, "--pictures", "mp4") == 0
    said = capsys.readouterr()
    assert "The files take about 320" in said.out and ("--format png" in said.err) == is_told


@pytest.mark.parametrize(("free", "flags", "count"), [(500_000, "", 1), (800_000, "", 0), (500_000, "--every 2", 0)])
def test_all_clips_together_are_held_against_the_disk(free, flags, count, tmp_path, capsys, monkeypatch):
    """The flows take 40, 40 and 640 kB."""
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=free))
    for name, side in ("a", 50), ("b", 50), ("c", 200):
        written(tmp_path / "clips" / name, panning(3, size=(side, side)))
    line = f"predict {tmp_path / 'clips'} --network dis --pictures mp4 -o {tmp_path / 'out'} {flags}"
    assert main(line.split()) == 0
    assert capsys.readouterr().err.count("the results need 70") == count


def test_a_lack_of_memory_is_a_sentence(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr("mdflow.networks.dis.dis_flow", lambda *_, **__: torch.empty(2**60, dtype=torch.uint8))
    assert predict(panning(2), tmp_path) == 2
    assert (
        "The machine is out of memory. Close other programs that use it, or give --fit half." in capsys.readouterr().err
    )
