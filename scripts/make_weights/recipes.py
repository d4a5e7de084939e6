"""Train the weights that ship with mdflow by a recipe in configs/shipped/: all of its stages, one after the other.

python -m scripts.make_weights configs/shipped/older_fastflownet.yaml --videos CLIPS [-o OUT] [--only STAGE ...]
    [--set KEY=VALUE ...] [--dry-run]

The same command continues after a stop. Finished stages are skipped: remove the result of one to make it again. The
last stage gives the weights: a mean as STAGE.safetensors, a training as STAGE/network.safetensors.
`ship_weights` puts them into teachers/weights/.
"""

import argparse
import importlib
import json
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from pydantic import Field

from mdflow.commands import main as mdflow
from mdflow.config import AUTO, OLDER, SHIPPED, UNTRAINED, PretrainConfig, RunConfig, SuperviseConfig
from mdflow.data.datasets.known import DATASETS
from mdflow.errors import InputError
from mdflow.system.settings import Settings, build, split_setting
from scripts.make_weights.scenes.dataset import Scenes

VERBS: dict[str, type[RunConfig]] = {"pretrain": PretrainConfig, "supervise": SuperviseConfig}


class Recipe(Settings):
    """The file of a recipe.

    textures: videos whose frames become textures of the synthetic scenes. shared: settings of all trainings, written
    as for --set. stages, by name and in order: the settings of a training (and `verb`, by default supervise), or
    {mean: [STAGE, ...], options: {...}}, the mean of earlier weights with options of the network, or {encoder:
    fastflownet}, the stage before with that network's encoder. A training starts from the stage before it, or from
    the stage or file that its network.init names. Among its data may be the dataset of scenes/dataset.py, as
    `scenes={textures}?seed=1`, where {textures} stands for the folder of the videos' frames.
    """

    network: str = "fastflownet"
    textures: tuple[str, ...] = ()
    shared: dict[str, Any] = Field(default_factory=dict)
    stages: dict[str, dict[str, Any]] = Field(default_factory=dict)


class Step(NamedTuple):
    """A stage as a command, and the file that is there once it is done (none: it is quick, and done each time)."""

    stage: str
    command: list[str]
    result: Path | None


def main() -> int:
    """Run the stages that are not finished; the exit status."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("recipe", type=Path, metavar="RECIPE")
    parser.add_argument("-o", "--out", type=Path, help="the folder of all stages (default runs/NAME of the recipe)")
    parser.add_argument("--videos", type=Path, default=Path("data/clips"), help="the folder of the recipe's videos")
    parser.add_argument("--only", nargs="+", metavar="STAGE", help="run these stages alone")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of every training")
    parser.add_argument("--dry-run", action="store_true", help="print the commands")
    arguments = parser.parse_args()
    DATASETS[Scenes.name] = Scenes
    try:
        return run_all(list(steps_of(build(Recipe, arguments.recipe), arguments)), arguments)
    except InputError as error:
        print(f"{arguments.recipe}: {error}", file=sys.stderr)
        return 2


def run_all(steps: list[Step], arguments: argparse.Namespace) -> int:
    """Run, or only print, what is asked for and not finished; the status of the first command that fails, else 0."""
    unknown = set(arguments.only or ()) - {step.stage for step in steps}
    if unknown:
        raise InputError(f"It has no stage {', '.join(unknown)}; it has {', '.join(step.stage for step in steps)}.")
    for stage, command, result in steps:
        if arguments.only and stage not in arguments.only:
            continue
        if arguments.dry_run:
            print(shlex.join(command))
        elif result is not None and result.exists():
            print(f"{stage} is finished: {result}", flush=True)
        elif status := run(command):
            return status
    return 0


def run(command: list[str]) -> int:
    """Run a command in this process, where it hears a signal to stop; its exit status."""
    if command[0] == "mdflow":
        return mdflow(command[1:])
    # Imported here: torch must not be loaded before the first mdflow command has set up the process.
    importlib.import_module(command[2]).main(command[3:])
    return 0


def program(name: str, *words: str) -> list[str]:
    """The command of a program in this folder."""
    return ["python", "-m", f"{__package__}.{name}", *words]


def steps_of(recipe: Recipe, arguments: argparse.Namespace) -> Iterator[Step]:
    """All stages in order. Settings are checked here, not after days of training; InputError if one is wrong."""
    out = arguments.out or Path("runs") / arguments.recipe.stem
    shared = {"network.name": recipe.network} | recipe.shared
    clips = [arguments.videos / name for name in recipe.textures]
    if clips:
        missing = [str(clip) for clip in clips if not clip.exists()]
        if missing and not arguments.dry_run:
            raise InputError(f"The videos {', '.join(missing)} do not exist; give their folder as --videos.")
        textures = out / "textures"
        yield Step("textures", program("video_textures", str(textures), *map(str, clips)), None)
        shared["data.synthetic.textures"] = str(textures)
    results: dict[str, Path] = {}
    before, given = UNTRAINED, dict(map(split_setting, getattr(arguments, "set", ())))
    for stage, own in recipe.stages.items():
        if "mean" in own:
            command, result = mean(recipe.network, own, results), out / f"{stage}.safetensors"
            command += ["-o", str(result)]
        elif own == {"encoder": "fastflownet"}:
            result = out / f"{stage}.safetensors"
            command = program("borrow_encoder", weights(before, results), "-o", str(result))
        else:
            settings = {"network.init": before} | shared | own | given
            command, result = training(settings, out / stage, results), out / stage / "network.safetensors"
        yield Step(stage, command, result)
        results[stage], before = result, stage


def training(settings: dict[str, Any], folder: Path, results: dict[str, Path]) -> list[str]:
    """The command of a training."""
    verb = settings.pop("verb", "supervise")
    if verb not in VERBS:
        raise InputError(f"'{verb}' is not a training of a recipe; expected one of {', '.join(VERBS)}.")
    settings["network.init"] = weights(settings["network.init"], results)
    textures = str(settings.get("data.synthetic.textures", "{textures}"))
    flags = [flag.replace("{textures}", textures) for flag in checked_flags(VERBS[verb], settings)]
    return ["mdflow", verb, "-o", str(folder), "--resume", *flags]


def checked_flags(kind: type[Settings], settings: dict[str, Any]) -> list[str]:
    """A --set for each of the settings; InputError if they are not of that kind."""
    pairs = [f"{key}={value if isinstance(value, str) else json.dumps(value)}" for key, value in settings.items()]
    build(kind, None, pairs)
    return [word for pair in pairs for word in ("--set", pair)]


def mean(network: str, stage: dict[str, Any], results: dict[str, Path]) -> list[str]:
    """The command of a mean, without its result."""
    options = [word for key, value in stage.get("options", {}).items() for word in ("--option", f"{key}={value}")]
    parts = [weights(part, results) for part in stage["mean"]]
    return program("ship_weights", *parts, network, *options)


def weights(name: str, results: dict[str, Path]) -> str:
    """The file of a stage's weights; STAGE/FILE is another file in its run folder. Any other file stays as it is."""
    stage, _, file = name.partition("/")
    if name in (UNTRAINED, SHIPPED, OLDER, AUTO) or (stage not in results and Path(name).is_file()):
        return name
    if stage not in results:
        raise InputError(f"'{name}' is no earlier stage and no file; the stages are {', '.join(results) or 'none'}.")
    return str(results[stage].parent / file if file else results[stage])
