"""What `pretrain` and `distill` share around their steps: processes, the split, the clock and the report."""

import math
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from mdflow.config import SHIPPED, DistillConfig, NetworkConfig, PretrainConfig, RunConfig
from mdflow.data.batches import Cached
from mdflow.data.frame_sizes import FrameSizes
from mdflow.data.large_frames import WHOLE, Binned
from mdflow.data.sample import Dataset, PairList, Sample, spread
from mdflow.data.split import sources_of
from mdflow.distillation.plan_text import binning_line
from mdflow.distillation.recipe import is_new, owner_of_start
from mdflow.distillation.training_data import Material, affordable, set_up
from mdflow.distillation.turn import Turn
from mdflow.distillation.validation.by_reference import ByReference
from mdflow.distillation.validation.classical import ByClassicalReference
from mdflow.distillation.validation.figures import (
    figures_of,
    label_free_rows,
    rows_of,
    seconds_to_conclude,
    with_true_errors,
)
from mdflow.evaluation.validation import examiner_of, is_well_trained
from mdflow.networks.network import FlowNetwork
from mdflow.networks.scale import LARGE
from mdflow.reports.gains import Supervision
from mdflow.reports.last_table import Learned, legend_of, table_of
from mdflow.reports.private import private_names
from mdflow.reports.sections import SHOWN_PAIRS
from mdflow.reports.training import Report
from mdflow.system import local_ranks
from mdflow.system.spawning import is_portable
from mdflow.training.clock import Clock, compile_kernels
from mdflow.training.devices import pick_device
from mdflow.training.held_out import whole_held_out
from mdflow.training.judging import Judges
from mdflow.training.messages import say
from mdflow.training.request import Request
from mdflow.training.runs.folder import RunFolder
from mdflow.training.start import (
    is_trained,
    start_of,
)
from teachers import load, published_weights, weights_to_fetch

NO_MOTION = (
    "The run has gained nothing of use: its result is not clearly better than zero flow on the held-out video. "
    "Pretrain for longer, on video with some slow motion."
)
GPU_TIMES = "The networks' times are this GPU's. The size was chosen as for a CPU, so another may be faster here."
BINNED = "Figures and pictures are of frames that are binned by {}{}."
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


def get_ready(config: PretrainConfig | DistillConfig, request: Request, download: bool = True) -> float:
    """Compile and download what the run needs; the time from which its minutes count."""
    if config.minutes:
        compile_kernels()
    for _, own in () if request.goes_on(config) or not download else config:
        if isinstance(own, NetworkConfig) and published_weights.is_asked_for(own.init):
            load(own.name, own.init)
    return time.monotonic()


def processes_of(config: PretrainConfig | DistillConfig, request: Request, turns: Sequence[Turn] = ()) -> int:
    """How many processes a run takes: by the clock on a CPU one for each core, as far as they divide each batch."""
    can_divide = config.minutes and pick_device(config.device).type == "cpu" and not request.modules
    sizes = [turn.settings.get("batch_size", config.batch_size) for turn in turns] or [config.batch_size]
    return math.gcd(*sizes, local_ranks.usable()) if can_divide and is_portable(request) else 1


def starts_trained(role: str, config: PretrainConfig | DistillConfig, network_in: Callable[[str], FlowNetwork]) -> bool:
    """Whether the starting weights of a role are trained, so that `pretrain` and `distill` only fine-tune them."""
    own = getattr(config, role := owner_of_start(config, role))
    if published_weights.is_asked_for(own.init):
        weights_to_fetch(own.name, own.init)  # refuses a name without any
    elif start_of(own) != SHIPPED:
        if is_new(config, role):
            return False
        network = network_in(role)
        if config.reference_flow is True:  # `is_trained` also compares with the shipped weights
            return is_trained(network)
        return network._fine_tuned or is_well_trained(network)
    return True


