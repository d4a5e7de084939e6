"""Whatever meets a result of large video names its binning, and warns where that leaves too few pixels."""

import warnings
from pathlib import Path

import pytest
from noisy import panning, written

from mdflow import Predictor
from mdflow.commands import main
from mdflow.networks.checkpoint import save_network
from teachers import load

NAMED, WARNED = "has a binning of 2, for frames whose shorter side has 512", "A binning of 2 leaves 32x64 pixels"
SYNTHETIC = "synthetic?length=1&size=[64,128]&texture_count=4"


@pytest.fixture(autouse=True)
def result(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    save_network(Path("mine.safetensors"), load("fastflownet", "older", fine_iterations=0, head=True, binning=2))
    written(Path("small"), panning(2))
    with warnings.catch_warnings():
        warnings.filterwarnings("error", ".*binning")  # a command prints its own line
        yield


def said(line, capsys):
    assert main(line.split()) == 0
    return "".join(capsys.readouterr())


@pytest.mark.parametrize(
    "line",
    [
        "predict small --checkpoint mine.safetensors -o out",
        "evaluate --network fastflownet=mine.safetensors --data small --brief",
        "export --network fastflownet=mine.safetensors --data small -o out.mdflow",
        "track small --checkpoint mine.safetensors -o out",
        f"supervise --init mine.safetensors --data {SYNTHETIC} --size 64x64 --steps 1 --batch-size 1 -o out "
        "--set data.workers=0 --set score_pairs=1",
    ],
    ids=lambda line: line.split()[0],
)
def test_small_frames_get_one_warning(line, capsys):
    text = said(line, capsys)
    assert NAMED in text and text.count(WARNED) == 1


def test_frames_of_the_right_size_get_none(capsys):
    written(Path("large"), panning(2, size=(512, 512)))
    text = said("evaluate --network fastflownet=mine.safetensors --data large", capsys)
    assert "with a binning of 2" in text and "Warning" not in text
    assert "binning" not in said("predict small --checkpoint mine.safetensors --option binning=1 -o out", capsys)


def test_an_exported_file_keeps_saying_it(capsys):
    text = said("export --network fastflownet=mine.safetensors -o mine.mdflow", capsys)
    assert NAMED in text and "leaves" not in text
    text = said("predict small --checkpoint mine.mdflow -o out", capsys)
    assert NAMED in text and WARNED in text and "export the weights with --option binning=1" in text


@pytest.mark.parametrize(
    "line",
    [
        "predict small --fit half -o out",
        "track small --speed fast -o out",
        "track small --speed balanced -o out",
        "interpolate small --speed fastest -o o.mp4",
    ],
)
def test_a_binning_that_is_dropped_is_named(line, capsys):
    text = said(f"{line} --checkpoint mine.safetensors", capsys)
    assert text.count("binning of 2 is not used") == 1 and "leaves" not in text


def test_a_predictor_describes_it_and_warns_its_caller_once():
    predict = Predictor(checkpoint="mine.safetensors")
    assert "with a binning of 2" in predict.describe()
    assert "without its binning of 2" in Predictor(checkpoint="mine.safetensors", speed="fast").describe()
    with pytest.warns(UserWarning, match=WARNED) as caught:
        predict(*panning(2)), predict(*panning(2))
    assert [one.filename for one in caught] == [__file__]
