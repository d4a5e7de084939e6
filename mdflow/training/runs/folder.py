"""The folder of a run: config, metrics, TensorBoard events, panels, checkpoints."""

import hashlib
import io
import json
import os
from collections.abc import Callable
from contextlib import ExitStack
from functools import cache, partial
from pathlib import Path
from typing import Any, Self, cast

import numpy as np
import torch
from torch.utils.tensorboard import SummaryWriter

from mdflow import __version__
from mdflow.config import NetworkConfig, RunConfig
from mdflow.data.io import write_image
from mdflow.errors import InputError
from mdflow.migrations.configs import RECIPES
from mdflow.migrations.runs import read_config
from mdflow.networks import create
from mdflow.networks.checkpoint import load_weights, read_network, save_network
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import is_code, require_named
from mdflow.networks.sizes import set_size, size_of
from mdflow.system import ranks
from mdflow.system.ownership import OutputFolder
from mdflow.system.paths import named_paths, require_apart, utf8_name
from mdflow.system.pickled import read_pickled
from mdflow.system.settings import as_yaml, build, flat, typed_settings
from mdflow.system.storage import write_whole, writing
from mdflow.training.judging import Judges, open_judges
from mdflow.training.runs.events import forget_events
from mdflow.training.runs.layout import (
    DIGEST,
    EVENTS_SUFFIX,
    LOGS,
    PICTURES,
    REPORT,
    RESULTS,
    RUN,
    STATE,
    files_named,
    is_overwriting,
    is_whole,
    take_over,
)
from mdflow.training.runs.resuming import LABELS, PATHS, may_change, note_changes
from mdflow.training.runs.roles import role_and_offset, role_figures

VERSION = "# Run by mdflow "  # config.yaml begins with such a line for each version that has trained
CONTAINS_RUN = "'{}' already contains a run; use --resume to continue it, --overwrite to replace it, or another -o."


