"""Frames told by their names: which images are a film's, in which order, and where one is missing."""

from pathlib import Path

import numpy as np
import pytest
from films import counted, encode

from mdflow.data import open_dataset
from mdflow.data.datasets.frames import FrameFolder
from mdflow.data.io import write_image
from mdflow.data.sequences.films import arrange

FILMS = {
    "10 after 9": ("1 10 2 3 4 5 6 7 8 9", ["1 2 3 4 5 6 7 8 9 10"]),
    "two cameras": ("left_1 left_2 right_1 right_2", ["left_1 left_2", "right_1 right_2"]),
    "cameras by number": ("cam0_1 cam0_2 cam1_1 cam1_2", ["cam0_1 cam0_2", "cam1_1 cam1_2"]),
    "the camera behind": ("1_cam0 1_cam1 2_cam0 2_cam1", ["1_cam0 2_cam0", "1_cam1 2_cam1"]),
    "scenes": ("000_10 000_11 001_10 001_11", ["000_10 000_11", "001_10 001_11"]),
    "shots counted through": ("shot1_1 shot1_2 shot2_3 shot2_4", ["shot1_1 shot1_2", "shot2_3 shot2_4"]),
    "channels of a microscope": ("t1_c1 t1_c2 t2_c1 t2_c2", ["t1_c1 t2_c1", "t1_c2 t2_c2"]),
    "dates": (
        "20240131_235950 20240131_235955 20240201_000000 20240201_000005",
        ["20240131_235950 20240131_235955 20240201_000000 20240201_000005"],
    ),
    "seconds": ("1305031102.9 1305031103.1 1305031103.3", ["1305031102.9 1305031103.1 1305031103.3"]),
    "upper and lower case": ("IMG_1 img_2 IMG_3", ["IMG_1 img_2 IMG_3"]),
    "a film in two names": ("a1 a2 b3 b4", ["a1 a2 b3 b4"]),
    "a remark": ("1 2 3_blurred 4 5", ["1 2 3_blurred 4 5"]),
    "the first without a number": ("Image.001 Image.002 Image", ["Image Image.001 Image.002"]),
    "counted down to a start": ("t-1 t-2 t0 t1", ["t-2 t-1 t0 t1"]),
    "words": ("after before", ["before after"]),
    "letters": ("a b c", ["a b c"]),
    "masks": ("1 2 3 1_mask 2_mask 3_mask", ["1 2 3"]),
    "covers": ("1 2 3 cover poster", ["1 2 3"]),
    "masks alone": ("mask_1 mask_2", ["mask_1 mask_2"]),
}


@pytest.mark.parametrize("kind", FILMS)
def test_frames_are_told_by_their_names(kind):
    names, films = FILMS[kind]
    found = arrange(Path(f"{name}.png") for name in names.split())
    assert [" ".join(image.stem for image in film.images) for film in found.films] == films
    assert sorted(image.stem for image in found.left_out) == sorted(set(names.split()) - set(" ".join(films).split()))
    assert all(film.places == list(range(len(film.images))) for film in found.films)


@pytest.mark.parametrize(
    ("numbers", "places"),
    [
        ([1, 2, 4, 5], [0, 1, 3, 4]),
        ([0, 5, 10, 20, 25], [0, 1, 2, 4, 5]),
        ([10, 14], [0, 1]),
        ([3, 17, 44, 45], [0, 1, 2, 3]),
    ],
)
def test_a_missing_frame_leaves_its_place_free(numbers, places):
    (film,) = arrange(Path(f"f{number:03d}.png") for number in numbers).films
    assert film.places == places


def test_no_pair_leads_over_a_gap(tmp_path, put):
    for number in (1, 2, 3, 5, 6, 7):
        put(f"{number}.png")
    pairs = [(pair.image1.stem, pair.image2.stem) for pair in open_dataset(tmp_path).pairs]
    assert pairs == [("1", "2"), ("2", "3"), ("5", "6"), ("6", "7")]
    pairs = [(pair.image1.stem, pair.image2.stem) for pair in open_dataset(tmp_path, step=2).pairs]
    assert pairs == [("1", "3"), ("3", "5"), ("5", "7")]


def noise(number):
    return np.random.default_rng(number).integers(0, 256, (24, 32, 3), np.uint8)


def test_masks_are_told_by_their_looks(tmp_path):
    for number in range(3):
        write_image(tmp_path / f"{number}.jpg", noise(number))
        write_image(tmp_path / f"{number}.png", np.full((24, 32, 3), 255, np.uint8))
        write_image(tmp_path / f"{number}_m.png", np.zeros((24, 32, 3), np.uint8))
    films = arrange(tmp_path.iterdir())
    assert [image.name for image in films.images] == ["0.jpg", "1.jpg", "2.jpg"]
    assert len(films.left_out) == 6


def test_of_two_formats_of_a_frame_one_is_taken(tmp_path):
    for number in range(3):
        write_image(tmp_path / f"{number}.jpg", noise(number))
        write_image(tmp_path / f"{number}.png", noise(number))
    assert [image.name for image in arrange(tmp_path.iterdir()).images] == ["0.png", "1.png", "2.png"]


def test_pictures_beside_folders_of_frames_are_no_frames(tmp_path, put, caplog):
    for name in ("a/1", "a/2", "a/3", "b/1", "b/2", "a_mask/1", "a_mask/2", "masks/1", "cover", "a"):
        put(f"{name}.png")
    dataset = open_dataset(tmp_path)
    assert [pair.name for pair in dataset.pairs] == ["a/1", "a/2", "b/1"]
    assert {path.name for path in dataset.beside} == {"a_mask", "masks", "cover.png", "a.png"}
    assert "cover.png" in caplog.text


def test_a_preview_of_the_frames_is_no_film_of_its_own(tmp_path, put):
    for name in ("1.png", "2.png", "3.png"):
        put(name)
    encode(tmp_path / "preview.mp4", [counted(number) for number in range(3)])
    assert open_dataset(tmp_path).name == "frames"
    (tmp_path / "preview.mp4").rename(tmp_path / "beach.mp4")
    assert open_dataset(tmp_path).name == "video"


def test_numbered_covers_beside_longer_films_are_no_frames(tmp_path, put):
    for name in ("IMG_1", "IMG_2", "beach/1", "beach/2", "beach/3"):
        put(f"{name}.png")
    assert [pair.name for pair in open_dataset(tmp_path).pairs] == ["beach/1", "beach/2"]


def test_numbered_images_are_frames_whatever_folders_lie_beside(tmp_path, put):
    for name in ("1", "2", "3", "masks/1", "masks/2", "old/1", "old/2"):
        put(f"{name}.png")
    assert len(open_dataset(tmp_path)) == 2


def test_curation_sees_a_pause_between_two_films_of_a_folder(tmp_path, put):
    for name in ("left_1", "left_2", "right_1", "right_2"):
        put(f"{name}.png")
    folder = FrameFolder(tmp_path)
    assert np.diff(folder.seconds)[[0, 2]].tolist() == [1, 1] and np.diff(folder.seconds)[1] > 100
    assert "2 videos" in folder.notes()[0]
