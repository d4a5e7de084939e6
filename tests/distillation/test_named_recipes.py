"""A recipe decides the method, and the device the sizes."""

from pathlib import Path

import pytest
from planning import plan_of, planned
from pretended_gpu import pretended_gpus

from mdflow.commands import main
from mdflow.config import DistillConfig, PretrainConfig
from mdflow.distillation import pretraining
from mdflow.distillation.recipe import recipe_of
from mdflow.errors import InputError
from mdflow.networks.checkpoint import save_network
from mdflow.system.settings import build
from mdflow.training.request import Request
from teachers import load


def config_of(request):
    config, _ = planned(request)
    return recipe_of(config), config


def method(**asked):
    recipe, config = config_of(Request({}, **asked))
    return recipe, config.offline, config.optimiser, config.supervised, config.augment


def test_neither_a_file_nor_torchrun_changes_the_method(tmp_path, monkeypatch):
    (tmp_path / "mine.yaml").write_text("steps: 3\n")
    usual = method()
    assert usual[:2] == ("offline", True)
    assert method(file=tmp_path / "mine.yaml") == usual
    monkeypatch.setattr("mdflow.system.ranks.count", lambda: 8)
    monkeypatch.setattr("mdflow.system.ranks.from_first", lambda value: value)
    assert method() == usual
    assert config_of(Request({}))[1].batch_size == 2 * 8


@pytest.mark.parametrize("setting", ["augment.relative=4", "multi_frame=1", "confidence.soft=10"])
def test_a_setting_that_only_the_paper_has_is_named_once_and_changes_nothing(setting, capsys):
    assert config_of(Request({}, overrides=[setting])) == config_of(Request({}))
    (line,) = capsys.readouterr().err.splitlines()
    assert f"{setting.partition('=')[0]} has no effect in the recipe offline; --recipe paper" in line


@pytest.mark.parametrize("text", ["loss: {smooth1: 2}", "augment: {colour: 0.2}", "augment: {rotation: 5}"])
def test_no_key_of_a_file_chooses_the_recipe(text, tmp_path):
    (file := tmp_path / "mine.yaml").write_text(text)
    config, turns = planned(Request({"student__name": "raft"}, file=file))
    assert (config.offline, turns[0].start) == (True, "shipped")
    assert pretraining.config_of(Request({}, file=file))[0] == "scratch"


@pytest.mark.parametrize(("recipe_in", "usual"), [(config_of, "offline"), (pretraining.config_of, "scratch")])
def test_a_file_or_a_setting_names_the_recipe_and_a_flag_wins_over_the_file(recipe_in, usual, tmp_path):
    (file := tmp_path / "mine.yaml").write_text("recipe: paper")
    requests = Request({}, file=file), Request({}, overrides=["recipe=paper"]), Request({}, usual, file)
    assert [recipe_in(one)[0] for one in requests] == ["paper", "paper", usual]
    with pytest.raises(InputError, match="Unknown recipe 'papr'"):
        recipe_in(Request({}, overrides=["recipe=papr"]))


@pytest.mark.parametrize(("name", "recipe_in"), [("mdflow_kitti", config_of), ("smurf_kitti", pretraining.config_of)])
def test_an_edited_copy_of_a_papers_config_from_before_it_named_its_recipe_keeps_it(name, recipe_in, tmp_path):
    text = (Path(__file__).parents[2] / "configs" / f"{name}.yaml").read_text(encoding="utf-8")
    (file := tmp_path / "mine.yaml").write_text(text.replace("recipe: paper\n", "seed: 7\n"), encoding="utf-8")
    recipe, config = recipe_in(Request({}, file=file))
    assert (recipe, config.seed) == ("paper", 7)


def test_pairs_are_renewed_unless_their_number_is_given():
    assert [config_of(Request({}, overrides=one))[1].renew for one in ([], ["pairs=96"])] == [True, False]


def test_the_papers_recipe_is_asked_for_by_name():
    assert method(recipe="paper") == method(overrides=["offline=false"])
    assert method(recipe="paper")[:3] == ("paper", False, DistillConfig().optimiser)
    with pytest.raises(InputError, match="Unknown recipe 'papr'"):
        method(recipe="papr")


