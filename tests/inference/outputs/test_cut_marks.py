"""`predict` marks the pairs whose frames have nothing to do with each other."""

import cv2
import numpy as np
import pytest
from films import particles

from mdflow.commands import main
from mdflow.data.datasets.written import is_written_folder


def predict(folder, out, images, *flags, name="frame"):
    folder.mkdir(exist_ok=True)
    for number, image in enumerate(images):
        cv2.imwrite(str(folder / f"{name}{number}.png"), image)
    assert main(["predict", str(folder), "--network", "dis", "-o", str(out), *flags]) == 0
    return sorted(path.name for path in out.glob("cuts/*"))


def shots(*lengths):
    return [particles(seed, 2 * number) for seed, length in enumerate(lengths) for number in range(length)]


@pytest.mark.parametrize("flags", [[], ["--both"], ["--format", "jpg", "--bound", "20"]], ids=str)
def test_a_cut_is_marked_and_said(tmp_path, capsys, flags):
    assert predict(tmp_path / "in", tmp_path / "out", shots(3, 2), *flags) == ["frame2.txt"]
    assert "pair 3 ('frame2') look unrelated" in capsys.readouterr().err
    assert is_written_folder(tmp_path / "out")


def test_the_marks_go_with_the_results_that_are_overwritten(tmp_path, capsys):
    assert predict(tmp_path / "in", tmp_path / "out", shots(1, 3)) == ["frame0.txt"]
    capsys.readouterr()
    assert not predict(tmp_path / "in", tmp_path / "out", shots(4), "--overwrite")
    assert "unrelated" not in capsys.readouterr().err


def test_other_frames_add_their_marks_to_a_folder(tmp_path):
    predict(tmp_path / "one", tmp_path / "out", shots(2, 1), name="one")
    assert predict(tmp_path / "two", tmp_path / "out", shots(1, 2), name="two") == ["one1.txt", "two0.txt"]


def test_images_that_each_hold_both_exposures_are_said_to_be_no_video(tmp_path, capsys):
    images = [np.vstack([particles(seed, 0), particles(seed, 5)]) for seed in range(4)]
    assert len(predict(tmp_path / "in", tmp_path / "out", images)) == 3
    said = capsys.readouterr().err
    assert "3 of 3 pairs" in said and "a file for each exposure" in said