def material_of(
    config: RunConfig,
    dataset: Dataset,
    request: Request,
    binning: int | None = 1,
    travels: bool = False,
) -> Material:
    """The split of a run's data, or that which it has stored."""
    is_other = config.data.held_out or all(source.name == "synthetic" for source, _ in sources_of(dataset))
    other = Cached(whole_held_out(config)) if is_other else None
    resumed = config.out if request.goes_on(config) else None
    if "score_pairs" in request.typed() or not getattr(config, "minutes", None):
        return set_up(config, dataset, other, resumed, binning, travels)
    pixels = FrameSizes(other or dataset).pixels
    count = affordable(config, WHOLE if (is_large := pixels >= LARGE) else pixels, is_large)
    few = config.model_copy(update={"score_pairs": count})
    material = set_up(few, dataset, other, resumed, binning, travels)
    if is_large and not resumed:  # only now is it known how many pixels the binning leaves
        pairs = material.division.pairs
        # Each counts twice, since reading it and choosing the binning have taken as long as validation will.
        pairs[:] = spread(pairs, affordable(config, 2 * pairs[0].image1[..., 0].size, is_large))
    return material


def say_split(material: Material, role: str) -> None:
    """Say how the video is binned for the network of a `role`, and if nothing of it can be held out."""
    if material.division.binning > 1:
        say(binning_line(material.division.binning, role))
    if not material.division.frames and not material.config.data.held_out:
        say("The video is too short to hold pairs out, so validation sees pairs that are trained on.")


def clock_of(
    config: PretrainConfig | DistillConfig,
    folder: RunFolder,
    began: float,
    validation: ByReference | None,
    networks: Mapping[str, Learned],
    judges: Judges,
) -> Clock | None:
    """The clock of a run by minutes; it leaves time to `conclude`."""
    if not config.minutes:
        return None
    reserve = UNTIMED + (seconds_to_conclude(networks, validation) if validation else 0)
    return Clock(config.minutes, folder, began, reserve, judges.reserve)


def supervision_of(config: RunConfig, networks: Mapping[str, Learned]) -> Supervision:
    """What of a run has learned from ground truth. A file says so only if it comes from shipped or published ones."""
    known = {role: one.start._fine_tuned for role, one in networks.items()}
    starts = {role: known[role] if known[role] or is_new(config, role) else None for role in known}
    return Supervision(starts, isinstance(config, DistillConfig) and config.refiner and not config.label_folder)


def conclude(
    folder: RunFolder,
    config: RunConfig,
    lead: str,
    remarks: Sequence[str],
    networks: Mapping[str, Learned],
    validation: ByReference | Sequence[Sample],
    examples: Sequence[tuple[str, Sample]] = (),
    binning: int = 1,
) -> None:
    """Print the table and the remarks, and write the report. `examples`: who has learned from which labelled pair.

    `validation` is just the held-out pairs in a run without a reference flow.
    """
    judges, by = folder.judges, validation if isinstance(validation, ByReference) else None
    rows = rows_of(networks, by) if by else label_free_rows(networks)
    figures = figures_of(rows, networks, by) if by else {}
    if isinstance(by, ByClassicalReference) and not by.finds_motion(list(networks.values())[-1].result):
        remarks = [*remarks, NO_MOTION]
    if not folder.writes:
        return
    if binning > 1:
        remarks = [BINNED.format(binning, TRUE_ERRORS * bool(judges.sets)), *remarks]
    pairs = PairList(validation.pairs if isinstance(validation, ByReference) else validation)
    examiner = examiner_of(pairs, config)
    figures = figures or {name: {"score": examiner(network).score} for name, (network, _) in rows.items()}
    figures, notes = with_true_errors(figures, rows, judges, binning)
    video = PairList(by.by_motion()[:SHOWN_PAIRS]) if by else pairs
    judged = {name: Binned(few, binning) for name in judges.sets if (few := judges.few(name))}
    supervision, names = supervision_of(config, networks), private_names(config, judges.sets)
    verdict = Report(
        folder.path, lead, remarks, networks, figures, examiner, video, supervision, examples, judged, notes, names
    ).write()
    print("", table_of(figures), "", *legend_of(figures), *notes, "", sep="\n")
    if by and pick_device(config.device).type != "cpu":
        print(GPU_TIMES)
    print(*remarks, verdict, f"Wrote {folder.path / 'report.html'}.", sep="\n")
