"""`mdflow adapt` leaves weights for the speeds, and everything that has a speed takes its folder."""

import shlex
import shutil

import numpy as np
import pytest
import torch
from films import write_moving

from mdflow.commands import main
from mdflow.config import AdaptConfig
from mdflow.data.io import read_flow, read_image
from mdflow.errors import InputError
from mdflow.evaluation.at_speed import FROM_LABELS
from mdflow.evaluation.examine import Examination
from mdflow.inference.predictor import Predictor
from mdflow.kernels.review import has_review
from mdflow.legacy._fine_tuning import _network_stage, _preset_stage
from mdflow.legacy._fine_tuning._other_scenes import OTHER_SCENES, OtherScenes, validation_scenes
from mdflow.legacy._fine_tuning._preset_stage import at_speed, held_apart, save_speeds, speeds_of
from mdflow.legacy._fine_tuning._selection import Candidate, best, judged
from mdflow.legacy._fine_tuning.adapting import Account, speed_leads
from mdflow.legacy._fine_tuning.ensemble import Labelled
from mdflow.networks.checkpoint import save_network
from mdflow.opencv import DenseFlow
from mdflow.system.stopping import Stopped
from mdflow.training.runs.folder import read_checkpoint
from teachers import load

pytestmark = [
    pytest.mark.skipif(not has_review(), reason="needs a compiler and AVX2"),
    pytest.mark.usefixtures("small_rehearsals"),
]

FEW = ["--size", "64x64", "--set", "score_pairs=1", "--set", "data.workers=0", "--set", "scenes=0", "--set", "close=0"]
FEW += ["--set", "pairs=1"]


@pytest.fixture
def frames(tmp_path):
    return write_moving(tmp_path / "frames", count=4, step=3)


@pytest.fixture
def pair(frames):
    return [read_image(path) for path in sorted(frames.iterdir())[:2]]


@pytest.fixture(autouse=True)
def alone(monkeypatch):
    """The strong network would take most of a test's time."""
    monkeypatch.setattr(_network_stage, "COMMITTEE", {"dis": {}})


def changed(name, by):
    network = load(name)
    with torch.no_grad():
        next(network.parameters()).mul_(by)
    return network


@pytest.fixture
def run(tmp_path):
    """A folder as adapt leaves it, each of its weights unlike the others and the shipped ones."""
    (tmp_path / "run/speeds").mkdir(parents=True)
    save_network(tmp_path / "run/network.safetensors", changed("fastflownet", 0.5))
    save_network(tmp_path / "run/speeds/fast.safetensors", changed("ladderflow", 0.5))
    save_network(tmp_path / "run/speeds/balanced.safetensors", changed("ladderflow", 2))
    return tmp_path / "run"


def predicted(frames, out, *flags):
    assert main(["predict", str(frames), "-o", str(out), *map(str, flags)]) == 0
    return read_flow(sorted((out / "flow").iterdir())[0])[0]


