"""From what a user asked for to a config: the defaults, a recipe, what the device suggests, then what was typed."""

import math
import os
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from mdflow.config import FROM_TEACHER, SHIPPED, UNTRAINED, DistillConfig, PretrainConfig, RunConfig
from mdflow.data.sample import Dataset
from mdflow.errors import InputError
from mdflow.migrations.runs import CORRECTED, read_record
from mdflow.networks.network import FlowNetwork
from mdflow.networks.own import check_crop
from mdflow.system import local_ranks, ranks
from mdflow.system.memory import shareable_bytes
from mdflow.system.settings import flat, nested, overlay, typed_settings, warn_once
from mdflow.training.devices import gpu_bytes, pick_device
from mdflow.training.runs.folder import begun, run_config
from mdflow.training.start import start_of, starting_network
from teachers import known_name

ANEW = "To change them, start another -o from its weights with --init."
MOST_WORKERS = 16  # of a rank
GPU_BYTES = 2 << 30  # of a GPU's memory for each usual batch of a light network
GPU_PAIRS = 1024  # with pseudo-labels, in a GPU's pool
# The values that choose AdamW, SOAP and Adam, each with the settings of a recipe that would override the choice.
CHOOSING = {
    "orthogonal": (False, ["soap"]),
    "soap": (True, ["orthogonal"]),
    "decoupled": (False, ["orthogonal", "soap"]),
}


@dataclass(frozen=True)
class Request:
    """A command line or a call. `flags` as mdflow.system.settings.build takes them; `modules`: networks by role."""

    flags: dict[str, Any]
    recipe: str | None = None
    file: Path | None = None
    overrides: list[str] = field(default_factory=list)
    resume: bool = False
    overwrite: bool = False
    judges: Mapping[str, Dataset] = field(default_factory=dict)
    modules: Mapping[str, FlowNetwork] = field(default_factory=dict)
    values: dict[str, Any] | None = None  # of the file, once they are translated

    def __post_init__(self) -> None:
        typed = typed_settings(None, self.overrides, self.flags)
        if typed.get("minutes") is not None and "steps" in typed:
            raise InputError("Both minutes and steps were given for the length of the run; leave out one of them.")

    def file_values(self) -> dict[str, Any]:
        """The settings in the file; not its minutes, if steps are typed."""
        values = typed_settings(self.file if self.values is None else self.values, None, {})
        by_steps = values.get("minutes") and "steps" in typed_settings(None, self.overrides, self.flags)
        return values | {"minutes": None} if by_steps else values

    def config[Run: RunConfig](self, kind: type[Run], base: dict[str, Any] | None = None) -> Run:
        """What was asked for over `base`, or over the settings of the run that is resumed."""
        return run_config(kind, self.resume, self.file_values(), self.overrides, base, **self.flags)

    def typed(self) -> dict[str, Any]:
        """What was asked for, by keys such as "data.frame"."""
        return flat(typed_settings(self.file_values(), self.overrides, self.flags))

    def typed_flags(self) -> dict[str, Any]:
        """What was asked for beside the file, by keys such as "data.frame"."""
        return flat(typed_settings(None, self.overrides, self.flags))

    def with_one_optimiser(self, kind: type[RunConfig]) -> Request:
        """The request in which a setting that chooses an optimiser also switches off those that would go before it.

        A resumed run keeps the optimiser that it began with.
        """
        values, flags = (others_off(typed) for typed in (flat(self.file_values()), self.typed_flags()))
        if (values or flags) and self.goes_on(config := self.config(kind)):
            stored = flat(Request({"out": config.out}, resume=True).config(kind).model_dump())
            values, flags = ({key: False for key in off if stored.get(key) is False} for off in (values, flags))
        flags = {key.replace(".", "__"): False for key in flags}
        return replace(self, values=overlay(self.file_values(), nested(values)), flags=self.flags | flags)

    def as_begun(self, kind: type[RunConfig]) -> Request:
        """A resumed run keeps its turns and its CORRECTED settings; a file's other values for them get a warning."""
        values = flat(self.file_values())
        own = [key for key in values if "_turn." in key or key.startswith(CORRECTED)]
        if not (own and self.goes_on(config := self.config(kind))):
            return self
        record = stored_settings(config)
        ignored = [key for key in own if record.get(key) != values[key]]
        if ignored and ranks.number() == 0:
            warn_once(f"--resume keeps the stored values, and ignores the file's {', '.join(ignored)}. {ANEW}")
        return replace(self, values=nested({key: values[key] for key in values if key not in ignored}))

    def goes_on(self, config: RunConfig) -> bool:
        """Whether there is a run to resume."""
        return ranks.from_first((self.resume or ranks.restarted()) and begun(config.out))

    def name_of(self, role: str, config: RunConfig) -> str:
        """The name of the network in a role, as mdflow writes it."""
        name = getattr(config, role).name
        is_copy = str(getattr(config, role).init) == FROM_TEACHER and "teacher" in self.modules
        return name if role in self.modules or is_copy else known_name(name)


