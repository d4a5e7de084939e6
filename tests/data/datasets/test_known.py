"""A dataset is known by what lies in it: under another name, from the folder around it, in part."""

import shutil

import numpy as np
import pytest
from test_layouts import LAYOUTS

from mdflow.data import DATASETS, open_dataset
from mdflow.data.io import read_image, write_flow, write_image
from mdflow.errors import InputError


def labelled(dataset):
    return [pair.name for pair in dataset.pairs if pair.flow12]


@pytest.mark.parametrize("name", ["sintel", "kitti2015", "kitti2012", "spring", "things_subset"])
def test_a_split_under_another_name_keeps_its_labels(tmp_path, put, name):
    LAYOUTS[name][0](put)
    whole = open_dataset(tmp_path)
    split = next(path for path in tmp_path.iterdir() if path.is_dir())
    copy = tmp_path.parent / f"{tmp_path.name}_elsewhere" / "mine"
    shutil.copytree(split, copy)
    for source in (copy, f"{name}={copy}"):
        dataset = open_dataset(source)
        assert dataset.name == name and labelled(dataset) == labelled(whole)


@pytest.mark.parametrize("name", [name for name in LAYOUTS if name not in ("curated", "pairs", "frames")])
def test_the_folder_around_a_dataset_is_the_dataset(tmp_path, put, name):
    LAYOUTS[name][0](lambda path, *rest, **named: put(f"archive/unpacked/{path}", *rest, **named))
    whole = open_dataset(tmp_path / "archive" / "unpacked")
    for source in (tmp_path / "archive", tmp_path, f"{name}={tmp_path}"):
        assert [pair.name for pair in open_dataset(source).pairs] == [pair.name for pair in whole.pairs]


def test_several_datasets_in_a_folder_are_named(tmp_path, put):
    for name in ("sintel", "chairs"):
        LAYOUTS[name][0](lambda path, *rest, name=name, **named: put(f"{name}_set/{path}", *rest, **named))
    with pytest.raises(InputError, match=r"chairs_set \(chairs\), .*sintel_set \(sintel\); give one of them"):
        open_dataset(tmp_path)


def test_sintel_s_final_pass_alone_is_taken(tmp_path, put):
    LAYOUTS["sintel"][0](put)
    shutil.rmtree(tmp_path / "training" / "clean")
    assert len(open_dataset(tmp_path)) == 2 and open_dataset(tmp_path).pairs[0].image1.parts[-3] == "final"
    (tmp_path / "training").rename(tmp_path / "test")
    assert len(open_dataset(tmp_path)) == 2


@pytest.mark.parametrize("ending", ["png", "PPM", "jpg"])
def test_chairs_may_have_any_format(tmp_path, put, ending):
    LAYOUTS["chairs"][0](put)
    for path in (tmp_path / "data").glob("*.ppm"):
        path.unlink()
        write_image(path.with_suffix(f".{ending.lower()}"), np.zeros((6, 8, 3), np.uint8))
        path.with_suffix(f".{ending.lower()}").rename(path.with_suffix(f".{ending}"))
    dataset = open_dataset(tmp_path)
    assert dataset.name == "chairs" and labelled(dataset) == ["00001", "00002"]


@pytest.mark.parametrize("name", ["kitti2015", "middlebury", "things_subset"])
def test_images_may_have_been_converted(tmp_path, put, name):
    LAYOUTS[name][0](put)
    whole = open_dataset(tmp_path)
    for path in {path for pair in whole.pairs for path in (pair.image1, pair.image2)}:
        write_image(path.with_suffix(".jpg"), np.zeros((6, 8, 3), np.uint8))
        path.unlink()
    dataset = open_dataset(tmp_path)
    assert dataset.name == name and labelled(dataset) == labelled(whole)


