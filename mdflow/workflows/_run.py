"""What surrounds a training: its processes, networks and validation data, and what it says and writes."""

import math
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from mdflow.config import SHIPPED, UNTRAINED, DistillConfig, NetworkConfig, PretrainConfig, RunConfig
from mdflow.data import open_dataset, split_options, split_weight
from mdflow.data._division import AS_IT_IS, sources_of
from mdflow.data._frame_sizes import FrameSizes
from mdflow.data._large_frames import WHOLE, Binned
from mdflow.data._training_sets import what_is_read
from mdflow.data.batches import Cached, _Covering
from mdflow.data.datasets.labelled import labelled_places
from mdflow.data.sample import Dataset, Sample, _Pairs, spread
from mdflow.data.tolerant import left_out_of
from mdflow.errors import InputError
from mdflow.evaluation._by_reference import ByReference
from mdflow.evaluation._classical import ByClassicalReference
from mdflow.evaluation._validation import examiner_of, is_well_trained, labelled_size, validated_size
from mdflow.networks._own import check_crop
from mdflow.networks.fastflownet import LARGE
from mdflow.networks.network import FlowNetwork
from mdflow.reports._last_table import Learned, figures_of, legend_of, outcome_of, seconds_to_conclude, table_of
from mdflow.reports._plan import binning_line
from mdflow.reports._sections import SHOWN_PAIRS
from mdflow.reports._training import label_free_figures, write_report
from mdflow.system import _local_ranks, ranks
from mdflow.system._spawning import is_portable
from mdflow.system.storage import write_whole
from mdflow.training._clock import Clock, compile_kernels, seconds_of_step
from mdflow.training._material import Material, affordable, set_up
from mdflow.training._plan import is_new, owner_of_start
from mdflow.training._start import (
    is_trained,
    open_sources,
    origin_of,
    start_of,
    starting_network,
    warn_of_slow_start,
)
from mdflow.training._turn import Turn
from mdflow.training.devices import pick_device
from mdflow.training.runs._kept import set_aside
from mdflow.training.runs.folder import RunFolder, begun
from mdflow.workflows._request import Request
from teachers import _published, _published_weights, load

HELD_OUT_SEED = 1_000_000  # added to the synthetic seed: scenes that no training sees
FEW = 20  # steps, which are over before an estimate of their time would help
NO_MOTION = (
    "The run has gained nothing of use: its result is not clearly better than zero flow on the held-out video. "
    "Pretrain for longer, on video with some slow motion."
)
GPU_TIMES = "The networks' times are this GPU's. The size was chosen as for a CPU, so another may be faster here."
TRUE_ERRORS = ", but the table's true errors are in pixels of the whole frames"
UNTIMED = 6  # seconds for Python's start and end, and for writing the results


@dataclass(frozen=True)
class Trained:
    """What a run left in the folder `out`.

    network: the one to deploy, of a distillation the teacher. remarks: sentences on what did not gain.
    """

    out: Path
    network: FlowNetwork
    remarks: Sequence[str]
    student: FlowNetwork | None = None


def on_cores(
    config: PretrainConfig | DistillConfig,
    request: Request,
    work: Callable[[float], Trained],
    turns: Sequence[Turn] = (),
) -> Trained:
    """Call work(time of the start); by the clock on a CPU in a process for each part of the batch."""
    if config.minutes:
        compile_kernels()
    for _, own in () if request.goes_on(config) else config:  # once, and before the minutes count
        if isinstance(own, NetworkConfig) and _published.is_asked_for(own.init):
            load(own.name, own.init)
    return _local_ranks.run_on(processes_of(config, request, turns), partial(work, time.monotonic()))


def processes_of(config: PretrainConfig | DistillConfig, request: Request, turns: Sequence[Turn] = ()) -> int:
    """How many processes `on_cores` takes: a number that divides every batch size."""
    can_divide = config.minutes and pick_device(config.device).type == "cpu" and not request.modules
    sizes = [turn.settings.get("batch_size", config.batch_size) for turn in turns] or [config.batch_size]
    return math.gcd(*sizes, _local_ranks.usable()) if can_divide and is_portable(request) else 1


def network_of(role: str, config: RunConfig, request: Request) -> FlowNetwork:
    """The network in a role, on the run's device: the given module, or the one that the config names."""
    if role in request.modules:
        network = request.modules[role].to(pick_device(config.device))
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


