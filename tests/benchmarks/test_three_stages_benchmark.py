"""The rows of benchmarks.three_stages differ in what they name, and its intervals hold what they say."""

import numpy as np
import pytest
import yaml
from noisy import panning, written
from planning import planned
from torch.utils.tensorboard import SummaryWriter

from benchmarks import results, three_stages
from mdflow.commands import main
from mdflow.data.sample import Sample
from mdflow.training.request import Request


def test_the_stages_use_nothing_that_has_learned_from_ground_truth():
    config, turns = planned(Request({"teacher__init": "untrained"}, file=three_stages.CONFIGS / "stages2_3.yaml"))
    assert [(turn.network, turn.labels) for turn in turns] == [("raft_small", "teacher"), ("fastflownet", "student")]
    assert turns[0].start == "untrained" and not config.teacher.options["head"]
    assert not any((config.refiner, config.reference_flow, config.complete_labels))


@pytest.mark.parametrize(("of_seeds", "of_pairs"), [(0.1, 0.001), (0.001, 0.3)])
def test_nineteen_of_twenty_intervals_hold_the_true_ratio(of_seeds, of_pairs):
    rng, held = np.random.default_rng(0), []
    for _ in range(300):
        base = rng.lognormal(0, 2, (3, 30))
        own = 1.2 * base * rng.lognormal(0, of_seeds, (3, 1)) * rng.lognormal(0, of_pairs, 30)
        _, low, high = three_stages.ratio_of(own, base)
        held.append(low < 1.2 < high)
    assert 0.91 < np.mean(held) < 0.99


def test_the_table_pools_the_sets_of_one_name_and_compares_stage_3_with_its_rival():
    first = np.array([[2.0, 8, 6]])
    errors = {"stage1": first, "stage3": first * [[0.25], [0.25]], "own_labels": first * [[0.5], [0.5]]}
    assert list(results.stages(three_stages.compared(errors, ["film", "road", "film"]))) == [
        ["run", "hours", "film", "road", "ratio to stage 1", "stage 3's ratio to it"],
        [results.STAGES["stage1"], "", "4.00", "8.00", "1", ""],
        [results.STAGES["stage3"], "", "1.00", "2.00", "0.25", ""],
        [results.STAGES["own_labels"], "", "2.00", "4.00", "0.5", "0.5"],
    ]


def test_the_hours_of_a_run_leave_out_the_night_before_it_was_resumed(tmp_path):
    for began in (1e6, 2e6):
        with SummaryWriter(tmp_path, filename_suffix=str(began)) as writer:
            for minute in range(31):
                writer.add_scalar("loss", 1.0, minute, walltime=began + 60 * minute)
    assert three_stages.Run(tmp_path, "network").hours() == pytest.approx(1, abs=0.01)


@pytest.mark.slow
def test_a_repeated_command_trains_only_what_is_missing(tmp_path, monkeypatch):
    frames, begun, records, out = panning(4), [], {}, tmp_path / "out"
    (configs := tmp_path / "configs").mkdir()
    for file in three_stages.CONFIGS.iterdir():
        values = yaml.safe_load(file.read_bytes())
        values |= {key: 1 for key in values if key.endswith("steps")} | {"score_pairs": 1}
        values |= {"augment": {"crop": [64, 64]}, "data": values["data"] | {"frame": [64, 64]}}
        (configs / file.name).write_text(yaml.safe_dump(values))

    def run(words, check):
        begun.append(words[-2].removeprefix(str(out))[1:])
        assert main(["distill" if words[1].endswith("distill.py") else "pretrain", *words[2:]]) == 0

    truth = np.full((64, 128, 2), (-2, 0), np.float32)
    monkeypatch.setattr(three_stages, "pairs_at", lambda _: [Sample("", *frames[at : at + 2], truth) for at in (0, 2)])
    monkeypatch.setattr(three_stages, "CONFIGS", configs)
    monkeypatch.setattr("benchmarks.cameras.subprocess", type("InProcess", (), {"run": run}))
    monkeypatch.setattr(results, "record", records.__setitem__)
    video, words = str(written(tmp_path / "clip", frames)), ["-o", str(out), "--on", "pan=set", "--seeds", "1"]
    three_stages.main([video, *words, "--rows", "stage3"])
    assert begun == ["stage1", "stage2", "stage3_seed1"]
    three_stages.main([video, *words, "--record"])
    assert begun[3:] == ["doubled", "own_labels_seed1", "unsupervised_seed1", "paper_seed1"]

    figures = records["stages"]
    assert list(figures) == list(results.STAGES) and len(results.curves(figures).axes[0].containers) == 7
    assert yaml.safe_load((out / "doubled" / "config.yaml").read_bytes())["steps"] == 2
    plans = {row: yaml.safe_load((out / f"{row}_seed1" / "plan.yaml").read_bytes()) for row in ("stage3", "own_labels")}
    (third,), (rival,) = (plan["turns"] for plan in plans.values())
    assert third["labels"] == "student" and rival == third | {"labels": "teacher"}
    assert plans["stage3"]["settings"]["student"]["init"] == str(out / "stage2" / "student.safetensors")
    with pytest.raises(SystemExit):
        three_stages.main(["another.mp4", *words])
