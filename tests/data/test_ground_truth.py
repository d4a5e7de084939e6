"""Ground truth is read and checked before the work, alike for evaluate, --judge and supervise."""

import json
from pathlib import Path

import numpy as np
import pytest
from films import blocks

from mdflow.commands import main
from mdflow.data.io import write_flow, write_image

SIZE, MOTION = (64, 128), np.float32([-6, -2])
COMMANDS = [
    "evaluate --network zero --data set",
    "pretrain --data synthetic --judge set --steps 1 -o run",
    "distill --data synthetic --judge set --steps 1 --dry-run -o run",
    "supervise --data set --steps 1 -o run",
]


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def frame(number):
    return blocks(200)[2 * number :, 6 * number :][: SIZE[0], : SIZE[1]]


def write_set(vector=MOTION, valid=None, count=3):
    Path("set").mkdir()
    for number in range(count + 1):
        write_image(f"set/{number}.png", frame(number))
    for number in range(count):
        write_flow(f"set/{number}.flo", np.full((*SIZE, 2), vector, np.float32), valid)


def write_kitti(vector=MOTION):
    for name in ("image_2", "flow_occ"):
        Path("set/training", name).mkdir(parents=True)
    for number in (0, 1):
        write_image(f"set/training/image_2/000000_1{number}.png", frame(number))
    write_flow("set/training/flow_occ/000000_10.png", np.full((*SIZE, 2), vector, np.float32))


@pytest.mark.parametrize("line", COMMANDS)
@pytest.mark.parametrize(
    ("write", "vector", "cause"),
    [
        (write_set, MOTION * [8, 1], "its x is 8 times the motion"),
        (write_set, MOTION / SIZE[::-1], "its x is 0.0078 times the motion, and its y 0.016 times"),
        (write_kitti, -MOTION, "it points the opposite way"),
    ],
)
def test_flow_in_other_units_is_refused_in_any_layout(line, write, vector, cause, capsys):
    write(vector)
    assert main(line.split()) == 2 and cause in capsys.readouterr().err and not Path("run").exists()


@pytest.mark.parametrize("line", COMMANDS[:3])
def test_one_flow_of_another_size_is_refused_before_any_flow_is_computed(line, capsys, monkeypatch):
    monkeypatch.setattr("mdflow.evaluation.evaluate._evaluate_pair", None)
    write_set(count=8)
    write_flow("set/5.flo", np.full((72, 128, 2), MOTION, np.float32))
    assert main(line.split()) == 2 and "5.flo has a flow for" in capsys.readouterr().err and not Path("run").exists()


def test_supervise_goes_on_past_a_damaged_pair_that_would_validate():
    write_set()
    Path("set/0.flo").write_bytes(b"PIEH")
    small = "--network ladderflow --size 64x64 --batch-size 1 --set data.frame=64x64 --set data.workers=0"
    assert main(f"{COMMANDS[3]} {small}".split()) == 0 and Path("run/network.safetensors").exists()


@pytest.mark.parametrize("line", COMMANDS)
def test_flow_that_is_known_nowhere_is_refused(line, capsys):
    write_set(valid=np.zeros(SIZE, bool))
    assert main(line.split()) == 2 and "unknown at every pixel" in capsys.readouterr().err


@pytest.mark.parametrize("is_right", [True, False])
def test_flow_that_fits_for_no_known_cause_is_measured_with_a_warning(is_right, capsys):
    write_set(MOTION if is_right else np.random.default_rng(0).uniform(-20, 20, (*SIZE, 2)))
    assert main(COMMANDS[0].split()) == 0
    assert ("do not seem to fit their frames" in capsys.readouterr().err) != is_right


@pytest.mark.parametrize(
    ("flag", "name"),
    [("--data set", "kitti_layout"), ("--data kitti2015=set", "kitti2015"), ("--kitti2015 set", "kitti2015")],
)
def test_a_folder_in_kittis_layout_is_the_benchmark_only_if_it_is_called_so(flag, name):
    write_kitti()
    assert main(f"evaluate --network zero {flag} --json out.json".split()) == 0
    (result,) = json.loads(Path("out.json").read_text())["results"]
    assert (result["set"], result["fit"]) == (name, "pad-bottom")


def test_a_whole_benchmark_is_known_by_itself(monkeypatch, capsys):
    write_kitti()
    monkeypatch.setattr("mdflow.data.datasets.kitti.SPLIT_PAIRS", {"kitti2015": (1,)})
    monkeypatch.setattr("mdflow.data.datasets.kitti.ROWS", [SIZE[0]])
    assert main(COMMANDS[0].split()) == 0 and "pad-bottom: kitti2015" in capsys.readouterr().out