def starts_trained(role: str, config: PretrainConfig | DistillConfig, request: Request) -> bool:
    """Whether the starting weights of a role are trained, so that `pretrain` and `distill` only fine-tune them."""
    own = getattr(config, role := owner_of_start(config, role))
    if _published.is_asked_for(own.init):
        _published_weights(own.name, own.init)  # refuses a name without any
    elif start_of(own) != SHIPPED:
        if is_new(config, role):
            return False
        network = network_of(role, config, request)
        if config.reference_flow is True:  # `is_trained` also compares with the shipped weights
            return is_trained(network)
        return network._fine_tuned or is_well_trained(network)
    return True


def say(sentence: str) -> None:
    """Print it once, however many ranks there are."""
    if ranks.number() == 0:
        print(sentence, flush=True)


def warn(sentence: str) -> None:
    """Print it once, among the errors."""
    if ranks.number() == 0:
        print(f"Warning: {sentence}", file=sys.stderr, flush=True)


def announce(folder: RunFolder, config: RunConfig, learners: Sequence[tuple[NetworkConfig, int]]) -> str:
    """Say what learns, from which start, for how long, from which data, into which folder; that sentence."""
    if minutes := getattr(config, "minutes", None):
        each = ", and ".join(f"{one.name}, {origin_of(one)}" for one, _ in learners) + f", for {minutes:g} minutes"
    else:
        each = " and ".join(f"{one.name}, {origin_of(one)}, for {steps} steps" for one, steps in learners)
    for one, _ in learners:
        warn_of_slow_start(one, config)
    sentence = f"Training {each}, on {', '.join(config.data.sources)}, into {config.out}."
    if folder.writes:
        print(sentence, flush=True)
    return sentence


def list_left_out(folder: RunFolder, dataset: Dataset) -> None:
    """Write what could not be read to left_out.txt in the run folder, if there is anything."""
    sentences = left_out_of(dataset)
    if sentences and folder.writes:
        path = folder.path / "left_out.txt"
        write_whole(path, "".join(f"{sentence}.\n" for sentence in sentences).encode())
        print(f"{len(sentences)} files or pairs could not be read and were left out; '{path}' lists them.")


def write_result(folder: RunFolder, name: str, network: FlowNetwork) -> None:
    """Write trained weights into the run folder, and say so once."""
    path = folder.save_network(name, network)
    if folder.writes:
        print(f"Wrote {path}.")


def write_results(folder: RunFolder, networks: Mapping[str, FlowNetwork], request: Request) -> None:
    """The same of each network. A run that was resumed for longer does not lose its earlier results."""
    for name, network in reversed(list(networks.items())):
        if request.resume:
            set_aside(folder, folder.path / f"{name}.safetensors", network)
        write_result(folder, name, network)


def material_of(
    config: RunConfig,
    dataset: Dataset,
    request: Request,
    size: tuple[int, int],
    binning: int | None = 1,
    travels: bool = False,
) -> Material:
    """The split of a run's data, or that which it has stored."""
    is_other = config.data.held_out or all(source.name == "synthetic" for source, _ in sources_of(dataset))
    other = open_held_out(config, AS_IT_IS) if is_other else None
    resumed = config.out if request.goes_on(config) else None
    if size != AS_IT_IS or "score_pairs" in request.typed() or not getattr(config, "minutes", None):
        return set_up(config, dataset, other, resumed, size, binning, travels)
    pixels = FrameSizes(other or dataset).pixels
    count = affordable(config, WHOLE if (is_large := pixels >= LARGE) else pixels, is_large)
    few = config.model_copy(update={"score_pairs": count})
    material = set_up(few, dataset, other, resumed, size, binning, travels)
    if is_large and not resumed:  # only now is it known how many pixels the binning leaves
        pairs = material.division.pairs
        # Each counts twice, since reading it and choosing the binning have taken as long as validation will.
        pairs[:] = spread(pairs, affordable(config, 2 * pairs[0].image1[..., 0].size, is_large))
    return material


def say_data(dataset: Dataset, material: Material | None = None, role: str = "network") -> None:
    """Say what is read, how it is binned for the network of a `role`, and if nothing of it can be held out."""
    say("\n".join(what_is_read(dataset)))
    if material and material.division.binning > 1:
        say(binning_line(material.division.binning, role))
    if material and not material.division.frames and not material.config.data.held_out:
        say("The video is too short to hold pairs out, so validation sees pairs that are trained on.")