class RunFolder:
    """Where a run writes. Made by `open_run`. Of each checkpoint the last `keep` are kept.

    Only the first of several ranks writes; the others have an `Onlooker`. No other process can open the folder until
    the end of a `with` block, or else while this object lives.
    """

    writes = True
    output: OutputFolder | None = None
    _after_save: Callable[[], None] | None = None  # the run's clock notes the time of each checkpoint

    def __init__(self, path: Path, keep: int = 2) -> None:
        self.path, self.keep = path, keep
        self.judges = Judges()  # whose true error is logged at every validation
        (path / "panels").mkdir(parents=True, exist_ok=True)
        (path / "checkpoints").mkdir(exist_ok=True)
        self.open, self.role_and_offset = ExitStack(), cache(partial(role_and_offset, path))
        self.suffix = f".{os.urandom(4).hex()}{EVENTS_SUFFIX}"  # of the event files that this object writes
        self.events = SummaryWriter(self.open.enter_context(utf8_name(path)), filename_suffix=self.suffix)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: Any) -> None:
        if self.writes:
            try:
                with writing(self.path):
                    self.events.close()
            finally:
                self.open.__exit__(*error)

    def settle(self) -> None:
        """Delete the run that this one overwrites, now that nothing will refuse its start."""
        if self.output:
            self.output.delete_earlier()

    def enter_events(self) -> None:
        """Record the event files as they are now, since TensorBoard writes them by itself."""
        if self.output:
            self.events.flush()
            for file in self.path.glob(f"events.*{self.suffix}"):
                self.output.enter(file)
                self.output.claim(file)

    def log(self, stage: str, step: int, figures: dict[str, float]) -> None:
        """Append figures to metrics.jsonl and TensorBoard."""
        metrics = self.path / "metrics.jsonl"
        self.settle()
        if self.output:
            self.output.claim(metrics)
        with writing(metrics):
            with metrics.open("a", encoding="utf-8") as file:
                file.write(json.dumps({"stage": stage, "step": step, **figures}) + "\n")
            for name, value in figures.items():
                self.events.add_scalar(f"{stage}/{name}", value, step)
            if found := self.role_and_offset(stage):
                for name, value in role_figures(figures).items():
                    self.events.add_scalar(f"{found[0]}/{name}", value, found[1] + step)
            if self.output:
                self.output.enter(metrics)
            self.enter_events()

    def forget(self, stage: str, step: int) -> None:
        """Cut from both logs what a stage logged after `step` steps were done, and a half line at the end.

        A run resumed at that step logs it again.
        """
        metrics = self.path / "metrics.jsonl"
        if not metrics.exists():
            return
        lines = metrics.read_bytes().splitlines(keepends=True)
        kept = [line for line in lines if logged_before(line, stage, step)]
        if kept != lines:
            self.events.close()  # it opens a new file when it is next written to
            found_files = self.path.glob(f"events.out.tfevents.*{EVENTS_SUFFIX}")
            events = [file for file in found_files if not self.output or self.output.owns(file)]
            forget_events(events, stage, step)
            write_whole(metrics, b"".join(kept))
            if found := self.role_and_offset(stage):
                forget_events(events, found[0], found[1] + step)

    def picture(self, stage: str, step: int, panel: np.ndarray) -> None:
        """Keep a panel (H,W,3) uint8 as PNG and in TensorBoard."""
        write_image(self.path / "panels" / f"{stage}_{step:07d}.png", panel)
        with writing(self.path):
            self.events.add_image(f"{stage}/panel", panel, step, dataformats="HWC")
            self.enter_events()

    def save(self, state: dict[str, Any], name: str = "last") -> None:
        """Write a checkpoint with its checksum; the ones before it stay until the new one is whole."""
        self.settle()
        buffer = io.BytesIO()
        torch.save(state, buffer)
        content = buffer.getvalue()
        path = self.path / "checkpoints" / name
        older = [path.with_name(f"{name}.previous{number if number > 1 else ''}") for number in range(1, self.keep)]
        write_whole(path, hashlib.sha256(content).digest() + content, older)
        if self._after_save:
            self._after_save()

    def save_network(self, name: str, network: FlowNetwork) -> Path:
        """Write a network's weights to NAME.safetensors; where."""
        path = self.path / f"{name}.safetensors"
        save_network(path, network)
        return path

    def keep_start(self, **networks: FlowNetwork) -> list[FlowNetwork]:
        """Keep the networks that a run starts from; the networks to train.

        A resumed run takes those it began with, weights and options, not what --init and the defaults give by now:
        these change, while anchors and labels (mdflow.training.pretrain) come from the start. A given network gets the
        kept weights, and is replaced by another only where its options differ.
        """
        started = []
        for name, network in networks.items():
            path = self.path / "checkpoints" / f"start_{name}.safetensors"
            kept = ranks.from_first(read_network(path) if self.writes and path.exists() else None)
            if kept is None:
                self.save_network(f"checkpoints/start_{name}", network)
            else:
                made, options, weights = kept
                set_size(
                    network,
                    {name: cast(int, options[name]) for name in (*size_of(network), "binning") if name in options},
                )
                if options != getattr(network, "options", {}) and not is_code(network.name):
                    device = next(network.parameters()).device
                    network = create(made, **options).to(device)
                load_weights(network, weights, path)
                network._fine_tuned = getattr(networks[name], "_fine_tuned", False)
            started.append(network)
        return started

    def restore(self, name: str = "last") -> dict[str, Any] | None:
        """The newest whole checkpoint, or None if there is none; every rank gets what the first one finds."""
        return ranks.from_first(self.newest(name))

    def newest(self, name: str) -> dict[str, Any] | None:
        """The newest whole checkpoint in the folder; a damaged one is passed over, and said.

        Raises InputError when all there are are damaged.
        """
        path = self.path / "checkpoints" / name
        older = sorted(path.parent.glob(f"{name}.previous*"), key=lambda one: int("0" + one.name.rpartition("s")[2]))
        found = [one for one in (path, *older) if one.exists()]
        for candidate in found:
            state = read_checkpoint(candidate)
            if state is not None:
                return state
            print(f"The checkpoint '{candidate}' is damaged; trying the previous one.")
        if found:
            raise InputError(f"Every copy of the checkpoint '{path}' is damaged; use --overwrite to start over.")
        return None