@pytest.mark.parametrize(
    "file", sorted((Path(__file__).parents[2] / "configs").glob("*.yaml")), ids=lambda one: one.stem
)
def test_a_published_training_builds_on_the_plain_defaults(file):
    if file.stem.startswith("mdflow"):
        without_head = {"shrink": 1, "fine_iterations": 1, "head": False}
        plain = build(DistillConfig, file, never_worse=True, teacher__options=without_head)
        assert config_of(Request({}, file=file)) == ("paper", plain)
    else:
        assert pretraining.config_of(Request({}, file=file)) == ("paper", build(PretrainConfig, file))


def test_a_gpu_gets_workers_by_the_cores_and_a_larger_pool(monkeypatch):
    monkeypatch.setattr("os.sched_getaffinity", lambda _: range(8), raising=False)
    monkeypatch.setattr("mdflow.training.request.shareable_bytes", lambda: 32 << 30)
    with pretended_gpus():
        _, config = config_of(Request({}))
    assert (config.offline, config.batch_size, config.data.workers) == (True, 32, 7) and config.pairs == 1024


@pytest.mark.parametrize("start", ["shipped", "untrained"])
def test_a_new_ladderflow_has_its_options_and_beside_any_student_its_optimiser(start):
    flags = {"teacher__name": "ladderflow", "teacher__init": "untrained", "student__init": start}
    _, config = config_of(Request(flags))
    assert (config.optimiser.soap, config.teacher.options) == (True, {"coarse_steps": 2})


def test_only_a_new_raft_on_a_cpu_has_few_iterations_and_typed_options_win(tmp_path):
    save_network(mine := tmp_path / "mine.safetensors", load("raft"))

    def options(init="untrained", **asked):
        flags = {"student__name": "raft", "student__init": init}
        return config_of(Request(flags, **asked))[1].student.options

    assert options()["iterations"] == 3 and options()["normalize"]
    assert options(overrides=["student.options.iterations=8"]) == options() | {"iterations": 8}
    assert options(recipe="paper") == options("auto") == options(mine) == {}
    with pretended_gpus():
        assert options() == {}


@pytest.mark.parametrize(
    ("settings", "quantile", "loss"),
    [
        ([], 0.9, (0.7, 0.9)),
        (["confidence.quantile=0.8"], 0.8, (0.7, 0.9)),
        (["teacher.init=untrained"], 0.9, (0.7, 0.7)),
        (["teacher.name=ladderflow"], 0.9, (0.4, 0.55)),
        (["teacher_steps=0"], 0.9, (0.4, 0.55)),
        (["label_folder=flow"], 0.9, (0.7, 0.9)),
    ],
)
def test_all_learn_with_the_census_mask_and_a_trained_fastflownet_with_its_own_loss(settings, quantile, loss):
    recipe, config = config_of(Request({}, overrides=settings))
    assert (recipe, config.confidence.occlusion, config.confidence.quantile) == ("offline", True, quantile)
    assert (config.supervised.exponent, config.supervised.gamma) == loss


def test_the_recipe_offline_drops_a_files_settings_that_it_lacks(tmp_path, capsys):
    (file := tmp_path / "mine.yaml").write_text("augment: {rotation: 5}")
    assert method(file=file, recipe="offline") == method()
    assert "augment.rotation has no effect" in capsys.readouterr().err


def test_a_dry_run_warns_of_what_the_recipe_paper_costs(capsys):
    assert main(["distill", "--student", "raft", "--minutes", "5", "--dry-run", "--recipe=paper", "--data=none"]) == 0
    assert "will gain nothing" in capsys.readouterr().err


@pytest.mark.parametrize("name", ["mdflow_kitti", "mdflow_sintel", "mdflow/kitti_stages2_3", "mdflow/sintel_stages2_3"])
def test_steps_over_a_published_config_hold_for_both_networks_in_python(name):
    config = build(DistillConfig, Path(__file__).parents[2] / "configs" / f"{name}.yaml", ["steps=2"])
    assert [turn.steps for turn in plan_of(config, [])] == [2, 2]


@pytest.mark.parametrize("name", ["gma", "deqflow"])
def test_rafts_relatives_start_from_shipped_weights_but_not_in_the_recipe_paper(name, tmp_path):
    (file := tmp_path / "mine.yaml").write_text(f"student: {name}")
    flags = {"student__name": name}
    requests = Request(flags), Request({}, file=file), Request(flags, "paper")
    assert [planned(one)[1][0].start for one in requests] == ["shipped", "shipped", "untrained"]
