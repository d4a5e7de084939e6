"""The rows of benchmarks.parts differ in what they name, and in nothing else."""

import argparse

import pytest

from benchmarks.parts import _command_of
from mdflow.commands import distill, pretrain
from mdflow.networks import create
from mdflow.networks._one_decoder import start_with_one_decoder
from mdflow.networks.checkpoint import save_network
from mdflow.workflows import _planning, _pretraining

SIZE = {"shrink": 2, "fine_iterations": 1}


@pytest.fixture
def request_of(tmp_path):
    start_with_one_decoder(network := create("fastflownet", **SIZE))
    save_network(file := tmp_path / "my start.safetensors", network)

    def made(row):
        verb, *words = _command_of(row, file, 100)
        command, parser = {"distill": distill, "pretrain": pretrain}[verb], argparse.ArgumentParser()
        command.add_arguments(parser)
        return command._request_of(parser.parse_args([*words, "--data", "clips", "-o", str(tmp_path / row)]))

    return made


@pytest.mark.parametrize(
    ("row", "changed"),
    [("no_mask", {"confidence.occlusion": False, "confidence.quantile": None}), ("own_labels", {"labels": "teacher"})],
)
def test_a_row_changes_one_part_of_the_teachers_turn(row, changed, request_of):
    usual, own = (_planning.planned(request_of(one))[1][-1] for one in ("distillation", row))
    assert (usual.role, usual.labels, usual.steps, usual.options()) == ("teacher", "student", 100, SIZE)
    assert {key: value for key, value in own.values().items() if value != usual.values()[key]} == changed


def test_pretraining_goes_on_for_as_many_steps_at_the_same_size(request_of):
    config = _pretraining.config_of(request_of("pretraining"))[1]
    assert (config.steps, config.minutes, config.network.options, config.one_decoder) == (100, None, SIZE, True)


def test_a_step_of_pretraining_has_as_many_pixels_as_one_of_distillation(request_of):
    own = _pretraining.config_of(request_of("pretraining"))[1]
    its = _planning.planned(request_of("distillation"))[1][-1].values()
    assert (own.batch_size, list(own.augment.crop)) == (its["batch_size"], its["augment.crop"])