class Onlooker(RunFolder):
    """The run folder for ranks that do not write: it need not be on their machine."""

    writes = False

    def __init__(self, path: Path) -> None:
        self.path, self.judges = path, Judges()

    def log(self, stage: str, step: int, figures: dict[str, float]) -> None:
        """Nothing."""

    def forget(self, stage: str, step: int) -> None:
        """Nothing."""

    def picture(self, stage: str, step: int, panel: np.ndarray) -> None:
        """Nothing."""

    def save(self, state: dict[str, Any], name: str = "last") -> None:
        """Nothing."""

    def save_network(self, name: str, network: FlowNetwork) -> Path:
        """Nothing; where the first rank writes it."""
        return self.path / f"{name}.safetensors"

    def newest(self, name: str) -> None:
        """Nothing: the first rank looks."""


def read_checkpoint(path: Path) -> dict[str, Any] | None:
    """The state in a checkpoint, or None if it does not fit its checksum.

    Raises InputError for a stranger's that asks to run code.
    """
    content = path.read_bytes()
    if not is_whole(content):
        return None
    return cast(dict[str, Any], read_pickled(content[DIGEST:], path))


def logged_before(line: bytes, stage: str, step: int) -> bool:
    """Whether a line of metrics.jsonl is whole and tells of what was done before `step` steps of a stage were.

    A loss is logged by the number of its step, an examination by how many steps were done.
    """
    try:
        record = json.loads(line)
        about, number = record["stage"], record["step"]
    except ValueError, TypeError, KeyError:
        return False
    if about == stage:
        return number < step
    return about != f"{stage}/held-out" or number <= step


def run_config[Run: RunConfig](
    kind: type[Run],
    resume: bool,
    file: Path | dict[str, Any] | None = None,
    overrides: list[str] | None = None,
    base: dict[str, Any] | None = None,
    **typed: Any,
) -> Run:
    """The config of a command that starts or resumes a run, as mdflow.system.settings.build makes it.

    A run that is resumed has its own settings in place of the defaults and of `base`, which may have changed since it
    was started; only what is typed again is compared with them. InputError if a file alone names a network's code.
    """
    config = build(kind, file, overrides, base, **typed)
    record, resume = config.out / "config.yaml", resume or ranks.restarted()
    goes_on = ranks.number() == 0 and resume and record.exists() and begun(config.out)
    own = ranks.from_first(read_config(record) if goes_on else None)
    if own is not None:
        config = build(kind, file, overrides, own | {"out": config.out}, **typed)
    for _, group in config:
        if isinstance(group, NetworkConfig):
            require_named(group.name, list(flat(typed_settings(None, overrides, typed)).values()))
    return config


def open_run(
    config: RunConfig,
    resume: bool = False,
    overwrite: bool = False,
    file: Path | None = None,
    judges: Judges | None = None,
) -> RunFolder:
    """The run folder config.out, with the resolved config in it. `file` is the config file that was given.

    `judges` are by default the sets that the config names.

    Raises InputError if another process writes to it, if a run would replace its own input or files that are not
    mdflow's, or if it holds a run already, unless that is to be resumed (with the same config) or overwritten. What
    torchrun has restarted is resumed. An overwritten run comes back after an error before the first step.
    """
    if ranks.number() > 0:
        return Onlooker(config.out)
    resume, path = resume or ranks.restarted(), config.out
    judges = judges or open_judges(config)
    with ExitStack() as stack:
        # After a restart, a rank of the group before may linger.
        output = stack.enter_context(OutputFolder(path, RUN, exclusive=not ranks.restarted()))
        check_run(config, resume, overwrite)
        with writing(path):
            if resume:
                take_over(output)
            weights = [f"{role}.safetensors" for role, group in config if isinstance(group, NetworkConfig)]
            results, goes_on = [path / name for name in (*weights, *REPORT)], resume and begun(path)
            state = files_named(path, STATE if goes_on else f"{STATE}|{PICTURES}")
            output.require_free([*(path / name for name in LOGS), *results, *state])
            output.require_own()
            if not (overwrite or ranks.restarted()):
                _require_no_run(output, resume)
            if not goes_on:
                _clear(output, results, [file, *_inputs_of(config)])
            _write_config(config)
            folder = RunFolder(path, config.keep)
            folder.output, folder.judges = output, judges
            folder.enter_events()
        folder.open.enter_context(stack.pop_all())
    return folder


