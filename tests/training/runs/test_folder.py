import errno
import hashlib
import io
import json
import os
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pytest
import torch

from mdflow.config import PretrainConfig
from mdflow.errors import InputError
from mdflow.networks import create
from mdflow.system.settings import build
from mdflow.system.storage import write_whole
from mdflow.training.runs.folder import open_run, run_config


def config(tmp_path, **changes) -> PretrainConfig:
    return PretrainConfig(out=tmp_path / "run", **changes)


def test_a_run_folder_holds_the_resolved_config(tmp_path):
    settings = config(tmp_path, steps=3)
    folder = open_run(settings)
    assert build(PretrainConfig, folder.path / "config.yaml") == settings
    assert {path.name for path in folder.path.iterdir() if path.is_dir()} == {"panels", "checkpoints"}


def test_a_run_is_not_written_over(tmp_path):
    folder = open_run(config(tmp_path))
    folder.save({"step": 1})
    with pytest.raises(InputError, match="already contains a run; use --resume to continue it, --overwrite"):
        open_run(config(tmp_path))
    assert open_run(config(tmp_path), resume=True).restore()["step"] == 1
    assert open_run(config(tmp_path), overwrite=True).restore() is None


def test_only_the_same_settings_go_on(tmp_path):
    open_run(config(tmp_path, steps=5)).save({})
    with pytest.raises(InputError, match="other settings: steps 5 -> 4; leave these out to resume"):
        open_run(config(tmp_path, steps=4), resume=True)


def test_a_run_that_was_moved_goes_on(tmp_path):
    open_run(config(tmp_path / "before", steps=5)).save({"step": 1})
    (tmp_path / "before").rename(tmp_path / "after")
    assert open_run(config(tmp_path / "after", steps=5), resume=True).restore()["step"] == 1


def test_a_start_that_failed_at_once_is_no_run(tmp_path):
    first, second = create("lightflow", width=0.125), create("lightflow", width=0.125)
    open_run(config(tmp_path, steps=5)).keep_start(network=first)
    weights = {key: value.clone() for key, value in second.state_dict().items()}
    folder = open_run(config(tmp_path, steps=6))
    folder.keep_start(network=second)
    assert all(torch.equal(value, weights[key]) for key, value in second.state_dict().items())
    assert "steps: 6" in (folder.path / "config.yaml").read_text()


def test_a_resumed_network_has_the_options_it_began_with(tmp_path):
    began, now = create("lightflow", width=0.125), create("lightflow", width=0.25)
    folder = open_run(config(tmp_path))
    folder.keep_start(network=began)
    folder.save({})
    (network,) = open_run(config(tmp_path), resume=True).keep_start(network=now)
    assert network.options == {"width": 0.125, "div_flow": 20.0}
    assert all(torch.equal(value, began.state_dict()[key]) for key, value in network.state_dict().items())


def test_a_changed_default_changes_no_run_that_is_resumed(tmp_path):
    before = run_config(PretrainConfig, False, base={"steps": 7, "labels": 0.5}, out=tmp_path / "run", seed=2)
    open_run(before).save({})
    now = {"base": {"steps": 8, "labels": 0.1}, "out": tmp_path / "run"}
    assert run_config(PretrainConfig, True, **now) == before
    assert run_config(PretrainConfig, True, overrides=["seed=2"], **now) == before
    assert run_config(PretrainConfig, False, **now).steps == 8
    typed = run_config(PretrainConfig, True, overrides=["steps=6"], **now)
    with pytest.raises(InputError, match="other settings: steps 7 -> 6; leave"):
        open_run(typed, resume=True)


def test_there_may_be_nothing_to_resume(tmp_path):
    assert open_run(config(tmp_path), resume=True).restore("last_pretrain") is None


