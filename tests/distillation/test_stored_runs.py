"""The config.yaml and plan.yaml that the releases wrote keep their meaning, whatever becomes of settings and recipes.

stored_runs.tar.xz has a folder RELEASE/COMMAND for each command of write_stored_runs.py. Beside the files,
meaning.json has the settings and turns that they gave when they were added. Never renew those. To add a release, let it
write its files into a folder with its name, and give that folder to this file as a script.
"""

import hashlib
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
from contextlib import chdir
from functools import cache
from pathlib import Path
from unittest.mock import patch

import planning
import pytest
import yaml

from mdflow.commands import main
from mdflow.config import DistillConfig, PretrainConfig
from mdflow.data.split import Division
from mdflow.distillation import pretraining
from mdflow.distillation.stored_plan import store_plan, stored_turns
from mdflow.distillation.turn import PER_TURN, Turn
from mdflow.errors import InputError
from mdflow.migrations.configs import ENDED
from mdflow.system.settings import build, flat
from mdflow.training import start as _start
from mdflow.training.request import Request
from mdflow.training.runs.folder import open_run

ROOT, ARCHIVE = Path(__file__).parents[2], Path(__file__).with_name("stored_runs.tar.xz")
UNCOMPARED = "out", "student_turn", "teacher_turn", "format", "recipe", "recipe_values"  # they only lead to the rest
load, untrained = cache(_start.load), cache(_start.untrained)


def unpack(folder):
    with tarfile.open(ARCHIVE) as archive:
        archive.extractall(folder, filter="data")
    return folder


def requests(run):
    """The ways to use a run's files."""
    (run / "checkpoints").mkdir(exist_ok=True)
    (run / "checkpoints" / "last_round1_student").write_bytes(hashlib.sha256().digest())  # empty, and whole
    files = {file.name: Request({}, file=file) for file in sorted(run.glob("*.yaml"))}
    return files | {"resume": Request({"out": run}, resume=True)}


def planned(request):
    with patch.multiple(_start, load=load, untrained=untrained), patch("mdflow.system.local_ranks.usable", lambda: 1):
        return planning.planned(request)


def meaning(run, request):
    """All settings, and all values of each turn, by keys such as "round1_student/augment.crop"."""
    config, turns = (pretraining.config_of(request)[1], ()) if "pretrain" in run.name else planned(request)
    found = flat(config.model_dump(mode="json", exclude=set(UNCOMPARED)))
    for turn in turns:
        own = flat(turn.config(config).model_dump(mode="json"))
        found |= {f"{turn.stage}/{key}": one for key, one in own.items() if key.startswith(PER_TURN)}
        own = flat(turn.model_dump(mode="json", exclude={"settings"}))
        found |= {f"{turn.stage}/turn.{key}": one for key, one in own.items()}
    return found | {"stages": [turn.stage for turn in turns]}


def write_meaning(run):
    (run / "meaning.json").write_text(json.dumps({way: meaning(run, one) for way, one in requests(run).items()}))


def changes(run):
    """What a run's files give other than in meaning.json. A key that is newer than they are must have its default."""
    blank = Turn(stage="round1_teacher", role="teacher", network="", start="", labels="files", steps=1, settings={})
    kind = PretrainConfig if "pretrain" in run.name else DistillConfig
    defaults = flat(kind().model_dump(mode="json") | {"turn": blank.model_dump(mode="json")})
    recorded, wrong = json.loads((run / "meaning.json").read_text()), []
    for way, request in requests(run).items():
        found = meaning(run, request)
        expected = {key: defaults.get(key.rpartition("/")[2], ...) for key in found}
        expected |= {key: one for key, one in recorded[way].items() if not key.endswith(ENDED)}
        expected |= dict.fromkeys(older_starts(recorded[way]), "older") if run.parent.name != "today" else {}
        wrong += [f"{way}: {key} {one} -> {found.get(key)}" for key, one in expected.items() if found.get(key) != one]
    return wrong


def older_starts(recorded):
    """The keys of a release's meaning by which a FastFlowNet started from the weights that are called `older` now."""
    for key, start in recorded.items():
        name = recorded.get(key.replace(".init", ".name").replace("turn.start", "turn.network"))
        is_older = start == "shipped" or (start == "auto" and not recorded.get("from_default"))
        if key.endswith((".init", "turn.start")) and name == "fastflownet" and is_older:
            yield key