def _require_no_run(output: OutputFolder, resume: bool) -> None:
    """Raise InputError if the folder has results or steps that would be lost, however much of the run was removed."""
    path = output.path
    has_results = any(output.owns(path / name) for name in RESULTS)
    if has_results and not any(path.glob("checkpoints/last*")) and not (resume and is_overwriting(output)):
        raise InputError(
            f"'{path}' already contains a run's results, but no checkpoint to resume from; use --overwrite to replace "
            "them, or another -o."
        )
    if not resume and begun(path):
        raise InputError(CONTAINS_RUN.format(path))


def _inputs_of(config: RunConfig) -> list[Path]:
    """The files and folders that a run reads; of a folder that is given as weights, its network."""
    values = flat(config.model_dump(mode="json"))
    networks = [Path(values[key], RESULTS[0]) for key in values if key.endswith(".init") and values[key]]
    return list(named_paths([*(values[key] for key in values if key.endswith(PATHS)), *networks]))


def _clear(output: OutputFolder, results: list[Path], inputs: list[Path | None]) -> None:
    """Let an earlier run make way; its results stay until the new `results` replace them."""
    require_apart(results, inputs)
    for record in output.path.glob(f"{LABELS}/*/{output.record.name}"):  # each rank keeps its own
        output.enter(record)
    output.replace((one for one in output.files() if one.name not in RESULTS), inputs)
    output.hide_earlier()


def _write_config(config: RunConfig) -> None:
    path, record = config.out, config.out / "config.yaml"
    before = flat(read_config(record)) if record.exists() and begun(path) else {}
    values = config.model_dump(mode="json")
    note_changes(before, flat(values), path)
    if RECIPES in before and RECIPES in values:  # a run keeps the recipes that it began with
        values[RECIPES] = before[RECIPES]
    earlier = record.read_text(encoding="utf-8").splitlines(keepends=True) if before else []
    versions = dict.fromkeys([*(line for line in earlier if line.startswith(VERSION)), f"{VERSION}{__version__}\n"])
    write_whole(record, ("".join(versions) + as_yaml(values)).encode())


def check_run(config: RunConfig, resume: bool = False, overwrite: bool = False) -> None:
    """Raise open_run's InputError where it would; for a verb that has long work to do before."""
    path = config.out
    record = path / "config.yaml"
    if not (record.exists() and begun(path)):
        return
    if not (resume or overwrite):
        raise InputError(CONTAINS_RUN.format(path))
    if resume and (changed := differences(record, config)):
        raise InputError(
            f"'{path}' was started with other settings: {changed}; leave these out to resume, or start another -o "
            "from its weights with --init."
        )


def require_place(path: Path) -> None:
    """Raise InputError where a run could not make its folder, without making it."""
    there = next(one for one in (path, *path.absolute().parents) if os.path.lexists(one))
    if path == Path("-"):
        raise InputError("Results cannot be written to a pipe; give a name in place of '-'.")
    if not there.is_dir():
        raise InputError(f"'{there}' is a file; give a folder for the results.")
    if not os.access(there, os.W_OK | os.X_OK):
        raise InputError(f"Cannot write to '{there}'; give another -o.")


def begun(path: Path) -> bool:
    """Whether a step was done in the run folder: a start that failed before leaves settings and weights alone."""
    learned = [file for file in path.glob("checkpoints/[!.]*") if not file.name.startswith("start_")]
    return bool(learned) or (path / "metrics.jsonl").exists()


def differences(record: Path, config: RunConfig) -> str:
    """Which settings differ from the recorded ones, "" if none do; the first few.

    A setting that the record does not know, because it is newer than the run, counts as its default. What `may_change`
    does not count.
    """
    before = flat(type(config)().model_dump(mode="json")) | flat(read_config(record))
    now = flat(config.model_dump(mode="json"))
    changed = [key for key in {**before, **now} if before.get(key) != now.get(key) and key != RECIPES]
    changed = [key for key in changed if not may_change(key, before, now, record.parent)]
    shown = [f"{key} {before.get(key)} -> {now.get(key)}" for key in changed[:3]]
    return ", ".join(shown + ([f"and {len(changed) - 3} more"] if len(changed) > 3 else []))
