"""The weights that benchmarks.long_run measures, and their times."""

import torch

from benchmarks.long_run import _before_and_after, _copy_checkpoint, _over_time
from mdflow.config import DistillConfig
from mdflow.networks import create
from mdflow.training.runs._resuming import CLOCK, write_note
from mdflow.training.runs.folder import open_run


def marked(value, name="ladderflow", **options):
    network = create(name, **options)
    torch.nn.init.constant_(next(network.parameters()), value)
    return network


def mark_of(network):
    return next(network.parameters()).mean().item()


def test_a_curve_follows_the_averaged_weights_and_ends_with_what_validation_kept(tmp_path):
    _copy_checkpoint(tmp_path)  # before the run has begun
    clock = {"starts": {"round1_student": 5}, "ends": {"round1_student": 120}, "done": {}}
    with open_run(DistillConfig(out=tmp_path / "run")) as folder:
        for seconds, value in (30, 2), (100, 3):
            folder.save({"average": marked(value).state_dict()}, "last_round1_student")
            write_note(folder.path / CLOCK, clock | {"seconds": seconds})
            _copy_checkpoint(tmp_path)
        for name, value in ("checkpoints/start_student", 1), ("checkpoints/kept_round1_student", 4), ("student", 4):
            folder.save_network(name, marked(value))
        clock["ends"]["round1_teacher"] = 600
        write_note(folder.path / CLOCK, clock | {"done": {"round1_student": 9, "round1_teacher": 9}})
    found = [(seconds, mark_of(one)) for seconds, one in list(_over_time(tmp_path, "student"))]
    assert found == [(0, 1), (5, 1), (30, 2), (100, 3), (120, 4), (600, 4)]


def test_start_and_result_are_compared_at_equal_sizes(tmp_path):
    with open_run(DistillConfig(out=tmp_path / "run")) as folder:
        folder.save_network("checkpoints/start_teacher", marked(1, "fastflownet"))
        folder.save_network("teacher", marked(2, "fastflownet", shrink=2))
        folder.save_network("checkpoints/start_student", marked(3))
        folder.save_network("student", marked(4))
    found = [(mark_of(one), one.shrink) for one in _before_and_after(tmp_path / "run").values()]
    assert found == [(1, 1), (2, 1), (1, 2), (2, 2), (3, 1), (4, 1)]
