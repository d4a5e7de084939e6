"""First and second frames that are kept apart, told from two videos by their pictures."""

import cv2
import numpy as np
import pytest
from films import particles

from mdflow import InputError, open_dataset, read_flow
from mdflow.commands import main
from mdflow.data.reading.clips import clips_among, clips_of
from mdflow.data.reading.footage import open_footage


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


def test_what_reads_only_videos_refuses_folders_of_first_and_second_frames(tmp_path):
    for number in range(6):
        write(tmp_path / f"img{number % 2 + 1}" / str(number // 2), number // 2, number % 2)
    for refusing in (lambda: clips_of(tmp_path), lambda: clips_among([tmp_path / "img1", tmp_path / "img2"])):
        with pytest.raises(InputError, match=r"img1.0\.png and .*img2.0\.png are a pair"):
            refusing()


@pytest.mark.parametrize(
    "names", [("run_{}_a", "run_{}_b"), ("{}A", "{}B"), ("{}_prev", "{}_next"), ("img1/{}", "img2/{}")]
)
def test_predict_gives_the_flow_from_each_first_frame_to_its_second(tmp_path, names, capsys):
    for scene in range(4):
        for place, name in enumerate(names):
            write(tmp_path / "in" / name.format(scene), scene, 4 * place)
    assert main(["predict", str(tmp_path / "in"), "--network", "dis", "-o", str(tmp_path / "out")]) == 0
    assert "are pairs, not videos" in capsys.readouterr().out
    flows = [read_flow(tmp_path / "out" / "flow" / f"{names[0].format(scene)}.flo")[0] for scene in range(4)]
    assert len(list(tmp_path.rglob("*.flo"))) == 4
    assert np.median(flows, axis=(1, 2)) == pytest.approx(np.tile([-4, 0], (4, 1)), abs=0.2)


@pytest.mark.parametrize(
    ("scenes", "shifts", "firsts"),
    [
        ((0, 0, 0, 0, 0, 0), (0, 2, 8, 10, 16, 18), "0_a 1_a 2_a"),
        ((0, 1, 2, 3, 4, 5), (0, 0, 0, 0, 0, 0), "0_a 1_a 2_a"),
        ((0, 0, 0, 0, 0, 0), (0, 8, 2, 10, 4, 12), "0_a 1_a 0_b 1_b"),
        ((0, 1, 0, 1, 0, 1), (0, 0, 3, 3, 6, 6), "0_a 1_a 0_b 1_b"),
    ],
    ids=["slow stream", "too fast to tell", "two cameras", "two scenes"],
)
def test_double_frames_are_told_from_two_videos(tmp_path, scenes, shifts, firsts):
    for number, (scene, shift) in enumerate(zip(scenes, shifts, strict=True)):
        write(tmp_path / f"{number // 2}_{'ab'[number % 2]}", scene, shift)
    for inputs in ([tmp_path], sorted(tmp_path.iterdir())):
        assert [name for name, *_ in open_footage(inputs).pairs()] == firsts.split()


def test_double_frames_are_counted_by_their_pairs_and_one_without_its_second_is_named(tmp_path):
    for number in range(7):
        write(tmp_path / f"{number // 2}_{'ab'[number % 2]}", number // 2, number % 2)
    footage = open_footage([tmp_path])
    assert [footage.timing.place for _ in footage.pairs()] == [0, 1, 2] and "3_a.png" in footage.notes[0]


def test_the_cameras_of_a_rig_are_no_pairs_however_fast_it_moves(tmp_path):
    for number in range(8):
        write(tmp_path / f"{('left', 'right')[number % 2]}_{number // 2}", number // 2, number % 2)
    assert open_footage([tmp_path]).pair_count == 6


def test_fast_motion_is_not_called_unrelated(tmp_path, caplog):
    scene = cv2.GaussianBlur(np.random.default_rng(0).integers(0, 256, (192, 900), np.uint8), (0, 0), 2)
    for number in range(7):
        cv2.imwrite(str(tmp_path / f"{number}.png"), scene[:, 90 * number :][:, :320])
    open_dataset(tmp_path)
    assert not caplog.text


@pytest.mark.parametrize("letters", [("a", "b"), ("before", "after")])
def test_many_runs_of_double_frames_are_all_paired(tmp_path, letters):
    names = "run{}_{}_{}"
    for run, number, place in np.ndindex(15, 2, 2):
        name = names.format(run, number, letters[place])
        cv2.imwrite(f"{tmp_path / name}.png", particles(2 * run + number, 5 * place, (64, 64)))
    firsts = [name for name, *_ in open_footage([tmp_path]).pairs()]
    assert firsts == [names.format(run, number, letters[0]) for run, number in np.ndindex(15, 2)]


@pytest.mark.parametrize("standing", ["glare", "a model", "a wall behind"])
def test_what_stands_still_makes_no_video_of_double_frames(tmp_path, standing):
    texture = cv2.resize(np.random.default_rng(9).integers(0, 120, (26, 32), np.uint8), (160, 128))
    for number, place in np.ndindex(4, 2):
        image = particles(number, 5 * place, glare=220 * (standing == "glare"))
        if standing == "a model":
            image[:, :96] = 2 * texture[:, :96]
        cv2.imwrite(f"{tmp_path}/B{number}_{'AB'[place]}.png", cv2.add(image, texture * (standing == "a wall behind")))
    assert [name for name, *_ in open_footage([tmp_path]).pairs()] == [f"B{number}_A" for number in range(4)]


@pytest.mark.parametrize(("shift", "noise", "pairs"), [(2, 0, 4), (0, 12, 0)], ids=["pairs", "a noisy version"])
def test_second_frames_of_one_scene_are_told_from_another_version_of_it(tmp_path, shift, noise, pairs):
    for number in range(4):
        write(tmp_path / "img1" / str(number), 0, 8 * number)
        write(tmp_path / "img2" / str(number), 0, 8 * number + shift)
        image = cv2.imread(file := str(tmp_path / "img2" / f"{number}.png"), cv2.IMREAD_GRAYSCALE)
        cv2.imwrite(file, np.random.default_rng(number).normal(image, noise).clip(0, 255).astype(np.uint8))
    assert sum(one[:4] != other[:4] for one, other in pairs_in(tmp_path)) == pairs