def test_what_is_saved_is_restored(tmp_path):
    folder = open_run(config(tmp_path))
    state = {"step": 7, "best": float("inf"), "learner": {"weight": torch.randn(3)}}
    folder.save(state, "last_stage")
    found = folder.restore("last_stage")
    assert (found["step"], found["best"]) == (7, float("inf"))
    assert torch.equal(found["learner"]["weight"], state["learner"]["weight"])
    assert folder.restore("last_other") is None


@pytest.mark.parametrize("damage", ["cut", "flipped", "empty"])
def test_a_damaged_checkpoint_falls_back_to_the_one_before(tmp_path, capsys, damage):
    folder = open_run(config(tmp_path))
    for step in (1, 2):
        folder.save({"step": step})
    path = folder.path / "checkpoints" / "last"
    content = bytearray(path.read_bytes())
    content[-5] ^= 1
    path.write_bytes({"cut": content[:-9], "flipped": content, "empty": b""}[damage])
    assert folder.restore()["step"] == 1
    assert "last' is damaged; trying the previous one" in capsys.readouterr().out


def test_a_run_with_nothing_but_damage_does_not_silently_start_anew(tmp_path):
    folder = open_run(config(tmp_path))
    folder.save({"step": 1})
    (folder.path / "checkpoints" / "last").write_bytes(b"nothing")
    with pytest.raises(InputError, match=r"Every copy of the checkpoint .* is damaged; use --overwrite to start over"):
        folder.restore()


def test_a_write_that_was_interrupted_leaves_the_checkpoint_before(tmp_path):
    folder = open_run(config(tmp_path))
    folder.save({"step": 1})
    (folder.path / "checkpoints" / "last.partial").write_bytes(b"half of it")
    assert folder.restore()["step"] == 1
    # Between its two renames only the one before has a name.
    (folder.path / "checkpoints" / "last").rename(folder.path / "checkpoints" / "last.previous")
    assert folder.restore()["step"] == 1


def test_overwriting_leaves_what_is_not_the_runs(tmp_path):
    folder = open_run(config(tmp_path))
    folder.log("stage", 1, {"loss": 2.0})
    folder.picture("stage", 1, np.zeros((4, 4, 3), np.uint8))
    (folder.path / "notes.txt").write_text("mine")
    write_whole(folder.path / "left_out.txt", b"of the run before")
    open_run(config(tmp_path, steps=9), overwrite=True)
    assert not (folder.path / "metrics.jsonl").exists()
    assert not (folder.path / "left_out.txt").exists()
    assert not list((folder.path / "panels").iterdir())
    assert (folder.path / "notes.txt").read_text() == "mine"


@pytest.mark.parametrize("flags", [{}, {"overwrite": True}, {"resume": True}])
@pytest.mark.parametrize("name", ["config.yaml", "checkpoints/epoch=3.ckpt", "network.safetensors", "report.html"])
def test_another_programs_folder_is_refused_untouched(tmp_path, name, flags):
    theirs = tmp_path / "run" / name
    theirs.parent.mkdir(parents=True)
    theirs.write_text("seed: 1")
    with pytest.raises(InputError, match=f"{name}' was not written by mdflow"):
        open_run(config(tmp_path), **flags)
    assert [file for file in tmp_path.rglob("*") if file.is_file()] == [theirs] and theirs.read_text() == "seed: 1"


def test_overwriting_leaves_files_that_were_put_among_the_runs(tmp_path):
    with open_run(config(tmp_path)) as folder:
        folder.save({"step": 1}, "last_pretrain")
        folder.picture("pretrain", 1, np.zeros((4, 4, 3), np.uint8))
    names = "events.csv", "panels/figure.png", "checkpoints/best_copy.safetensors", "checkpoints/last_pretrain.bak"
    for name in names:
        (folder.path / name).write_text("mine")
    with open_run(config(tmp_path), overwrite=True):
        pass
    left = {file.relative_to(folder.path).as_posix() for file in folder.path.glob("*/*")}
    assert left == set(names[1:]) and (folder.path / "events.csv").read_text() == "mine"
    assert len(list(folder.path.glob("events.out.*"))) == 1