def stored_settings(run: RunConfig) -> dict[str, Any]:
    """The settings in a resumed run's config.yaml, by keys such as "data.frame"; without that file, the given ones."""
    return ranks.from_first(flat((ranks.number() == 0 and read_record(run.out)) or run.model_dump(mode="json")))


def others_off(typed: Mapping[str, Any]) -> dict[str, bool]:
    """The settings that must be false for the typed choice of an optimiser to apply, unless they are typed too."""
    off = []
    for key, value in typed.items():
        group, found, name = key.rpartition("optimiser.")
        if name in CHOOSING and found and value == CHOOSING[name][0]:
            off += [f"{group}optimiser.{other}" for other in CHOOSING[name][1]]
    return {key: False for key in off if key not in typed}


def for_device(config: PretrainConfig | DistillConfig, one_pair: bool, gpu_factor: int = 1) -> dict[str, Any]:
    """The settings that follow from the machine. `one_pair`: whether the recipe takes one a step on each core.

    A GPU gets up to `gpu_factor` times the usual batch, as far as its memory goes.
    """
    usual = DistillConfig()
    if (device := pick_device(config.device)).type == "cpu":
        if one_pair and ranks.count() == 1:
            cores = local_ranks.usable() if config.minutes else 1
            return {"batch_size": cores, "data": {"workers": 0}}
        return {"batch_size": math.lcm(usual.batch_size, ranks.count())}
    cores = os.process_cpu_count() or 1
    memory = shareable_bytes()
    workers = min(cores - 1, memory >> 30) // int(os.environ.get("LOCAL_WORLD_SIZE", 1))  # a gigabyte for each
    workers = min(max(workers, 1), MOST_WORKERS)
    factor = min(gpu_factor, max(gpu_bytes(device)[1] // GPU_BYTES, 1)) if device.type == "cuda" else 1
    derived = {"batch_size": usual.batch_size * factor * ranks.count(), "data": {"workers": workers}}
    if isinstance(config, DistillConfig) and device.type == "cuda":
        derived["pairs"] = GPU_PAIRS * ranks.count()
    return ranks.from_first(derived)


def described(recipe: str, request: Request, config: RunConfig, processes: int = 1) -> str:
    """The recipe of a run, and what followed from its device, in a sentence."""
    if request.goes_on(config):
        recipe = f"{recipe + ', ' if isinstance(config, DistillConfig) else ''}as in {config.out / 'config.yaml'}"
    elif request.file:
        recipe += f" with {request.file}"
    memory, advice = shareable_bytes(), ""
    if pick_device(config.device).type == "cuda" and memory < 2 << 30:
        advice = f" {memory >> 20} MB of shared memory limit the loader; in Docker give --shm-size=16g."
    return (
        f"Recipe {recipe}; on {pick_device(config.device)}: {max(ranks.count(), processes)} process(es), batch size "
        f"{config.batch_size}, {config.data.workers} loader worker(s).{advice}"
    )


def network_of(role: str, config: RunConfig, request: Request) -> FlowNetwork:
    """The network in a role, on the run's device: the given module, or the one that the config names."""
    if role in request.modules:
        network = request.modules[role].to(pick_device(config.device))
        network._trained_for = None
        if not any(weight.requires_grad and not weight.is_inference() for weight in network.parameters()):
            raise InputError(
                f"The {role} has no weights to train; make it outside inference_mode, and call its requires_grad_()."
            )
        return network
    own, kept = getattr(config, role), config.out / "checkpoints" / f"start_{role}.safetensors"
    is_gone = start_of(own) not in (SHIPPED, UNTRAINED) and not own.init.exists()
    resumed = request.resume and begun(config.out) and kept.exists()
    return starting_network(own.model_copy(update={"init": kept}) if is_gone and resumed else own, config)


def only_network(config: RunConfig, request: Request) -> FlowNetwork:
    """The network of a run that trains just one; InputError if it cannot learn from the run's crops."""
    network = network_of("network", config, request)
    check_crop(network, config.augment.crop)
    return network
