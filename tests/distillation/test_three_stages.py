"""The commands of configs/README.md for MDFlow's three stages, for two steps each on small official layouts."""

import re
import runpy
import shlex
import sys
from importlib import import_module
from pathlib import Path

import numpy as np
import pytest
import yaml
from films import blocks
from pretended_gpu import pretended_gpus

from mdflow.data.io import write_flow, write_image
from mdflow.networks.checkpoint import read_network
from mdflow.training.runs.history import read_metrics

ROOT = Path(__file__).parents[2]
COMMANDS = re.findall(r"^    python (scripts/.+)$", (ROOT / "configs/README.md").read_text(), re.MULTILINE)
SHORT = "--steps 2 --batch-size 1 --size 64x64 --set data.frame=64x72 --set data.workers=0 --set score_pairs=1"
READ = {
    "sintel": [f"sintel, split training, pass {one}, scene alley_1, 1 pair." for one in ("clean", "final")],
    "kitti": [f"kitti{year}_multiview, split training, camera image_2, 2 pairs." for year in (2015, 2012)],
}


@pytest.fixture(autouse=True)
def hidden_weights(tmp_path, monkeypatch):
    """Reading weights from outside of the test's own folder fails the test."""
    monkeypatch.chdir(tmp_path)
    Path("configs").symlink_to(ROOT / "configs")

    def guarded(read):
        def reading(path, *arguments, **named):
            if Path(path).resolve().is_relative_to(tmp_path.resolve()):
                return read(path, *arguments, **named)
            pytest.fail(f"{path} was opened.")

        return reading

    for module, name in (
        ("mdflow.stored.weights", "safe_open"),
        ("mdflow.networks.head", "load_file"),
        ("mdflow.inference.core.preset", "load_file"),
        ("mdflow.inference.refiner.plans", "load_file"),
    ):
        monkeypatch.setattr(f"{module}.{name}", guarded(getattr(import_module(module), name)))


def write_frames(pattern, numbers):
    scene = np.roll(blocks(200), sum(pattern.encode()), 0)  # no two folders share a frame
    for number in numbers:
        (path := Path("data", pattern.format(number))).parent.mkdir(parents=True, exist_ok=True)
        write_image(path, scene[:64, 2 * number : 2 * number + 72].copy())


def write_sets():
    """Both sets without their ground truth."""
    for folder in ("training/clean/alley_1", "training/final/alley_1", "test/final/wall"):
        write_frames(f"Sintel/{folder}/frame_{{:04d}}.png", (1, 2))
    for folder in ("KITTI2015/training/image_2", "KITTI2012/training/image_2", "KITTI2012/training/image_0"):
        write_frames(f"{folder}/000000_{{:02d}}.png", range(6, 13))
    for folder in ("KITTI2015/testing/image_2", "KITTI2012/training/colored_0"):
        write_frames(f"{folder}/000000_{{:02d}}.png", (10, 11))


def write_truth():
    files = [f"KITTI{year}/training/flow_occ/000000_10.png" for year in (2012, 2015)]
    for file in (*files, "Sintel/training/flow/alley_1/frame_0001.flo"):
        (path := Path("data", file)).parent.mkdir(parents=True)
        write_flow(path, np.full((64, 72, 2), (-2, 0), np.float32))


def three_stages(name, device, capsys):
    def run(command, more=""):
        script, *words = shlex.split(f"{command} {more} --device {device}")
        with pytest.MonkeyPatch.context() as patch, pytest.raises(SystemExit) as ended:
            patch.setattr(sys, "argv", [script, *words])
            runpy.run_path(str(ROOT / script), run_name="__main__")
        said = capsys.readouterr()
        assert ended.value.code == 0, said.err
        return said.out

    first, second, evaluation = (one for one in COMMANDS if f"/{name}_stage" in one)
    write_sets()
    for told in (run(first, SHORT), run(second, SHORT)):
        assert all(line in told for line in READ[name]) and "label-free score" in told, told
    write_truth()
    told = run(evaluation)
    sets = ("sintel clean", "sintel final") if name == "sintel" else ("kitti2015", "kitti2012")
    assert f"resize {448 if name == 'sintel' else 512}x1024: {', '.join(sets)}" in told and "EPE" in told

    one, two = Path(f"runs/{name}_stage1"), Path(f"runs/{name}_stages2_3")
    stages, smooth = read_metrics(one) | read_metrics(two), "smooth1" if name == "sintel" else "smooth2"
    terms = [stages[stage][1].keys() - {"learning_rate"} for stage in ("pretrain", "round1_student", "round1_teacher")]
    assert terms == [
        {"census", smooth, "self"},
        {"supervised", "kept_share"},
        {"census", smooth, "supervised", "kept_share"},
    ]
    starts = [turn["start"] for turn in yaml.safe_load((two / "plan.yaml").read_text())["turns"]]
    assert starts == ["untrained", str(one / "network.safetensors")]
    assert not list(two.glob("checkpoints/refused_*")) and (two / "report.html").exists()
    options = read_network(two / "teacher.safetensors")[1]
    assert (options["shrink"], options["fine_iterations"], options.get("head", False)) == (1, 0, False)


@pytest.mark.slow
@pytest.mark.parametrize("name", READ)
def test_the_documented_commands_run_all_stages_without_ground_truth_or_shipped_weights(name, capsys):
    three_stages(name, "cpu", capsys)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*(CUDA|cuda|pin_memory)")
def test_the_documented_commands_run_on_a_gpu(capsys):
    with pretended_gpus() as gpus:
        three_stages("sintel", "cuda:1", capsys)
    assert gpus.used == {"cuda:1"}
