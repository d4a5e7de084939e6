"""A path means what lies under it, for every published set."""

import json
import shutil
import zipfile
from itertools import product
from pathlib import Path

import pytest

from mdflow.commands import main
from mdflow.config import PretrainConfig
from mdflow.data import open_dataset, open_datasets
from mdflow.data.tolerant import Tolerant
from mdflow.data.training_sets import what_is_read, without_labels
from mdflow.errors import InputError
from mdflow.training.start import open_training_data

DRIVES = (
    "2011_09_26/2011_09_26_drive_0001_sync 2011_09_26/2011_09_26_drive_0002_sync 2011_09_28/2011_09_28_drive_0001_sync"
)
PAIR, VIEWS = "000000_10.png 000000_11.png", " ".join(f"000000_{number:02d}.png" for number in range(21))
SETS = {
    "sintel": ["training test", "clean final", "cave_1 cave_10", "frame_0001.png frame_0002.png"],
    "kitti2015": ["training testing", "image_2 image_3", PAIR],
    "kitti2012": ["training testing", "colored_0 colored_1 image_0 image_1", PAIR],
    "kitti2015_multiview": ["training testing", "image_2 image_3", VIEWS],
    "kitti2012_multiview": ["training testing", "image_0 image_1 image_2 image_3", VIEWS],
    "kitti_raw": [DRIVES, "image_00 image_02 image_03", "data", "0000000000.png 0000000001.png"],
    "chairs": ["train val", "0000000-img_0.png 0000000-img_1.png"],
    "middlebury": ["other-data eval-data", "Grove Urban", "frame10.png frame11.png"],
    "hd1k": ["hd1k_input", "image_2", "000000_0000.png 000000_0001.png"],
    "spring": ["train test", "0001 0002", "frame_left frame_right", "frame_0001.png frame_0002.png"],
    "things_subset": ["train val", "image_clean image_final", "left right", "0000000.png 0000001.png"],
    "sceneflow": ["frames_cleanpass frames_finalpass", "TRAIN TEST", "A", "0000 0001", "left right", "6.png 7.png"],
}
LABELS = {
    "sintel": ["training/flow", "cave_1 cave_10", "frame_0001.flo"],
    "kitti2015": ["training/flow_occ/000000_10.png"],
    "kitti2012": ["training/flow_occ/000000_10.png"],
    "things_subset": ["train val", "flow", "left right", "into_future/0000000.flo"],
}


@pytest.fixture
def unpack(put, tmp_path, monkeypatch):
    """unpack(name) writes a set into the folder "set", and gives its frames."""
    monkeypatch.chdir(tmp_path)

    def write(levels):
        return [put("/".join(("set", *parts)), 3) for parts in product(*map(str.split, levels))] if levels else []

    def one(name):
        write(LABELS.get(name))
        return write(SETS[name])

    return one


def firsts(source):
    return {pair.image1.absolute() for pair in open_dataset(source).pairs}


@pytest.mark.parametrize("name", SETS)
def test_every_folder_of_frames_gives_its_own_pairs(unpack, tmp_path, name):
    folders = {folder for frame in unpack(name) for folder in frame.relative_to(tmp_path).parents[:-1]}
    whole = firsts("set")
    for folder, prefix in product(folders, ("", f"{name}=")):
        source = f"{prefix}{folder}"
        assert open_dataset(source).name == name, source
        assert firsts(source) == {one for one in firsts(source) | whole if tmp_path / folder in one.parents}, source
        assert what_is_read(open_dataset(source))[0].startswith(f"Data: {name}, ")


def test_a_folder_may_be_reached_by_dots_or_a_link(unpack, tmp_path, monkeypatch):
    unpack("sintel")
    scene = tmp_path / "set/test/final/cave_1"
    Path("link").symlink_to(scene)
    monkeypatch.chdir(scene)
    for source in (".", "../../../training/../test/final/cave_1/", tmp_path / "link"):
        assert firsts(f"sintel={source}") == {scene / "frame_0001.png"}


def test_other_frames_are_never_given_in_place_of_the_named_ones(unpack, put):
    unpack("sintel")
    mine = put("set/mine/1.png"), put("set/mine/2.png")
    assert firsts("set/mine") == {mine[0]}
    assert open_dataset("set/test/final/cave_1?step=1").name == "frames"
    for source in ("sintel=set/mine", "set/test?split=training", "sintel=set/test/final?render=clean"):
        with pytest.raises(InputError, match="expected"):
            open_dataset(source)