def begin(request):
    """Write the files of a distillation, as it does before its first step."""
    config, turns = planned(request)
    with open_run(config, request.resume) as folder:
        store_plan(folder, config, turns, Division([], frozenset(), [], 0))
    return config.out


def names():
    with tarfile.open(ARCHIVE) as archive:
        return sorted(str(Path(name).parent) for name in archive.getnames() if name.endswith("meaning.json"))


@pytest.fixture
def runs(tmp_path):
    return unpack(tmp_path / "runs")


@pytest.mark.parametrize("name", names())
def test_a_releases_files_give_the_same_turns(name, runs):
    assert changes(runs / name) == []


# A later release: a setting of the run, one of each group that a turn has, and a value of a turn, all in use.
LATER = {
    "mdflow/config.py": {
        "    out: Path =": "    fresh: int = 0\n",
        "    crop: Size =": "    blur: float = 0.0\n",
        "    census: Weight =": "    gradient: Weight = 0.0\n",
        "    weight_decay: Weight =": "    momentum: float = 0.9\n",
    },
    "mdflow/distillation/turn.py": {"    frozen_norm: bool =": "    mixed: Share = 0\n"},
}
NEW = {"fresh": 3, "augment": {"blur": 2.0}, "loss": {"gradient": 0.5}, "optimiser": {"momentum": 0.8}}
ROW = {
    "mixed": 0.5,
    "rate_share": 0.7,
    "share": 0.33,
    "plain": 0.9,
    "default_steps": 9,
    "options": {"coarse_passes": 3},
}
ROW |= {"settings": {"supervised": {"exponent": 0.9}, "augment": {"flip_vertical": 0.0}, "pairs": 7}}
IN_LATER = """
import sys
from pathlib import Path
import test_stored_runs as test
config, turns = test.planned(test.Request({}, overrides=["augment.blur=1"]))
print(config.offline, config.fresh, turns[-1].mixed, turns[-1].values()["augment.blur"], turns[-1].plain)
print([f"{run} {one}" for run in sorted(Path("runs").glob("*/*")) for one in test.changes(run)])
"""


def later_release(folder):
    """A copy of the project with new settings, and with other values in the recipes."""
    for name in ("mdflow", "configs"):
        shutil.copytree(ROOT / name, folder / name, copy_function=os.symlink, ignore=shutil.ignore_patterns("*.pyc"))
    for name in ("core", "teachers"):
        (folder / name).symlink_to(ROOT / name)
    texts = {name: (ROOT / name).read_text(encoding="utf-8") for name in LATER}
    for name, fields in LATER.items():
        for line, field in fields.items():
            assert line in texts[name]
            texts[name] = texts[name].replace(line, field + line, 1)
    for name in ("distill/offline", "distill/paper", "pretrain/scratch", "pretrain/finetune", "pretrain/paper"):
        recipe = yaml.safe_load((ROOT / (name := f"configs/recipes/{name}.yaml")).read_text(encoding="utf-8")) or {}
        if "turns" in recipe:
            recipe["turns"]["networks"] |= {"fastflownet": {"new": ROW, "trained": ROW}}
            recipe["turns"]["defaults"]["new"]["warm_up_steps"], recipe["never_worse"] = 7, False
        texts[name] = json.dumps(recipe | NEW)
    for name, text in texts.items():
        (folder / name).unlink()
        (folder / name).write_text(text, encoding="utf-8")


@pytest.mark.slow
def test_new_settings_and_changed_recipes_change_no_stored_file(runs, tmp_path):
    today = {"default": "", "new": "teacher.init=untrained student.init=untrained minutes=5", "paper": "offline=false"}
    for name, settings in today.items():
        write_meaning(begin(Request({"out": runs / "today" / name, "device": "cpu"}, overrides=settings.split())))
    later_release(tmp_path)
    variables = os.environ | {"PYTHONPATH": os.pathsep.join(map(str, [tmp_path, ARCHIVE.parent, ARCHIVE.parents[1]]))}
    done = subprocess.run([sys.executable, "-c", IN_LATER], cwd=tmp_path, env=variables, capture_output=True, text=True)
    assert done.stdout.splitlines() == ["True 3 0.5 1.0 0.9", "[]"], done.stderr


@pytest.mark.parametrize("name", ["2b92996/raft", "c763b69/default", "84157ed/untrained", "475a7d1/untrained"])
def test_the_files_of_a_run_from_older_files_are_numbered_and_give_its_turns_again(name, runs, tmp_path):
    for way, request in requests(runs / name).items():  # the last one replaces the older files
        turns = planned(request)[1]
        run = begin(request if request.resume else Request({"out": tmp_path / way}, file=request.file))
        assert [yaml.safe_load(file.read_text())["format"] for file in run.glob("*.yaml")] == [2, 2]
        for again in (one for key, one in requests(run).items() if key != "config.yaml" or not request.resume):
            assert planned(again)[1] == turns


