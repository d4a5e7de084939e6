"""First and second frames that are kept apart, told from two videos by their pictures."""

import cv2
import numpy as np
import pytest

from mdflow.data import open_dataset
from mdflow.data.reading.clips import clips_of


def write(path, scene, shift):
    coarse = np.random.default_rng(scene).integers(0, 256, (16, 28), np.uint8)
    path.parent.mkdir(parents=True, exist_ok=True)
    cv2.imwrite(f"{path}.png", cv2.resize(coarse, (168, 96), interpolation=cv2.INTER_CUBIC)[:, shift : shift + 128])


def pairs_in(root):
    pairs = [(pair.image1, pair.image2) for pair in open_dataset(root).pairs]
    return [tuple(image.relative_to(root).as_posix().removesuffix(".png") for image in pair) for pair in pairs]


@pytest.mark.parametrize(
    "names",
    [
        ("img1/{}", "img2/{}"),
        ("before/{}", "after/{}"),
        ("train/A/a{}", "train/B/b{}"),
        ("{}_a", "{}_b"),
        ("{}_prev", "{}_next"),
        ("t0/{}", "t1/{}", "t2/{}"),
    ],
)
def test_counterparts_are_paired(tmp_path, names, caplog):
    for scene in range(4):
        for place, name in enumerate(names):
            write(tmp_path / name.format(scene), scene, 4 * place)
    steps = range(len(names) - 1)
    assert pairs_in(tmp_path) == [(names[k].format(n), names[k + 1].format(n)) for k in steps for n in range(4)]
    assert "holds pairs" in caplog.text


@pytest.mark.parametrize(
    ("folders", "scene", "shift"), [("img1 img2", 1, 0), ("left right", 0, 5), ("clean final", 0, 0)]
)
def test_two_videos_stay_two(tmp_path, folders, scene, shift, caplog):
    for place, folder in enumerate(folders.split()):
        for number in range(4):
            write(tmp_path / folder / str(number), place * scene, 3 * number + place * shift)
    assert pairs_in(tmp_path) == [(f"{one}/{n}", f"{one}/{n + 1}") for one in folders.split() for n in range(3)]
    assert not caplog.text


def test_pairs_that_are_numbered_through_are_said_to_be_unrelated(tmp_path, caplog):
    for number in range(10):
        write(tmp_path / str(number), number // 2, number % 2)
    open_dataset(tmp_path)
    assert "look unrelated" in caplog.text


def test_what_reads_only_videos_warns_of_pairs(tmp_path, caplog):
    for number in range(6):
        write(tmp_path / f"img{number % 2 + 1}" / str(number // 2), number // 2, number % 2)
    clips_of(tmp_path)
    assert "img1/0.png and img2/0.png look like a pair" in caplog.text