def test_the_command_that_adapt_prints_uses_what_it_learned(tmp_path, frames, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert main(["adapt", "frames", "-o", "my run", "--steps", "2", *FEW]) == 0
    printed = capsys.readouterr().out
    assert "Preset fast " in printed and "Preset balanced " in printed
    assert "EPE to pseudo-labels" in (tmp_path / "my run/report.html").read_text()
    assert main(shlex.split(printed.split("Use it:")[1])[1:]) == 0
    assert "Its weights are my run/speeds/balanced.safetensors" in capsys.readouterr().out


def test_a_run_that_replaces_another_leaves_none_of_its_speeds(tmp_path, frames):
    command = ["adapt", str(frames), "-o", str(tmp_path / "run"), "--steps", "2", *FEW]
    assert main([*command, "--speed", "best"]) == 0
    assert [path.stem for path in (tmp_path / "run/speeds").glob("*.safetensors")] == ["balanced"]
    assert main([*command, "--overwrite", "--set", "speeds=0"]) == 0
    assert not (tmp_path / "run/speeds").exists()


def test_a_run_that_is_stopped_in_its_last_stage_goes_on_to_the_steps_of_its_clock(tmp_path, frames, monkeypatch):
    def stopped(**arguments):
        arguments["replan"].steps = 5
        train(**arguments | {"steps": 2, "replan": None})
        raise Stopped("Stopped.")

    train = _preset_stage.train
    monkeypatch.setattr(_network_stage.footage, "steps_in", lambda *_: 3)
    monkeypatch.setattr(_preset_stage, "train", stopped)
    command = ["adapt", str(frames), "-o", str(tmp_path / "run"), "--speed", "fast", *FEW]
    assert main(command) != 0
    monkeypatch.setattr(_preset_stage, "train", train)
    assert main([*command, "--resume"]) == 0
    assert read_checkpoint(tmp_path / "run/speeds/checkpoints/last_sketch")["step"] == 5


def test_another_network_is_adapted_alone():
    assert speeds_of(AdaptConfig(), None) == ["fast", "balanced"]
    assert speeds_of(AdaptConfig(network={"name": "raft_small"}), "fast") == []


@pytest.mark.parametrize(("count", "pairs", "unseen"), [(12, 100, [2, 6, 10]), (12, 20, None), (7, 100, None)])
def test_a_long_film_is_judged_on_pairs_that_were_not_learned(tmp_path, count, pairs, unseen):
    for number in range(count):
        (tmp_path / f"{number:06d}.npz").touch()
    learned, judged = ([int(file.stem) for file in part.files] for part in held_apart(Labelled(tmp_path), pairs))
    assert judged == (unseen or list(range(count)))
    assert learned == [number for number in range(count) if number not in (unseen or [])]


@pytest.mark.parametrize(("composed", "kept"), [(1.0, 0.5), (1.02, 1)])
def test_weights_nearer_to_the_labels_are_kept_unless_they_do_harm(run, composed, kept):
    start = Candidate("", at_speed(load("ladderflow"), "fast"), {FROM_LABELS: 1, "known": 1, "composed": 1})
    figures = {FROM_LABELS: 0.5, "known": 1, "composed": composed}
    save_speeds(run, {"fast": [start, Candidate("", at_speed(changed("ladderflow", 0.5), "fast"), figures)]})
    saved = load("ladderflow", run / "speeds/fast.safetensors")
    assert torch.equal(next(saved.parameters()), next(changed("ladderflow", kept).parameters()))


@pytest.mark.parametrize(("lost", "kept"), [(0.02, 1), (0.05, 0.5), (0.1, 0.25), (0.2, 0), (np.nan, 0)])
def test_weights_go_no_further_from_the_start_than_other_scenes_allow(lost, kept):
    """The loss on other scenes grows with the way here, as does the gain."""
    shipped = next(load("ladderflow").parameters())

    def way_of(network):
        return (next(network.parameters()).norm() / shipped.norm()).item() - 1

    def examine(network):
        way = way_of(network)
        return Examination({FROM_LABELS: 2 - way, OTHER_SCENES: 1 + lost * way if way else 1}, 0, None)

    start = judged("start", load("ladderflow"), examine)
    found = _network_stage.candidates_of(start, changed("ladderflow", 2), 1, examine, FROM_LABELS)
    assert way_of(best(found, FROM_LABELS).network) == pytest.approx(kept, abs=1e-5)
    (said,) = speed_leads(Account("", [], [], [], speeds={"fast": found}))
    assert ("keeps the shipped weights" in said) == (not kept)
    assert (f"lose {100 * lost:.1f} % on other scenes" in said) == (kept < 1)


def test_a_preset_that_has_lost_large_motion_shows_on_the_other_scenes():
    examine = OtherScenes(lambda _: Examination({}, 0, None), validation_scenes(3))
    start, forgetful = (Predictor(speed="fast").network for _ in range(2))
    with torch.no_grad():
        forgetful.head2.weight.mul_(0.2)
    before, after = (examine(at_speed(one, "fast")).figures[OTHER_SCENES] for one in (start, forgetful))
    assert after > 1.03 * before


@pytest.mark.parametrize(("speed", "by"), [("fast", 0.5), ("balanced", 2), ("best", 2)])
def test_each_speed_takes_its_weights_of_a_run_and_is_judged_as_it_runs(tmp_path, frames, pair, run, speed, by):
    expected = Predictor(at_speed(changed("ladderflow", by), speed))(*pair)
    assert not np.array_equal(expected, Predictor(speed=speed)(*pair))
    flags = [] if speed == "balanced" else ["--speed", speed]
    assert np.array_equal(predicted(frames, tmp_path / "out", "--checkpoint", run, *flags), expected)
    assert np.array_equal(Predictor(speed=speed, checkpoint=str(run))(*pair), expected)
    assert np.array_equal(DenseFlow(speed, checkpoint=run).calc(*(image[..., ::-1] for image in pair)), expected)


def test_a_file_says_itself_which_network_it_is_of(tmp_path, frames, pair, run):
    flow = predicted(frames, tmp_path / "out", "--speed", "fast", "--checkpoint", run / "speeds/fast.safetensors")
    assert np.array_equal(flow, Predictor(speed="fast", checkpoint=run)(*pair))


def test_a_file_needs_neither_a_preset_nor_the_name_of_its_network(tmp_path, frames, pair, run):
    file = run / "speeds/fast.safetensors"
    flow = predicted(frames, tmp_path / "out", "--checkpoint", file)
    assert np.array_equal(flow, Predictor(load("ladderflow", file))(*pair))


@pytest.mark.parametrize("flags", [[], ["--no-review"]])
def test_a_run_of_an_earlier_release_or_without_the_review_gives_its_one_network(tmp_path, frames, run, flags):
    if not flags:
        shutil.rmtree(run / "speeds")
    file = predicted(frames, tmp_path / "a", "--speed", "balanced", "--checkpoint", run / "network.safetensors", *flags)
    assert np.array_equal(predicted(frames, tmp_path / "b", "--checkpoint", run, *flags), file)


def test_a_run_of_another_network_is_taken_too(tmp_path, frames, run, capsys):
    shutil.rmtree(run / "speeds")
    save_network(run / "network.safetensors", load("raft_small", iterations=1, fine_iterations=0, finest_iterations=0))
    assert predicted(frames, tmp_path / "out", "--checkpoint", run).any()
    assert "raft_small" in capsys.readouterr().out


def test_evaluate_compares_the_speeds_of_a_run(frames, run, capsys):
    command = ["evaluate", "--speed", "fast", "--speed", "balanced", "--data", str(frames)]
    tables = [(main([*command, *flags]), capsys.readouterr().out) for flags in ([], ["--checkpoint", str(run)])]
    assert tables[0][0] == tables[1][0] == 0
    assert tables[0][1].split()[-5:] != tables[1][1].split()[-5:]  # the last row's figures; its names differ anyway


def test_weights_that_are_given_twice_or_are_none_are_refused(run):
    with pytest.raises(InputError, match="has its weights already"):
        Predictor(load("fastflownet"), checkpoint=run)
    with pytest.raises(InputError, match="leave out the checkpoint"):
        DenseFlow(onnx="flow.onnx", checkpoint=run)
    with pytest.raises(InputError, match="are a folder that holds balanced"):
        Predictor(speed="fast", checkpoint=run / "speeds")