def test_the_second_set_of_chairs_has_flow_and_occlusion_both_ways(tmp_path, put):
    for split in ("train", "val"):
        for part in ("img_0", "img_1", "occ_01", "occ_10", "mb_01", "oids_0"):
            put(f"{split}/0000000-{part}.png", 255)
        put(f"{split}/0000000-flow_01.flo", 3), put(f"{split}/0000000-flow_10.flo", -3)
    dataset = open_dataset(tmp_path)
    assert labelled(dataset) == ["train/0000000", "val/0000000"]
    assert [pair.name for pair in open_dataset(tmp_path, split="validation").pairs] == ["val/0000000"]
    sample = dataset[0]
    assert (sample.flow12 == 3).all() and (sample.flow21 == -3).all() and not sample.visible1.any()


OWN = {
    "beside": ("0 1 2", "0.flo 1.flo 2.flo", ["0", "1"]),
    "in folders": (
        "images/a/0 images/a/1 images/b/0 images/b/1",
        "flow/a/0.flo flow/b/0.flo",
        ["images/a/0", "images/b/0"],
    ),
    "by number": ("frame_10 frame_11", "flow_10.flo", ["frame_10"]),
    "first and second": ("1_a 1_b 2_a 2_b", "1.flo 2.flo", ["1_a", "2_a"]),
    "a folder each": ("x/im0 x/im1 y/im0 y/im1", "x/forward.flo y/forward.flo", ["x/im0", "y/im0"]),
    "first ones apart": ("t0/1 t0/2 t1/1 t1/2", "flow/1.pfm flow/2.pfm", ["t0/1", "t0/2"]),
    "with masks beside": (
        "img/1 img/2 img/3",
        "flow/1_2_flow.npy flow/2_3_flow.npy flow/1_2_mask.npy",
        ["img/1", "img/2"],
    ),
    "as KITTI's": ("frames/1 frames/2 frames/3", "flow_gt/1.png flow_gt/2.png", ["frames/1", "frames/2"]),
    "two cameras": ("left_1 left_2 right_1 right_2", "left_1.flo right_1.flo", ["left_1", "right_1"]),
}


@pytest.mark.parametrize("kind", OWN)
def test_flow_files_belong_to_frames_by_their_names(tmp_path, kind):
    images, flows, pairs = OWN[kind]
    for name in images.split():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        write_image(tmp_path / f"{name}.png", np.random.default_rng(0).integers(0, 256, (6, 8, 3), np.uint8))
    for name in flows.split():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        write_flow(tmp_path / name, np.ones((6, 8, 2)))
    dataset = open_dataset(tmp_path)
    assert dataset.name == "pairs" and labelled(dataset) == pairs
    assert all((dataset[index].flow12 == 1).all() for index in range(len(dataset)) if dataset.pairs[index].flow12)


def test_labels_of_no_image_are_said(tmp_path, put):
    for name in ("0.png", "1.png", "2.png", "truth.flo", "truth2.flo"):
        put(name)
    with pytest.raises(InputError, match=r"truth2?\.flo does not match any image by name; .*frames="):
        open_dataset(tmp_path)
    assert len(open_dataset(f"frames={tmp_path}")) == 2


def test_what_predict_wrote_beside_the_frames_is_no_label(tmp_path, put):
    for name in ("1.png", "2.png", "3.png", "flow/1.flo", "flow/2.flo", "colour/1.png", "colour/2.png"):
        put(name)
    assert open_dataset(tmp_path).name == "frames"


def test_frames_far_below_are_found(tmp_path, put):
    for name in (
        "JPEG/480p/bear/1",
        "JPEG/480p/bear/2",
        "JPEG/480p/cow/1",
        "JPEG/480p/cow/2",
        "Annotations/480p/bear/1",
    ):
        put(f"{name}.png")
    put("Annotations/480p/bear/2.png")
    assert [pair.name for pair in open_dataset(tmp_path).pairs] == ["JPEG/480p/bear/1", "JPEG/480p/cow/1"]


def test_a_path_may_begin_at_home(tmp_path, put, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    LAYOUTS["sintel"][0](lambda path, *rest, **named: put(f"sets/{path}", *rest, **named))
    assert len(open_dataset("~/sets")) == len(open_dataset("sintel=~/sets")) == len(DATASETS["sintel"]("~/sets")) == 2
    assert read_image("~/sets/training/clean/alley_1/frame_0001.png").shape == (6, 8, 3)
