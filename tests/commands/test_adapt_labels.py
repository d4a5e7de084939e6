"""`mdflow adapt` by labels of a committee: the way it goes from trained weights."""

import argparse

import pytest
import torch
import yaml
from films import write_moving
from safetensors.torch import load_file

from mdflow.commands import main
from mdflow.commands.adapt import add_arguments
from mdflow.config import AdaptConfig, DistillConfig, PretrainConfig
from mdflow.legacy._fine_tuning import _network_stage
from mdflow.legacy._fine_tuning.footage import crop_for
from mdflow.legacy.adapt_settings import config_of, stages_of
from mdflow.training import async_steps as overlap
from mdflow.training.runs.folder import read_checkpoint
from mdflow.training.runs.history import read_metrics

pytestmark = pytest.mark.usefixtures("small_rehearsals")

FEW = ["--steps", "2", "--size", "64x64", "--set", "score_pairs=1", "--set", "data.workers=0"]
FEW += ["--set", "network.options.fine_iterations=0", "--set", "scenes=0"]
NO_PRESETS = ["--set", "speeds=0"]


@pytest.fixture
def frames(tmp_path):
    """A folder of frames of a texture that moves by three pixels."""
    return write_moving(tmp_path / "frames", count=4, step=3)


@pytest.fixture(autouse=True)
def alone(monkeypatch):
    """The strong network would take most of a test's time."""
    monkeypatch.setattr(_network_stage, "COMMITTEE", {"dis": {}})


def test_the_network_learns_labels_that_stay_in_the_run(tmp_path, frames, capsys):
    run = tmp_path / "run"
    command = ["adapt", str(frames), "-o", str(run), *FEW]
    assert main(command) == 0
    printed = capsys.readouterr().out
    assert "\nadapted " in printed and "EPE, warped frames" in (run / "report.html").read_text()
    assert len(list((run / "labels").glob("*.npz"))) == 3
    before = load_file(run / "footage" / "checkpoints" / "best_footage.safetensors")
    assert main(command) == 2
    assert "already contains a run" in capsys.readouterr().err
    assert main([*command, "--resume"]) == 0
    after = load_file(run / "footage" / "checkpoints" / "best_footage.safetensors")
    assert all(torch.equal(value, after[name]) for name, value in before.items())


def test_the_curve_of_the_report_is_of_the_pairs_that_its_start_is(tmp_path, capsys):
    frames = write_moving(tmp_path / "frames", count=7, step=3)
    settings = ["--set", "score_pairs=6", "--set", "optimiser.learning_rate=1e-12", *NO_PRESETS]
    assert main(["adapt", str(frames), "-o", str(tmp_path / "run"), *FEW, *settings]) == 0
    start = float(capsys.readouterr().out.split("label-free score ")[1].split()[0])
    assert read_metrics(tmp_path / "run/footage")["footage/held-out"][2]["score"] == pytest.approx(start, abs=0.006)


def test_it_takes_as_many_steps_as_the_minutes_have(tmp_path, frames, monkeypatch):
    given = []
    monkeypatch.setattr(_network_stage.footage, "steps_in", lambda seconds, *_: given.append(seconds) or 3)
    timed = [*FEW[2:4], *FEW[4:], "--minutes", "5"]
    assert main(["adapt", str(frames), "-o", str(tmp_path / "run"), *timed]) == 0
    assert 60 < given[0] < 300
    assert yaml.safe_load((tmp_path / "run" / "footage" / "config.yaml").read_text())["steps"] == 3


@pytest.mark.parametrize("minutes", ["0", "-1", "nan", "soon"])
def test_minutes_that_are_none_are_refused(frames, capsys, minutes):
    with pytest.raises(SystemExit):
        main(["adapt", str(frames), "-o", "run", f"--minutes={minutes}"])
    assert "is no number of minutes" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("given", "stages"),
    [
        ([], [AdaptConfig]),
        (["--set", "precision=float32"], [AdaptConfig]),
        (["--set", "anchor=0"], [PretrainConfig]),
        (["--set", "loss.edge=10"], [PretrainConfig]),
        (["--init", "untrained"], [PretrainConfig]),
        (["--rounds", "1"], [PretrainConfig, DistillConfig]),
    ],
)
def test_commands_of_earlier_releases_go_their_own_way(tmp_path, given, stages):
    assert stages_of(parsed(tmp_path, given)) == stages


def parsed(out, given):
    parser = argparse.ArgumentParser()
    add_arguments(parser)
    return parser.parse_args(["clip.mp4", "-o", str(out), *given])


@pytest.mark.parametrize(
    ("frame", "crop"),
    [((1080, 1920), (192, 320)), ((1920, 1080), (320, 192)), ((375, 1242), (128, 448)), ((80, 100), (64, 64))],
)
def test_the_crop_has_the_shape_of_the_footage(frame, crop):
    assert crop_for(frame, 64) == crop


