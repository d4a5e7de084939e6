"""Videos and folders of frames side by side: each is taken, or named."""

import pytest
from films import counted, encode, write_moving

from mdflow.data import open_dataset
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


def test_a_video_among_frames_does_not_hide_them(mixed, caplog):
    (mixed / "clip.mp4").rename(mixed / "walk" / "clip.mp4")
    assert clips_of(mixed) == [mixed / "walk", mixed / "walk" / "clip.mp4"]
    assert len(open_dataset(mixed)) == 4
    assert open_footage([mixed / "walk"]).pair_count == 2
    assert "left out clip.mp4" in caplog.text


@pytest.mark.parametrize("opened", [open_dataset, clips_of])
def test_what_lies_deeper_is_named_but_not_our_own_results(mixed, caplog, opened):
    (mixed / "more").mkdir()
    for name in ("run", "colour"):
        write_moving(mixed / "more" / name, count=2, step=2)
    opened(mixed)
    assert "left out more/run, beside other video" in caplog.text