def trained(tmp_path, finished=True):
    """The folder of a run with a file of each kind."""
    with open_run(config(tmp_path)) as folder:
        folder.keep_start(network=create("lightflow", width=0.125))
        for step in (1, 2):
            folder.log("pretrain", step, {"loss": 1.0})
            folder.save({"step": step}, "last_pretrain")
        folder.picture("pretrain", 2, np.zeros((4, 4, 3), np.uint8))
        if finished:
            write_whole(folder.path / "network.safetensors", b"trained")
    return folder.path


def contents(run):
    return {file: file.read_bytes() for file in run.rglob("[!.]*") if file.is_file()}


@pytest.mark.parametrize("resume", [False, True])
@pytest.mark.parametrize("removed", [["checkpoints"], ["checkpoints", "metrics.jsonl", "config.yaml"]])
def test_a_result_is_one_without_its_checkpoints(tmp_path, removed, resume):
    run = trained(tmp_path)
    for name in removed:
        (shutil.rmtree if name == "checkpoints" else os.remove)(run / name)
    before = contents(run)
    with pytest.raises(InputError, match="already contains a run"):
        open_run(config(tmp_path), resume=resume)
    assert contents(run) == before


@pytest.mark.parametrize("name", ["config.yaml", "metrics.jsonl", "network.safetensors", "checkpoints/last_pretrain"])
def test_a_run_is_not_overwritten_where_the_user_has_changed_it(tmp_path, name):
    with ((run := trained(tmp_path)) / name).open("a") as file:
        file.write("\n")
    before = contents(run)
    with pytest.raises(InputError, match=f"{name}' was not written by mdflow"):
        open_run(config(tmp_path), overwrite=True)
    assert contents(run) == before


def test_without_a_record_a_run_goes_on_by_its_checkpoint_but_is_not_overwritten(tmp_path):
    ((run := trained(tmp_path, finished=False)) / ".mdflow-run").unlink()
    (cache := run / "label_cache/round1_teacher_0").mkdir(parents=True)
    for file in (cache / "0.pair", cache / "notes.txt", run / "checkpoints/best_copy.safetensors"):
        file.write_text("any")
    before = contents(run)
    with pytest.raises(InputError, match="was not written by mdflow"):
        open_run(config(tmp_path), overwrite=True)
    assert contents(run) == before
    with open_run(config(tmp_path), resume=True) as folder:
        assert folder.restore("last_pretrain") == {"step": 2}
        folder.forget("pretrain", 2)
        folder.log("pretrain", 2, {"loss": 1.0})
        folder.save({"step": 3}, "last_pretrain")
    with open_run(config(tmp_path), overwrite=True):
        pass
    left = sorted(file.name.partition(".")[0] for file in contents(run))
    assert left == ["best_copy", "config", "events", "notes"]


def test_a_run_goes_on_that_was_killed_in_a_line_of_its_log_before_any_checkpoint(tmp_path):
    with open_run(config(tmp_path)) as folder:
        folder.log("pretrain", 0, {"loss": 1.0})
    with (folder.path / "metrics.jsonl").open("a") as log:
        log.write('{"stage": "pre')
    with open_run(config(tmp_path), resume=True) as folder:
        folder.forget("pretrain", 0)
    assert not (folder.path / "metrics.jsonl").read_text()


@pytest.mark.parametrize("has_logged", [False, True])
def test_an_overwriting_run_that_was_killed_before_its_first_checkpoint_is_resumed(tmp_path, has_logged):
    run = trained(tmp_path)
    time.sleep(0.02)  # a file's time is coarse
    with open_run(config(tmp_path), overwrite=True) as folder:
        if has_logged:
            folder.log("pretrain", 0, {"loss": 1.0})
    if has_logged:
        with (run / "metrics.jsonl").open("a") as log:
            log.write('{"stage": "pre')
    with pytest.raises(InputError, match="already contains a run"):
        open_run(config(tmp_path))
    for _ in range(2):
        with open_run(config(tmp_path), resume=True) as folder:
            assert folder.restore("last_pretrain") is None and (run / "network.safetensors").read_bytes() == b"trained"


