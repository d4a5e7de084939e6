"""What a training without labels gave: a conclusion, a picture and a small table, and the rest folded away."""

from collections.abc import Mapping, Sequence
from pathlib import Path

import numpy as np
from torch import Tensor

from mdflow.data.io import read_image, write_image
from mdflow.data.sample import Dataset, Sample
from mdflow.errors import InputError
from mdflow.evaluation.examine import Examiner, shrunk
from mdflow.evaluation.validation import Figures
from mdflow.inference.core.preset import shipped
from mdflow.inference.outputs.visualize import SMALLEST_CAPTION, flow_to_colour, panel, typical_speed
from mdflow.inference.presets import DEFAULT
from mdflow.networks.network import FlowNetwork
from mdflow.reports import page, sections
from mdflow.reports.conclusion import ROAD_MISSED, Ending, conclusion, start_and_result
from mdflow.reports.gains import Supervision, gain_table, preset_table
from mdflow.reports.last_table import (
    ON_MOVING,
    Learned,
    columns_of,
    has_presets,
    legend_of,
    true_errors,
)
from mdflow.stored.shipped import PRESET_NETWORK
from mdflow.training.runs.history import read_metrics

MOVING_MEANING = "The reference blurs small moving things, so only large differences on them count."
TRUTH_MEANING = "Ground truth, where there is a column for it, was used neither for training nor for any choice."
COMPLETED = (
    "Left to right: a frame, its pseudo-labels from the pair alone, what the whole video added, and the completed "
    "pseudo-labels. Orange comes from the ground plane, blue from the frame before and purple from the default "
    "preset; green is fixed to the camera."
)
LIKE_ZERO_FLOW = "not clearly better than zero flow"  # in the remark on a result that finds no motion


def label_free_figures(
    networks: Mapping[str, Learned], examiner: Examiner, judges: Mapping[str, Dataset], binning: int = 1
) -> dict[str, Figures]:
    """The last table of a run without a reference flow: each network's label-free score and EPE, before and after."""
    rows = dict[str, FlowNetwork]()
    for role, one in networks.items():
        rows |= {f"{role} at the start": one.start, role: one.result}
    return {
        name: {"score": examiner(one).score} | true_errors(judges, one, "pad", binning) for name, one in rows.items()
    }


def mask_picture(role: str, pair: Sample) -> str:
    """A pair that a network has learned from: its pseudo-label, and what the mask keeps of it."""
    assert pair.flow12 is not None  # it is labelled
    flows = [flow_to_colour(pair.flow12, typical_speed(pair.flow12), kept) for kept in (None, pair.known1)]
    picture = panel([[shrunk(pair.image1), *flows]], [["frame 1", "pseudo-label", "what the mask keeps"]])
    kept = f"the mask keeps {100 * pair.known1.mean():.0f} % of its pixels"
    return page.picture(picture, f"The {role} has learned from {pair.name}; {kept}, and drops the black ones.")


def write_report(
    folder: Path,
    lead: str,
    remarks: Sequence[str],
    networks: Mapping[str, Learned],
    figures: Mapping[str, Figures],
    examiner: Examiner,
    shown: Mapping[str, Dataset],
    examples: Sequence[tuple[str, Sample]],
    supervision: Supervision,
) -> str:
    """Write report.html and before_after.png; the report's first sentence.

    `lead` says what was trained. `examiner` has made the curves. The first set `shown` is the video, whose
    pairs may have a reference flow; the others have ground truth.
    """
    (*others, last), first = networks.values(), next(iter(shown.values()))[0]
    flows = sections.flows_of(first, last.resized, last.result)
    body, gains = [flow_picture(first, flows)], gain_table(figures, supervision)
    if last.speed and has_presets(figures):
        body += [*preset_table(figures, last.speed), page.folded("Where the gain came from", *gains)]
    else:
        body += gains
    body += completed_labels(folder)
    body.append(page.folded("What the run did", *map(page.note, [lead, *remarks])))
    body.append(page.folded("All figures", *all_figures(figures)))
    stages = read_metrics(folder) if (folder / "metrics.jsonl").exists() else {}
    if any(f"{stage}/held-out" in stages for stage in stages):  # a distillation may have left out every turn
        body.append(page.folded("Training curves", *sections.charts(stages, examiner(last.resized).score)))
    body.append(page.folded("Pseudo-labels and the confidence mask", *(mask_picture(*one) for one in examples)))
    for one in others:
        picture = sections.comparison(first, sections.flows_of(first, one.start, one.result, one.fit), estimated=True)
        body.append(page.folded("The student, before and after", page.picture(*picture)))
    for place, (name, dataset) in enumerate(shown.items()):
        pictures = sections.pictures(dataset, last.resized, last.result, estimated=place == 0)
        body.append(page.folded(f"Before and after: {name}", *pictures))
    write_image(folder / "before_after.png", sections.comparison(first, flows, estimated=True)[0])
    sentence = conclusion(figures, ending_of(folder, list(networks)[-1], last, remarks))
    page.write_page(folder / "report.html", "Flow learned from unlabelled video", sentence, body)
    return sentence


def ending_of(folder: Path, role: str, network: Learned, remarks: Sequence[str]) -> Ending:
    """What became of the network that the run gives to deploy."""
    before, after = network.resized.state_dict(), network.result.state_dict()
    is_default = bool(network.speed) and are_equal(before, shipped(PRESET_NETWORK).state_dict())
    return Ending(
        file=f"{role}.safetensors",
        is_unchanged=are_equal(before, after),
        was_refused=any(folder.glob(f"checkpoints/refused_*_{role}.safetensors")),
        finds_no_motion=any(LIKE_ZERO_FLOW in remark for remark in remarks),
        misses_road=any(remark.startswith(ROAD_MISSED) for remark in remarks),
        speed=network.speed or DEFAULT,
        from_default=is_default,
    )


def are_equal(one: Mapping[str, Tensor], other: Mapping[str, Tensor]) -> bool:
    """Whether two state dicts have the same weights."""
    return one.keys() == other.keys() and all(one[key].cpu().equal(other[key].cpu()) for key in one)


def flow_picture(pair: Sample, flows: Sequence[np.ndarray]) -> str:
    """A frame, and its flow before and after training on one colour scale."""
    scale = max(map(typical_speed, flows))
    row = [shrunk(pair.image1), *(flow_to_colour(flow, scale) for flow in flows)]
    caption = f"{pair.name}. The hue is the direction of motion; white is none, and full colour is {scale:.1f} px."
    titles = ["frame", "flow before training", "flow after training"]
    return page.picture(panel([row], [titles], _caption=max(SMALLEST_CAPTION, row[0].shape[1] // 14)), caption)


def completed_labels(folder: Path) -> list[str]:
    """The section with the run folder's picture of completed pseudo-labels, if it has one that can be read."""
    try:
        return [page.section("Completed pseudo-labels", page.picture(read_image(folder / "completed.png"), COMPLETED))]
    except InputError:
        return []


def all_figures(figures: Mapping[str, Figures]) -> list[str]:
    """The whole last table, below its legend."""
    has_moving = any(ON_MOVING.key in row for row in figures.values())
    meaning = " ".join([*legend_of(figures), *[MOVING_MEANING] * has_moving, TRUTH_MEANING])
    marked = list(figures).index(start_and_result(figures)[1])
    return [page.note(meaning), sections.figure_table(figures, [*columns_of(figures), ON_MOVING], marked)]