@pytest.mark.parametrize(("release", "is_older"), [("475a7d1", True), ("c61bece", False)])
@pytest.mark.parametrize("way", ["config.yaml", "plan.yaml"])
def test_an_untrained_small_raft_has_the_options_and_the_loss_of_its_release(release, is_older, way, runs):
    config, (student, _) = planned(requests(runs / release / "untrained")[way])
    assert config.student.options.get("normalize", False) == bool(student.matching) == (not is_older)


@pytest.mark.parametrize(
    ("settings", "start"),
    [("", "default"), *((one, "older") for one in ("teacher.init=shipped", "refiner=false", "offline=false"))],
)
def test_a_config_of_format_1_starts_from_the_fastflownet_that_it_meant(settings, start, tmp_path):
    file = begin(Request({"out": tmp_path}, overrides=settings.split())) / "config.yaml"
    assert planned(Request({}, file=file))[1][-1].start in ("default", "shipped")
    file.write_text(file.read_text().replace("format: 2", "format: 1"))
    config, turns = planned(Request({}, file=file))
    assert (turns[-1].start, config.format) == (start, 2)


@pytest.mark.parametrize(("stored", "start"), [("", "shipped"), ("format: 1", "older"), ("format: 2", "shipped")])
def test_a_config_of_supervise_is_migrated_too(stored, start, tmp_path, monkeypatch):
    (file := tmp_path / "config.yaml").write_text(f"network: {{name: fastflownet, init: shipped}}\n{stored}")
    configs = []
    monkeypatch.setattr("mdflow.commands.supervise.say_run", lambda config, *_: configs.append(config))
    assert main(["supervise", "--config", str(file), "--dry-run", "-o", str(tmp_path / "run")]) == 0
    assert str(configs[0].network.init) == start


def test_a_resumed_turn_gets_the_settings_that_its_plan_lacks(runs):
    assert "flip_vertical" not in (runs / "84157ed/default/plan.yaml").read_text()
    assert [one.values()["augment.flip_vertical"] for one in stored_turns(runs / "84157ed/default")] == [0.1, 0.1]


def test_an_older_pretraining_goes_without_a_later_setting_of_its_recipe(runs):
    older, short = runs / "c61bece/pretrain_raft/config.yaml", runs / "short.yaml"
    short.write_text("network: raft_small")
    found = [pretraining.config_of(Request({}, "scratch", file))[1].matching_start for file in (older, short)]
    assert found == [False, True]


@pytest.mark.parametrize("name", ["config.yaml", "plan.yaml"])
def test_a_file_of_a_later_format_is_refused_with_advice(name, tmp_path):
    file = begin(Request({"out": tmp_path})) / name
    file.write_text(file.read_text().replace("format: 2", "format: 3"))
    for way in (name, "resume"):
        with pytest.raises(InputError, match=f"{name}' has format 3.*install a newer one"):
            planned(requests(tmp_path)[way])
    with pytest.raises(InputError, match="install a newer one"):
        build(DistillConfig, {"format": 3})


@pytest.mark.parametrize(
    "turns", [None, {}, {"defaults": {"new": 3}}, {"defaults": {"trained": {"cpu": {"settings": 3}}}}, {"roles": []}]
)
def test_damaged_recipes_in_a_file_are_named(turns):
    table = turns and {"defaults": {}, "roles": {}, "networks": {}} | turns
    with pytest.raises(InputError, match="leave out recipe_values"):
        build(DistillConfig, {"recipe_values": [{"name": "offline", "turns": table}]})


if __name__ == "__main__":
    added = [Path(one).resolve() for one in sys.argv[1:]]
    with tempfile.TemporaryDirectory() as folder, chdir(unpack(folder)):
        for release in added:
            for run in shutil.copytree(release, Path(release.name)).iterdir():
                write_meaning(run)
        with tarfile.open(ARCHIVE, "w:xz") as archive:
            for file in sorted(one for one in Path().glob("*/*/*") if one.is_file()):
                entry = tarfile.TarInfo(file.as_posix())
                entry.size = file.stat().st_size
                with file.open("rb") as content:
                    archive.addfile(entry, content)