def test_the_clock_ends_a_training_that_was_planned_too_long(tmp_path, frames, monkeypatch):
    monkeypatch.setattr(_network_stage.footage, "steps_in", lambda *_: 3000)
    monkeypatch.setattr(_network_stage.footage, "FEWEST", 10)
    command = ["adapt", str(frames), "-o", str(tmp_path / "run"), *FEW[2:], "--set", "close=0", "--minutes", "0.001"]
    command += ["--speed", "fast"]
    for words in (command, [*command, "--resume"]):
        assert main(words) == 0
        assert read_checkpoint(tmp_path / "run/footage/checkpoints/last_footage")["step"] == 10
    assert all(
        name in (tmp_path / "run" / "report.html").read_text() for name in ("EPE, camera motion", "3-frame error px")
    )


@pytest.mark.parametrize(("setting", "coarse"), [("near=100", False), ("near=0", True), ("wide=1", True)])
def test_near_its_labels_a_network_learns_only_detail_unless_it_is_told_otherwise(tmp_path, frames, setting, coarse):
    assert main(["adapt", str(frames), "-o", str(tmp_path / "run"), *FEW, *NO_PRESETS, "--set", setting]) == 0
    learned = learned_in(tmp_path / "run")
    assert "decoder2" in learned and ("decoder5" in learned) == coarse
    assert bool(yaml.safe_load((tmp_path / "run/footage/config.yaml").read_text())["overview"]) != coarse


@pytest.mark.parametrize(
    ("given", "sparing", "trust"),
    [
        ([], 6, 1),
        (["--set", "trust=0.7"], 6, 0.7),
        (["--set", "sparing=3"], 3, 1),
        (["--set", "sparing=0"], 0, 0.85),
        (["--set", "scenes=0"], 0, 0.85),
        (["--set", "optimiser.orthogonal=false"], 0, 0.85),
        (["--network", "raft_small"], 0, 0.85),
        (["--set", "network.name=raft_small"], 0, 0.85),
    ],
)
def test_steps_spare_where_that_was_measured_unless_told_otherwise(tmp_path, given, sparing, trust):
    config = config_of(AdaptConfig, parsed(tmp_path, given), True, [])
    assert (config.sparing, config.trust) == (sparing, trust)
    assert (config.fading > 0) == (config.slow_pace < 1) == bool(sparing)


def test_sparing_steps_teach_the_finest_level_alone_near_the_labels(tmp_path, frames):
    command = ["adapt", str(frames), "-o", str(tmp_path / "run"), *FEW[:-2], "--set", "near=100", "--speed", "fast"]
    assert main(command) == 0 and main([*command, "--resume"]) == 0
    assert learned_in(tmp_path / "run") == {"decoder2", "rconv2"}
    for stage in ("footage/checkpoints/last_footage", "speeds/checkpoints/last_sketch"):
        states = read_checkpoint(tmp_path / "run" / stage)["optimiser"]["state"].values()
        assert {tuple(state) for state in states} == {("exp_avg",)}


@pytest.mark.usefixtures("two_threads")
@pytest.mark.parametrize(
    ("given", "overlaps"),
    [(["--minutes", "0.001"], True), (FEW[:2], False), (["--minutes", "0.001", "--set", "deterministic=true"], False)],
)
def test_steps_overlap_only_where_a_run_cannot_be_repeated_anyway(
    tmp_path, frames, monkeypatch, capsys, given, overlaps
):
    made, real = [], overlap.Overlap
    monkeypatch.setattr(overlap, "Overlap", lambda learner, *rest: made.append(learner.name) or real(learner, *rest))
    monkeypatch.setattr(_network_stage.footage, "FEWEST", 3)
    settings = ["--set", "speeds=0.25", "--set", "pairs=1", "--speed", "fast"]
    assert main(["adapt", str(frames), "-o", str(tmp_path / "run"), *FEW[2:], *settings, *given]) == 0
    assert made == ["fastflownet", "ladderflow"] * overlaps
    assert ("too short for the least, 3 steps" in capsys.readouterr().out) == ("--minutes" in given)
    assert "decoder2" in learned_in(tmp_path / "run")


def test_without_a_share_of_the_steps_the_encoder_stays_as_it_is(tmp_path, frames):
    settings = ["--set", "features=0", "--set", "coarse=false", *NO_PRESETS]
    assert main(["adapt", str(frames), "-o", str(tmp_path / "run"), *FEW, *settings]) == 0
    assert learned_in(tmp_path / "run") == {"decoder2", "rconv2"}


def learned_in(run):
    start, end = (
        load_file(run / f"footage/checkpoints/{name}.safetensors") for name in ("start_network", "best_footage")
    )
    return {name.split(".")[0] for name in start if not torch.equal(start[name], end[name])}
