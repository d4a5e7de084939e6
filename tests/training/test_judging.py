"""The pairs of --judge are never trained on, keep to the run's minutes, and cost no result."""

import shutil
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest
from films import blocks, encode

from mdflow.commands import main
from mdflow.config import PretrainConfig
from mdflow.data import open_dataset
from mdflow.data.io import write_flow, write_image
from mdflow.data.previous import WithPrevious
from mdflow.data.sample import PairList, Sample
from mdflow.errors import InputError
from mdflow.networks import create
from mdflow.training import judging, pretrain
from mdflow.training.judging import open_judges
from mdflow.training.start import open_training_data

FRAMES = [blocks(200)[:64, 3 * number :][:, :96] for number in range(12)]
SMALL = "--size 64x64 --batch-size 1 --set data.frame=64x64 --set score_pairs=1 --set data.workers=0"


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(folder, frames, labelled=False):
    Path(folder).mkdir(parents=True)
    for number, frame in enumerate(frames):
        write_image(f"{folder}/{number}.png", frame)
    for number in range((len(frames) - 1) * labelled):
        write_flow(f"{folder}/{number}.flo", np.full((64, 96, 2), (-3, 0), np.float32))


def training_data(source, judge):
    return open_training_data(PretrainConfig(data={"sources": [source]}, judge=[judge]))


def numbers_in(dataset):
    pairs = [WithPrevious(dataset)[index] for index in range(len(dataset))]
    images = [image for one in pairs for image in (one.image0, one.image1, one.image2) if image is not None]
    return {number for number, frame in enumerate(FRAMES) if any(np.array_equal(frame, one) for one in images)}


@pytest.mark.parametrize("beside_video", [False, True])
@pytest.mark.parametrize("is_copy", [False, True])
def test_judged_files_and_their_copies_are_no_part_of_the_data(is_copy, beside_video):
    write("camera/test", FRAMES[8:], labelled=True)
    if beside_video:
        encode(Path("camera/clip.mkv"), FRAMES[:6], codec="ffv1", pixels="bgr0")
    else:
        write("camera/clip", FRAMES[:6])
    if is_copy:
        shutil.copytree("camera/test", "copy")
    data = training_data("camera", "copy" if is_copy else "camera/test")
    assert len(data) == 5 and numbers_in(data) == set(range(6))


def test_frames_that_were_taken_from_the_video_are_known_by_their_pixels():
    encode(Path("clip.mkv"), FRAMES, codec="ffv1", pixels="bgr0")
    write("test", FRAMES[4:7], labelled=True)
    assert numbers_in(training_data("clip.mkv", "test")) == set(range(12)) - {4, 5, 6}


@pytest.mark.parametrize("verb", ["distill", "distill --dry-run", "pretrain", "pretrain --dry-run"])
@pytest.mark.parametrize("data", ["test", "clip.mkv"])
def test_data_that_is_all_judged_is_refused(verb, data, capsys):
    encode(Path("clip.mkv"), FRAMES[:4], codec="ffv1", pixels="bgr0")
    write("test", FRAMES[:4], labelled=True)
    assert main(f"{verb} --data {data} --judge test --steps 1 -o run".split()) == 2
    assert f"Every pair of '{data}' has a frame of --judge" in capsys.readouterr().err and not Path("run").exists()


def test_a_set_that_goes_during_the_run_costs_neither_result_nor_report(monkeypatch, capsys):
    write("clip", FRAMES[:4])
    write("test", FRAMES[8:], labelled=True)
    run = pretrain.run
    monkeypatch.setattr(pretrain, "run", lambda *given: (shutil.rmtree("test"), run(*given)))
    line = f"pretrain --network ladderflow --set reference_flow=false --data clip --judge test --steps 1 {SMALL} -o run"
    assert main(line.split()) == 0 and Path("run/network.safetensors").exists()
    assert "The true error on test could not be measured" in Path("run/report.html").read_text()


def many_pairs(count, side=500):
    frame = np.zeros((side, side, 3), np.uint8)
    flows = (np.full((side, side, 2), (number, 0), np.float32) for number in range(count))
    return {"set": PairList(Sample(str(number), frame, frame, flow) for number, flow in enumerate(flows))}


@pytest.mark.parametrize(("minutes", "in_table", "in_curves"), [(None, 9, 9), (1, 4, 2), (0.01, 1, 1)])
def test_the_minutes_limit_the_pairs_which_are_spread_over_the_set(minutes, in_table, in_curves):
    judges = open_judges(PretrainConfig(minutes=minutes, device="cpu"), many_pairs(9))
    assert (len(judges.sets["set"]), len(judges.few("set"))) == (in_table, in_curves)
    assert judges.few("set").indices[:2] == [0, 8][:in_curves]
    assert judges.reserve == pytest.approx(6 * (minutes or 0))


@pytest.mark.parametrize(("each", "rows", "pairs"), [(0.1, 4, 3), (0.7, 4, 2), (2.5, 3, 1), (60, 2, 1)])
def test_the_last_table_ends_in_its_time_with_the_same_pairs_in_each_row(each, rows, pairs, monkeypatch):
    clock = SimpleNamespace(now=0.0)

    def slowly(predictor, sample):
        clock.now += each
        return predictor(sample.image1, sample.image2), each

    monkeypatch.setattr(judging, "time", SimpleNamespace(monotonic=lambda: clock.now))
    monkeypatch.setattr("mdflow.evaluation.evaluate._timed_flow", slowly)
    judges = open_judges(PretrainConfig(minutes=1, device="cpu"), many_pairs(3, side=16))
    errors, notes = judges.measure_rows({row: (create("zero"), "pad") for row in "abcd"})
    assert [one.get("EPE, set") for one in errors.values()] == [float(pairs > 1)] * rows + [None] * (4 - rows)
    assert [f"{pairs} of its 3 labelled pairs" in note for note in notes] == [True] * (pairs < 3)


def test_a_set_from_python_with_a_flow_of_another_size_is_refused():
    write("test", FRAMES[:2], labelled=True)
    pair = open_dataset("test")[0]
    with pytest.raises(InputError, match="must have the same size"):
        open_judges(PretrainConfig(), {"set": PairList([Sample("one", pair.image1, pair.image2, pair.flow12[1:])])})