def test_a_drive_is_known_outside_of_its_root(unpack):
    unpack("kitti_raw")
    drive = shutil.move(f"set/{DRIVES.split()[0]}", ".")
    assert len(open_dataset(drive)) == len(open_dataset(f"kitti_raw={drive}")) == 2


@pytest.mark.parametrize("name", ["kitti2015", "kitti2012"])
def test_the_extension_over_the_set_is_learned_from_and_the_set_is_measured_on(unpack, name):
    unpack(name)
    assert without_labels("set") == "set"
    unpack(f"{name}_multiview")
    for source in ("set", "set:0.5", "set/training", "set/training/image_2"):
        assert what_is_read(open_datasets([without_labels(source)])) == [
            f"Data: {name}_multiview, split training, camera image_2, 15 pairs. No benchmark scores them."
        ]
        labelled = open_datasets([source], labelled=True)
        assert (labelled.name, len(labelled)) == (name, 1)
    for source in ("set?split=testing", "set/testing"):
        assert (open_dataset(source).name, len(open_dataset(source))) == (name, 1)
        assert len(open_datasets([without_labels(source)])) == 15
    assert f"give {name}_multiview=" in what_is_read(open_dataset(without_labels(f"{name}=set")))[0]
    assert "scores 1 of them" in what_is_read(open_dataset("set?leave_out=0"))[0]


@pytest.mark.parametrize("source", ["set", "set?split=testing"])
def test_a_training_without_labels_reads_the_extension(unpack, source):
    unpack("kitti2015")
    unpack("kitti2015_multiview")
    assert len(open_training_data(PretrainConfig(data={"sources": [source]}))) == 15


@pytest.mark.parametrize(("folder", "scored"), [("training/final/cave_1", True), ("training/final", False)])
def test_the_json_of_a_scene_has_the_label_free_scores_beside_the_epe(unpack, folder, scored):
    unpack("sintel")
    assert main(f"evaluate --network zero --data set/{folder} --json out.json".split()) == 0
    (figures,) = (one["figures"] for one in json.loads(Path("out.json").read_bytes())["results"])
    assert "epe" in figures and ({"score", "census", "consistency", "visible"} <= figures.keys()) == scored


def test_each_source_of_a_training_has_its_line(unpack):
    unpack("sintel")
    assert what_is_read(
        Tolerant(open_datasets(["set/test/final:2", "set/training/clean/cave_1", "synthetic?length=3"]))
    ) == [
        "Data: sintel, split test, pass final, 2 scenes, 2 pairs. The benchmark scores them on its server.",
        "Data: sintel, split training, pass clean, scene cave_1, 1 pair. "
        "The benchmark scores them, so a figure on this split is one on training data.",
        "Data: synthetic, 3 pairs.",
    ]


@pytest.mark.parametrize(
    ("name", "folder", "rows"),
    [
        ("sintel", "training/final/cave_1", [("sintel final", 1, True)]),
        ("sintel", "training/flow/cave_1", [("sintel clean", 1, True), ("sintel final", 1, True)]),
        ("sintel", "test", [("sintel clean", 2, False), ("sintel final", 2, False)]),
        ("kitti2015", "training/image_2", [("kitti2015", 1, True)]),
        ("kitti2015", "training/image_3", [("kitti2015", 1, False)]),
        ("kitti2015", "testing/image_2", [("kitti2015", 1, False)]),
    ],
)
def test_evaluate_measures_the_folder(unpack, name, folder, rows):
    unpack(name)
    for flag in (name, "data"):
        assert main(f"evaluate --network zero --{flag} set/{folder} --per-pair --json {flag}.json".split()) == 0
        results = json.loads(Path(f"{flag}.json").read_bytes())["results"]
        if (flag, name) == ("data", "kitti2015"):  # one small pair is not the benchmark
            rows = [("kitti_layout", *row[1:]) for row in rows]
        assert [(one["set"], len(one["pairs"]), "epe" in one["figures"]) for one in results] == rows


@pytest.mark.parametrize(
    ("name", "folder", "files"),
    [
        ("sintel", "test", 4),
        ("sintel", "test/final", 2),
        ("kitti2015", "testing", 1),
        ("kitti2012", "testing/image_0", 1),
    ],
)
def test_a_submission_takes_a_folder_of_the_test_split_alone(unpack, capsys, name, folder, files):
    unpack(name)
    command = f"evaluate --network zero --submission out --{name}".split()
    assert main([*command, "set/training"]) == 2 and "does not score" in capsys.readouterr().err
    assert main([*command, f"set/{folder}"]) == 0
    assert len(zipfile.ZipFile(f"out/{name}.zip").namelist()) == files
