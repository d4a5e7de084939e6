"""What a training without labels gave: a table for the terminal, and a page with curves and pictures."""

import copy
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path

from mdflow.data.io import write_image
from mdflow.data.sample import Dataset, Sample
from mdflow.deployment.latency import measure_latency
from mdflow.evaluation._reference import REFERENCE
from mdflow.evaluation._two_frames import RENDERED, SCORE, WARPED
from mdflow.evaluation._validation import Figures, Validation
from mdflow.evaluation.evaluate import evaluate
from mdflow.evaluation.examine import shrunk
from mdflow.inference.outputs.visualize import flow_to_colour, panel, typical_speed
from mdflow.inference.predictor import Predictor
from mdflow.networks import create
from mdflow.networks.network import FlowNetwork
from mdflow.reports import _sections, page, tables
from mdflow.reports.tables import Column
from mdflow.system import ranks
from mdflow.training.runs.history import read_metrics

TIME, DIS, START = "time", "OpenCV's DIS", " at the start"
COLUMNS = (
    Column(REFERENCE, "EPE to reference flow", ".3f"),
    Column(TIME, "time, DIS = 1", ".1f"),
    Column(SCORE, "label-free score", ".2f"),
    Column(WARPED, "EPE, warped frames", ".2f"),
    Column(RENDERED, "EPE, synthetic scenes", ".2f"),
)
MEANING = (
    "Lower is better. The first column decides: its reference is the median of the default preset's flows on five "
    "mirrored and shrunk copies of your frames, which in a distillation good pseudo-labels can outvote. "
    "The score and the warped frames are of your video too; the synthetic "
    "scenes stand for other video. "
    "Ground truth, where there is a column for it, was used neither for training nor for any choice."
)


def figures_of(
    networks: Mapping[str, FlowNetwork], validation: Validation, judges: Mapping[str, Dataset]
) -> dict[str, Figures]:
    """Those of DIS and the networks, by all ranks together. Of a student, which is slow, only the one that decides."""
    *_, last = networks
    rows, figures = {DIS: create("dis"), **networks}, dict[str, Figures]()
    if networks[last]._skips_fine_iterations():
        fast = copy.deepcopy(networks[last])
        off = {name: 0 for name in ("fine_iterations", "finest_iterations") if getattr(fast, name)}
        fast.coarsen()
        fast.options = getattr(fast, "options", {}) | off
        rows[f"{last}, {' '.join(f'--option {name}=0' for name in off)}"] = fast
    times = milliseconds_of(rows, validation.references[0])
    for name, network in rows.items():
        found = validation(network) if name == DIS or name.startswith((last, "start")) else validation.deciding(network)
        true = {f"EPE, {root}": evaluate(network, one)["epe"] for root, one in judges.items() if ranks.number() == 0}
        figures[name] = found | {TIME: times[name] / times[DIS]} | true
    return figures


def milliseconds_of(networks: Mapping[str, FlowNetwork], pair: Sample) -> dict[str, float]:
    """The time of each for a pair, side by side. Networks that differ only in their weights get the same."""
    kinds = {name: f"{network.description()}{network}" for name, network in networks.items()}
    calls = {kinds[name]: partial(Predictor(network), pair.image1, pair.image2) for name, network in networks.items()}
    found = measure_latency(calls, rounds=1, warm_up=1)
    return {name: found[kind].median for name, kind in kinds.items()}


def mask_picture(role: str, pair: Sample) -> str:
    """A pair that a network has learned from: its pseudo-label, and what the mask keeps of it."""
    assert pair.flow12 is not None  # it is labelled
    flows = [flow_to_colour(pair.flow12, typical_speed(pair.flow12), kept) for kept in (None, pair.known1)]
    picture = panel([[shrunk(pair.image1), *flows]], [["frame 1", "pseudo-label", "what the mask keeps"]])
    kept = f"the mask keeps {100 * pair.known1.mean():.0f} % of its pixels"
    return page.picture(picture, f"The {role} has learned from {pair.name}; {kept}, and drops the black ones.")


def report(
    folder: Path,
    lead: str,
    remarks: Sequence[str],
    networks: Mapping[str, FlowNetwork],
    figures: Mapping[str, Figures],
    validation: Validation,
    judges: Mapping[str, Dataset],
    examples: Sequence[tuple[str, Sample]],
) -> str:
    """Write report.html and before_after.png; the table of DIS and the networks, from the start to the result."""
    columns = [*COLUMNS, *(Column(f"EPE, {root}", f"EPE, {root}", ".2f") for root in judges)]
    *_, first, last = networks
    middle = validation.pairs[len(validation.pairs) // 2]
    body = [
        *map(page.note, remarks),
        page.section("Figures", page.note(MEANING), _sections.figure_table(figures, columns, len(networks))),
    ]
    stages = read_metrics(folder) if (folder / "metrics.jsonl").exists() else {}
    if any(f"{stage}/held-out" in stages for stage in stages):  # a distillation may have left out every turn
        body.append(page.section("Training curves", *_sections.charts([folder], figures[first][SCORE])))
    if examples:
        body.append(page.section("Pseudo-labels and the confidence mask", *(mask_picture(*one) for one in examples)))
    if "student" in networks and last != "student":
        student = _sections.comparison(middle, networks[f"student{START}"], networks["student"])
        body.append(page.section("The student, before and after", page.picture(*student)))
    for name, dataset in {"your video": validation.pairs, **judges}.items():
        pictures = _sections.pictures(dataset, networks[first], networks[last])
        body.append(page.section(f"Before and after: {name}", *pictures))
    picture, _ = _sections.comparison(middle, networks[first], networks[last])
    write_image(folder / "before_after.png", picture)
    page.write_page(folder / "report.html", page.page("Flow learned from unlabelled video", lead, body))
    return tables.figure_table(["network"], [([name], one) for name, one in figures.items()], columns)
