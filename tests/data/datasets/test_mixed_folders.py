"""Videos and folders of frames side by side: each is taken, or named."""

import numpy as np
import pytest
from films import counted, encode, write_moving

from mdflow.commands import main
from mdflow.data import open_dataset
from mdflow.data.io import read_image, write_flow
from mdflow.data.reading.clips import clips_of
from mdflow.data.reading.footage import open_footage


@pytest.fixture
def mixed(tmp_path):
    for name in ("walk", "masks"):
        write_moving(tmp_path / name, count=3, step=2)
    encode(tmp_path / "clip.mp4", [counted(number) for number in range(3)])
    return tmp_path


def names(dataset):
    return [dataset[index].name for index in range(len(dataset))]


def test_frames_beside_a_video_are_clips_too(mixed, caplog):
    assert names(open_dataset(mixed)) == ["clip/000000", "clip/000001", "walk/000000", "walk/000001"]
    assert names(open_dataset(mixed, step=2)) == ["clip/000000", "walk/000000"]
    assert len(open_dataset(f"video={mixed}")) == 2
    assert not caplog.records


def test_a_video_beside_labelled_frames_is_named(mixed, caplog):
    first, _, _ = sorted((mixed / "walk").iterdir())
    write_flow(first.with_suffix(".flo"), np.zeros((*read_image(first).shape[:2], 2), np.float32))
    assert open_dataset(mixed).name == "pairs"
    assert "left out clip.mp4, beside" in caplog.text


def test_a_video_among_frames_does_not_hide_them(mixed, caplog):
    (mixed / "clip.mp4").rename(mixed / "walk" / "clip.mp4")
    assert clips_of(mixed) == [mixed / "walk", mixed / "walk" / "clip.mp4"]
    assert len(open_dataset(mixed)) == 4
    assert open_footage([mixed / "walk"]).pair_count == 2
    assert "left out clip.mp4" in caplog.text


@pytest.mark.parametrize("opened", [open_dataset, clips_of])
def test_what_lies_deeper_is_named_but_not_our_own_results(mixed, caplog, opened):
    (mixed / "more").mkdir()
    write_moving(mixed / "more" / "run", count=3, step=2)
    assert main(f"predict --network zero --both {mixed}/more/run -o {mixed}/more --overwrite".split()) == 0
    opened(mixed)
    assert "left out more/run, beside other video" in caplog.text


@pytest.mark.parametrize("name", ["colour", "figure", "confidence", "small_room", "flow_cell/day1", "more/colour"])
@pytest.mark.parametrize("opened", [open_dataset, clips_of])
def test_no_name_makes_a_clip_vanish_without_a_word(mixed, caplog, opened, name):
    (mixed / name).parent.mkdir(exist_ok=True)
    write_moving(mixed / name, count=3, step=2)
    found = opened(mixed)
    is_taken = mixed / name in found if opened is clips_of else f"{name}/000000" in names(found)
    assert is_taken != (f"left out {name}," in caplog.text)
    assert is_taken or name not in ("colour", "figure")