def test_names_alone_do_not_make_a_run_to_resume(tmp_path):
    ((run := trained(tmp_path, finished=False)) / ".mdflow-run").unlink()
    for file in run.glob("checkpoints/last*"):
        file.write_text("another program's")
    before = contents(run)
    with pytest.raises(InputError, match="was not written by mdflow"):
        open_run(config(tmp_path), resume=True)
    assert contents(run) == before


@pytest.mark.parametrize(
    "name", ["checkpoints/start_network.safetensors", "network.safetensors", "", "panels", "config.yaml"]
)
def test_a_run_does_not_replace_its_own_input(tmp_path, name):
    before = contents(run := trained(tmp_path))
    given = {"panels": {"data": {"sources": [f"{run}/panels?step=2"]}}, "config.yaml": {}}
    settings = config(tmp_path, **given.get(name, {"network": {"init": run / name}}))
    with pytest.raises(InputError, match="is the input"):
        open_run(settings, overwrite=True, file=run / name if name == "config.yaml" else None)
    assert contents(run) == before


def test_an_overwritten_run_comes_back_if_the_new_one_is_refused_before_its_first_step(tmp_path):
    before = contents(run := trained(tmp_path))
    with pytest.raises(InputError, match="no room"), open_run(config(tmp_path, seed=1), overwrite=True) as folder:
        folder.keep_start(network=create("lightflow", width=0.125))
        raise InputError("no room")
    assert contents(run) == before
    with open_run(config(tmp_path), overwrite=True) as folder:
        folder.log("pretrain", 0, {"loss": 1.0})
        assert not list(run.glob("*/*"))


def test_a_place_that_cannot_be_written_to_is_named(tmp_path):
    (tmp_path / "run").write_text("a file")
    with pytest.raises(InputError, match=r"'.*run' is a file; give a folder"):
        open_run(config(tmp_path))


def test_the_last_k_checkpoints_are_kept(tmp_path):
    folder = open_run(config(tmp_path, keep=3))
    for step in range(1, 6):
        folder.save({"step": step})
    checkpoints = folder.path / "checkpoints"
    assert {path.name for path in checkpoints.iterdir()} == {"last", "last.previous", "last.previous2"}
    for name, step in (("last", 5), ("last.previous", 4), ("last.previous2", 3)):
        assert folder.restore()["step"] == step
        (checkpoints / name).write_bytes(b"torn")


@pytest.mark.parametrize("error", [errno.ENOSPC, errno.EROFS, errno.EACCES])
def test_what_cannot_be_written_is_said_and_the_one_before_stays(tmp_path, monkeypatch, error):
    folder = open_run(config(tmp_path))
    folder.save({"step": 1})

    def refuse(descriptor):
        raise OSError(error, os.strerror(error))

    with monkeypatch.context() as patch:
        patch.setattr("os.fsync", refuse)
        with pytest.raises(InputError, match=rf"Cannot write to '.*last': {os.strerror(error)}; .*choose another"):
            folder.save({"step": 2})
    assert not list(folder.path.rglob("*.partial"))
    assert folder.restore()["step"] == 1


def test_a_disk_that_fills_up_while_metrics_are_written_is_said(tmp_path, monkeypatch):
    folder = open_run(config(tmp_path))

    def full(*_):
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(folder.events, "add_scalar", full)
    with pytest.raises(InputError, match=r"metrics\.jsonl': No space left on device"):
        folder.log("stage", 1, {"loss": 1.0})


