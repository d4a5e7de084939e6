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


@pytest.mark.parametrize(("free", "status"), [(300_000, 2), (330_000, 0)])
def test_results_that_cannot_fit_the_disk_are_refused_before_they_are_written(
    free, status, tmp_path, capsys, monkeypatch
):
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=free))
    assert predict(panning(5, size=(100, 100)), tmp_path, "--pictures", "mp4") == status
    said = capsys.readouterr()
    if status:
        assert "need 320 kB" in said.err and "--format png" in said.err and not list((tmp_path / "out").iterdir())
    else:
        assert "The files take about 320" in said.out


def test_compressed_results_are_judged_by_the_first_pair_and_the_advice_works(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=20_000))
    assert predict(panning(40, size=(100, 100)), tmp_path, "--format", "png") == 2
    assert "--format none" in capsys.readouterr().err
    flags = ["--network", "dis", "--format", "none", "--pictures", "mp4"]
    assert main(["predict", str(tmp_path / "clip"), *flags, "-o", str(tmp_path / "out")]) == 0


def test_a_refusal_for_lack_of_room_keeps_the_results_that_were_to_be_overwritten(tmp_path, monkeypatch):
    assert predict(panning(3, size=(100, 100)), tmp_path) == 0

    def usage(_):
        return SimpleNamespace(free=200_000 - sum(file.stat().st_size for file in tmp_path.glob("out/*/*")))

    monkeypatch.setattr("shutil.disk_usage", usage)
    command = ["predict", str(tmp_path / "clip"), "--network", "dis", "-o", str(tmp_path / "out"), "--overwrite"]
    assert main([*command, "--both"]) == 2 and len(list(tmp_path.glob("out/flow/*"))) == 2
    assert main(command) == 0  # in the room of the earlier results


@pytest.mark.parametrize(("free", "flags", "status"), [(500_000, "", 2), (800_000, "", 0), (500_000, "--every 2", 0)])
def test_all_clips_together_are_held_against_the_disk(free, flags, status, tmp_path, capsys, monkeypatch):
    """The flows take 40, 40 and 640 kB."""
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=free))
    for name, side in ("a", 50), ("b", 50), ("c", 200):
        written(tmp_path / "clips" / name, panning(3, size=(side, side)))
    line = f"predict {tmp_path / 'clips'} --network dis --pictures mp4 -o {tmp_path / 'out'} {flags}"
    assert main(line.split()) == status
    assert (
        ("The results need 720 kB" in capsys.readouterr().err) == (not any(tmp_path.glob("out/*/flow"))) == bool(status)
    )


def test_a_lack_of_memory_is_a_sentence(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr("mdflow.networks.dis.dis_flow", lambda *_, **__: torch.empty(2**60, dtype=torch.uint8))
    assert predict(panning(2), tmp_path) == 2
    assert (
        "The machine is out of memory. Close other programs that use it, or give --fit half." in capsys.readouterr().err
    )