def open_held_out(config: RunConfig, _size: tuple[int, int] | None = None) -> Dataset:
    """What a training is judged on: data.held_out, or synthetic scenes that it does not see, or its own pairs.

    Label-free scores over-fit little, so for a user's own material the training pairs may serve.
    """
    unseen = {"length": config.score_pairs, "seed": config.data.synthetic.seed + HELD_OUT_SEED}
    sources = config.data.held_out or [without_seed(source) for source in config.data.sources]
    size = _size or max(validated_size(config), labelled_size(config.data.frame))
    try:
        return Cached(_Covering(open_sources(config, sources, **unseen), size))
    except InputError as error:
        if not config.data.held_out:
            raise
        raise InputError(
            f"The validation data, data.held_out, cannot be used: {str(error).rstrip('.')}; give "
            "--set 'data.held_out=[PATH]', or --set 'data.held_out=[]' to validate on the training data."
        ) from error


def without_seed(source: str) -> str:
    """A source of synthetic scenes without a seed and a length of its own; another source as it is."""
    plain, weight = split_weight(source)
    name, _ = split_options(plain)
    if name != "synthetic":
        return source
    kept = "&".join(part for part in plain.partition("?")[2].split("&") if not part.startswith(("seed=", "length=")))
    return name + (f"?{kept}" if kept else "") + (f":{weight:g}" if weight is not None else "")


def open_labelled(root: str) -> Dataset:
    """A dataset to measure on; InputError if it has no labels."""
    dataset = open_dataset(root)
    if not labelled_places(dataset):
        raise InputError(f"'{root}' has no ground truth to evaluate against; give a labelled dataset.")
    return dataset


def say_time(folder: RunFolder, work: Sequence[tuple[FlowNetwork, RunConfig, int]], passes: float) -> None:
    """Say how long networks take, each with its settings and steps; `passes`: a step's cost in supervised steps."""
    if not folder.writes or sum(steps for *_, steps in work) < FEW:
        return
    minutes = passes * sum(steps * seconds_of_step(network, config) for network, config, steps in work) / 60
    about = f"{minutes / 60:.1f} hours" if minutes > 90 else f"{minutes:.0f} minutes" if minutes > 1.5 else "a minute"
    what = "These steps, if no turn is left out," if len(work) > 1 else "These steps"
    print(f"{what} take about {about} here; --minutes sets the time in their place.", flush=True)


def clock_of(
    config: PretrainConfig | DistillConfig,
    folder: RunFolder,
    began: float,
    validation: ByReference | None,
    networks: Mapping[str, Learned],
) -> Clock | None:
    """The clock of a run by minutes; it leaves time to `conclude`."""
    if not config.minutes:
        return None
    reserve = UNTIMED + (seconds_to_conclude(networks, validation) if validation else 0)
    return Clock(config.minutes, folder, began, reserve)


def conclude(
    folder: RunFolder,
    config: RunConfig,
    lead: str,
    remarks: Sequence[str],
    networks: Mapping[str, Learned],
    validation: ByReference | Sequence[Sample],
    judges: Mapping[str, Dataset],
    examples: Sequence[tuple[str, Sample]] = (),
    binning: int = 1,
) -> None:
    """Print the table and the remarks, and write the report. `examples`: who has learned from which labelled pair.

    `validation` is just the held-out pairs in a run without a reference flow.
    """
    figures = figures_of(networks, validation, judges, binning) if isinstance(validation, ByReference) else {}
    if isinstance(validation, ByClassicalReference) and not validation.finds_motion(list(networks.values())[-1].result):
        remarks = [*remarks, NO_MOTION]
    if binning > 1:
        remarks = [
            f"Figures and pictures are of frames that are binned by {binning}{TRUE_ERRORS * bool(judges)}.",
            *remarks,
        ]
    if folder.writes:
        pairs = _Pairs(validation.pairs if isinstance(validation, ByReference) else validation)
        examiner = examiner_of(pairs, config)
        figures = figures or label_free_figures(networks, examiner, judges, binning)
        video = _Pairs(validation.by_motion()[:SHOWN_PAIRS]) if isinstance(validation, ByReference) else pairs
        shown = {name: Binned(one, binning) for name, one in judges.items()}
        write_report(folder.path, lead, remarks, networks, figures, examiner, {"your video": video, **shown}, examples)
        print("", table_of(figures), "", *legend_of(figures), "", sep="\n")
        if isinstance(validation, ByReference) and pick_device(config.device).type != "cpu":
            print(GPU_TIMES)
        outcome = outcome_of(figures, folder.path / f"{list(networks)[-1]}.safetensors")
        print(*remarks, outcome, f"Wrote {folder.path / 'report.html'}.", sep="\n")