def test_a_resumed_run_logs_nothing_twice(tmp_path):
    folder = open_run(config(tmp_path))
    for stage, steps in (("before", [0, 20]), ("stage", [0, 20, 40]), ("stage/held-out", [20, 40])):
        for step in steps:
            folder.log(stage, step, {"loss": 1.0})
    metrics = folder.path / "metrics.jsonl"
    metrics.write_bytes(metrics.read_bytes() + b'{"stage": "stage", "st')
    folder.forget("stage", 20)
    lines = [json.loads(line) for line in metrics.read_text().splitlines()]
    assert [(line["stage"], line["step"]) for line in lines] == [
        ("before", 0),
        ("before", 20),
        ("stage", 0),
        ("stage/held-out", 20),
    ]


def test_a_strangers_checkpoint_runs_no_code(tmp_path):
    folder = open_run(config(tmp_path))
    buffer = io.BytesIO()
    torch.save({"step": Malice(tmp_path / "executed")}, buffer)
    content = buffer.getvalue()
    (folder.path / "checkpoints" / "last").write_bytes(hashlib.sha256(content).digest() + content)
    with pytest.raises(InputError, match=r"last' is not a plain weight file: .* never executed"):
        folder.restore()
    assert not (tmp_path / "executed").exists()


class Malice:
    """What a stranger's pickle may do: here it makes a folder."""

    def __init__(self, path):
        self.path = path

    def __reduce__(self):
        return os.mkdir, (str(self.path),)


def test_settings_that_are_newer_than_a_run_do_not_stop_it(tmp_path):
    (folder := open_run(config(tmp_path, steps=5))).save({}, "last_pretrain")
    record = folder.path / "config.yaml"
    record.write_text("".join(line for line in record.read_text().splitlines(True) if not line.startswith("keep:")))
    open_run(config(tmp_path, steps=5), resume=True).save({})
    with pytest.raises(InputError, match="keep 2 -> 7"):
        open_run(config(tmp_path, steps=5, keep=7), resume=True)


def test_a_run_goes_on_for_longer_and_on_another_machine(tmp_path):
    open_run(config(tmp_path, steps=5)).save({"step": 5})
    assert open_run(config(tmp_path, steps=9, device="cpu", data={"workers": 7}), resume=True).restore() == {"step": 5}


def test_data_may_move_but_not_change(tmp_path):
    for name, content in (("here", b"cats"), ("other", b"dogs")):
        (tmp_path / name).mkdir()
        (tmp_path / name / "clip.mp4").write_bytes(content)
    open_run(config(tmp_path, data={"sources": [f"{tmp_path}/here"]})).save({"step": 1})
    (tmp_path / "here").rename(tmp_path / "there")
    for source in (f"{tmp_path}/other", f"{tmp_path}/there?step=2", "synthetic"):
        with pytest.raises(InputError, match=r"other settings: data\.sources"):
            open_run(config(tmp_path, data={"sources": [source]}), resume=True)
    assert open_run(config(tmp_path, data={"sources": [f"{tmp_path}/there"]}), resume=True).restore() == {"step": 1}


def test_a_folder_in_use_is_refused_even_to_overwrite(tmp_path):
    with ThreadPoolExecutor(1) as other:
        with open_run(config(tmp_path)) as folder:
            folder.save({"step": 1})
            with pytest.raises(InputError, match="in use by another command"):
                other.submit(open_run, config(tmp_path), overwrite=True).result()
        assert other.submit(open_run, config(tmp_path), resume=True).result().restore() == {"step": 1}


def test_code_that_only_a_run_folder_names_is_refused(tmp_path):
    open_run(config(tmp_path, network={"name": "mine.py:Net"})).save({})
    with pytest.raises(InputError, match="code is never imported"):
        run_config(PretrainConfig, True, out=tmp_path / "run")
    assert run_config(PretrainConfig, True, None, ["network=mine.py:Net"], out=tmp_path / "run").steps == 1000
